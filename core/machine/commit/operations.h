#pragma once
// Making, inspecting and validating the messages of core/wire/commit.proto.

#include <variant>
#include <vector>

#include "core/machine/commit/messages.h"
#include "core/machine/validate.h"

namespace pawl::commit {

inline constexpr std::uint32_t kPinMsMax = 1000;

machine::Request request(GroupId group, CommitRequest message);
machine::Outcome reply(CommitReply message);

/// Null if it is something else.
template <class T>
const T* request_as(const machine::Request& request) {
  const auto* operation = std::get_if<machine::CommitOperation>(&request.operation);
  return operation == nullptr ? nullptr : std::get_if<T>(&operation->request->value);
}
template <class T>
const T* reply_as(const machine::Answer& answer) {
  const auto* result = std::get_if<machine::CommitResult>(&answer);
  return result == nullptr ? nullptr : std::get_if<T>(&result->reply->value);
}

/// Whether the request completes a transaction. Such requests are admitted even under overload, because
/// others wait for them.
bool releases_holds(const machine::Request& request);

/// Requests that pin what `attempt` touched, to be sent one after another. The owner's next transaction,
/// named by Receipt::pin_owner, replaces the pins; Abandon{.owner} drops them.
std::vector<machine::Request> pins_for(const machine::Request& attempt, std::uint64_t groups,
                                       const Pin& settings);

}  // namespace pawl::commit

namespace pawl::machine {

Valid validate_operation(const CommitOperation& operation, const RequestLimits& limits);

}  // namespace pawl::machine
