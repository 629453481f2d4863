#pragma once
// The typed operations that a client and an interactive transaction have in common.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "core/machine/store/operations.h"
#include "real/clients/cpp/options.h"
#include "real/clients/cpp/result.h"

namespace pawl {

/// A request struct that is generated from store.proto.
template <class T>
concept StoreRequest = std::is_constructible_v<decltype(store::Step::value), T>;

class ClientOperations {
 public:
  /// Runs any store operation.
  template <StoreRequest Request>
  ClientResult<typename Request::Reply> call(Request request, const CallOptions& options = {}) const {
    using Kind = std::conditional_t<Request::kWrites, machine::Operation, machine::Query>;
    return run<typename Request::Reply>(Kind(store::operation({std::move(request)})), options);
  }

  /// Nothing if the key does not exist.
  ClientResult<std::optional<store::KeyValue>> get(std::string key, const CallOptions& options = {}) const;
  ClientResult<store::WriteReply> set(std::string key, std::string_view value,
                                      const CallOptions& options = {}) const;
  ClientResult<store::WriteReply> erase(std::string key, const CallOptions& options = {}) const;
  /// Returns the new number. A missing key counts as 0.
  ClientResult<std::int64_t> increment(std::string key, std::int64_t delta,
                                       const CallOptions& options = {}) const;

  /// Also succeeds if the sequence exists with the same parameters.
  ClientResult<machine::Created> create_sequence(std::string name,
                                                 machine::SequenceParameters parameters = {},
                                                 const CallOptions& options = {}) const;
  ClientResult<std::int64_t> next(std::string name, const CallOptions& options = {}) const;
  /// Allocates `count` consecutive values, or none.
  ClientResult<machine::Reserved> reserve(std::string name, std::int64_t count,
                                          const CallOptions& options = {}) const;
  ClientResult<machine::Sequence> get_sequence(std::string name, const CallOptions& options = {}) const;
  ClientResult<machine::Sequence> alter_sequence(machine::SequenceAlter change,
                                                 const CallOptions& options = {}) const;
  ClientResult<machine::Deleted> delete_sequence(std::string name, const CallOptions& options = {}) const;

  /// Runs the steps atomically in one request, also inside an interactive transaction.
  ClientResult<std::vector<machine::StepAnswer>> batch(std::vector<machine::Step> steps,
                                                       const CallOptions& options = {}) const;

 protected:
  using Command = std::variant<machine::Operation, machine::Query>;

  ~ClientOperations() = default;

  template <class Reply>
  ClientResult<Reply> run(Command command, const CallOptions& options) const {
    auto answer = execute(std::move(command), options);
    if (!answer) return std::unexpected(std::move(answer).error());
    if constexpr (std::is_constructible_v<machine::Answer, Reply>) {
      if (auto* reply = std::get_if<Reply>(&*answer)) return std::move(*reply);
    } else if (const auto* reply = store::reply_as<Reply>(*answer)) {
      return *reply;
    }
    return std::unexpected(ClientError{ErrorCode::Unsupported, "the node's response has the wrong type",
                                       Certainty::MayHaveHappened});
  }

 private:
  virtual ClientResult<machine::Answer> execute(Command command, const CallOptions& options) const = 0;
};

}  // namespace pawl
