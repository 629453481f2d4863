#pragma once
// Making and inspecting store operations. core/wire/store.proto describes the operations themselves.

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/tunable.h"
#include "core/machine/operation.h"
#include "core/machine/store/messages.h"
#include "core/machine/streams/requests.h"

namespace pawl::store {

inline constexpr std::size_t kKeySizeMax = 4096;
inline constexpr std::size_t kValueBytesMax = 1536U << 10U;
inline constexpr std::size_t kPageBytesMax = 2U << 20U;
/// Below gRPC's default message limit.
inline constexpr std::size_t kResponseBytesMax = 3U << 20U;
inline constexpr std::uint32_t kDefaultPageKeys = 100;
// These three as the simulator shrinks them.
extern const tunable::Limit kPageBytes;
extern const tunable::Limit kResponseBytes;
extern const tunable::Limit kPageKeys;
/// No timestamp or revision is larger.
inline constexpr std::uint64_t kTimestampMax = std::uint64_t{1} << 62U;
/// Stands for the commit timestamp in the results of a prepared transaction.
inline constexpr std::uint64_t kPendingTimestamp = kNumberMax;

inline constexpr std::string_view kRangedPrefix = "ranged:";
/// Whether the space is spread over groups by key range.
inline bool is_ranged(std::string_view space) { return space.starts_with(kRangedPrefix); }
bool is_ranged(const machine::StoreOperation& operation);
/// Whether the space's revisions are timestamps, because no group sees all its writes.
inline bool spans_groups(std::string_view space) { return space.empty() || is_ranged(space); }

/// The keys from `start` up to but excluding `end`. An empty `end` is no bound.
struct KeyRange {
  std::string start;
  std::string end;

  bool contains(std::string_view key) const { return key >= start && (end.empty() || key < end); }
  bool operator==(const KeyRange&) const = default;
};

/// The later of two ends of ranges.
inline std::string later_end(const std::string& a, const std::string& b) {
  return a.empty() || b.empty() ? std::string() : std::max(a, b);
}

/// The keys that have the prefix and lie within the bounds.
KeyRange range_of(std::string_view prefix, std::string_view start, std::string_view end);

/// Which keys a request names. It points into the request.
struct Selection {
  std::string_view space;
  /// Empty for a range.
  std::string_view key{};
  std::string_view prefix{};
  std::string_view start{};
  std::string_view end{};
};

template <class Request>
Selection selection_of(const Request& request) {
  Selection selection{request.space};
  if constexpr (requires { request.key; }) selection.key = request.key;
  if constexpr (requires { request.prefix; }) {
    selection.prefix = request.prefix;
    selection.start = request.start;
    selection.end = request.end;
  }
  return selection;
}
template <StreamRequest Request>
Selection selection_of(const Request& /*request*/) {
  return {kStreamSpace};
}
Selection selection_of(const Step& step);

template <class Request>
KeyRange range_of(const Request& request) {
  const Selection it = selection_of(request);
  if (it.key.empty()) return range_of(it.prefix, it.start, it.end);
  return {std::string(it.key), std::string(it.key) + '\0'};
}

/// As machine::StoreOperation::name.
std::string routing_name(const Selection& selection);
/// The same, reusing the memory of `name`.
void assign_routing_name(const Selection& selection, std::string& name);

machine::StoreOperation operation(Step step);
machine::StoreCondition condition(KeyCompare compare);
machine::StoreResult result(StepResult value);

bool writes(const machine::StoreOperation& operation);
/// Whether the result has the operation's reply type.
bool is_reply_to(const machine::StoreOperation& operation, const machine::StoreResult& result);

/// Null if it is something else.
template <class T>
const T* request_as(const machine::StoreOperation& operation) {
  return std::get_if<T>(&operation.step->value);
}
template <class T, class... Kinds>
const T* request_as(const std::variant<Kinds...>& any) {
  const auto* operation = std::get_if<machine::StoreOperation>(&any);
  return operation == nullptr ? nullptr : request_as<T>(*operation);
}
template <class T>
const T* reply_as(const machine::StoreResult& result) {
  return std::get_if<T>(&result.result->value);
}
template <class T, class... Kinds>
const T* reply_as(const std::variant<Kinds...>& any) {
  const auto* result = std::get_if<machine::StoreResult>(&any);
  return result == nullptr ? nullptr : reply_as<T>(*result);
}

/// The first step of a transaction, if it is a receipt.
const Receipt* receipt_of(const machine::Operation& operation);
/// Whether the step is a receipt with `next_revision`.
bool starts_revision(const machine::Step& step);
bool has_several_revisions(const machine::Transaction& transaction);
/// The timestamp that a historical read names; 0 if it names none.
std::uint64_t read_timestamp(const machine::StoreOperation& operation);
/// The key of a set with `append_number`.
std::string numbered_key(const SetKeyRequest& set, std::int64_t number);
/// Combines the results that two groups gave to an operation on all groups. Both have its reply type.
void merge(const machine::StoreOperation& operation, StepResult& total, const StepResult& part);

/// Whether a page with `entries` keys ends before the next one, which would bring its size to `bytes`.
bool is_page_full(const ScanKeysRequest& scan, std::size_t entries, std::size_t bytes);

}  // namespace pawl::store
