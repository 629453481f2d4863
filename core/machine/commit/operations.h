#pragma once
// Making, inspecting and validating the messages of core/wire/commit.proto.

#include <string>
#include <string_view>
#include <variant>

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

/// Whether a leader answers it from memory, behind a read barrier: a Probe, or a Decide that only asks for
/// the stored response.
bool is_unlogged_read(const machine::Request& request);

/// Whether the request needs an entry only to order a read, and leaves no idempotency record.
bool only_reads(const machine::Request& request);

/// A backup finds its place in a log by a transaction that scans a prefix which begins like this.
inline constexpr std::string_view kBarrierPrefix = "pawl.backup/";
bool is_barrier(const machine::Transaction& transaction);

/// The first keys of a part, for the log. Unprintable bytes are escaped.
std::string describe_keys(const Prepare& prepare);

}  // namespace pawl::commit

namespace pawl::machine {

Valid validate_operation(const CommitOperation& operation, const RequestLimits& limits);

}  // namespace pawl::machine
