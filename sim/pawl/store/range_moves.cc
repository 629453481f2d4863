// Follows the moves of ranges. In the model, a move changes only which group must store a key.

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/ranges/range_table.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/serial_order.h"

namespace pawl::sim {
namespace {

/// Whether the directory shows what a successful command has asked for and reported.
bool is_in_directory(const machine::Operation& command, const machine::Answer& answer,
                     const store::KeyTable& keys) {
  const store::Selection named = store::selection_of(*std::get<machine::StoreOperation>(command).step);
  const std::vector<store::RangeInfo> listed = ranges::RangeTable(keys, named.space).directory();
  const auto& reply = *store::reply_as<store::RangeChangeReply>(answer);
  const auto moving = std::ranges::count_if(listed, [](const auto& it) { return it.moving_to.has_value(); });
  if (reply.ranges != listed.size() || std::cmp_not_equal(reply.moving, moving)) return false;
  const auto range =
      std::ranges::find_if(listed, [&](const auto& it) { return it.end.empty() || named.key < it.end; });
  if (range == listed.end()) return false;
  const auto is_bound_for = [&](std::optional<std::uint32_t> group) {
    return range->moving_to == group || (!range->moving_to && range->group == group);
  };
  if (const auto* move = store::request_as<store::MoveRangeRequest>(command))
    return is_bound_for(move->group);
  if (const auto* split = store::request_as<store::SplitRangeRequest>(command))
    return range->start == named.key && (!split->group || is_bound_for(split->group));
  return range->start != named.key;
}

}  // namespace

bool SerialOrder::is_range_command(const machine::Request& request) {
  const auto is_command = []<class T>(const T&) {
    return std::is_same_v<typename T::Reply, store::RangeChangeReply>;
  };
  const auto* operation = std::get_if<machine::StoreOperation>(&request.operation);
  return operation != nullptr && std::visit(is_command, operation->step->value);
}

void SerialOrder::check_range_command(const Executed& done) {
  if (!is_range_result_allowed(done.request, done.outcome))
    findings_->violated(oracle::kSerializable,
                        fmt::format("{} had the result {}, which contradicts the earlier splits and merges",
                                    to_text(node::Ask(done.request)), to_text(done.outcome)),
                        "range command");
}

/// The model knows the splits. Each part of a move that was prepared may have left one more boundary.
bool SerialOrder::is_range_result_allowed(const machine::Request& request, const machine::Outcome& outcome) {
  const auto* split = store::request_as<store::SplitRangeRequest>(request.operation);
  const auto* merge = store::request_as<store::MergeRangesRequest>(request.operation);
  const auto* move = store::request_as<store::MoveRangeRequest>(request.operation);
  std::set<std::string>& splits = splits_[split != nullptr   ? split->space
                                          : merge != nullptr ? merge->space
                                                             : move->space];
  const auto parts = static_cast<std::uint64_t>(std::ranges::count_if(
      prepared_, [](const auto& it) { return it.second.prepare.transfer.has_value(); }));
  if (outcome) {
    // Later requests of this step may have changed the directory again.
    if (upcoming_.empty() && !is_in_directory(request.operation, *outcome, replay(group_).machine().keys()))
      return false;
    if (split != nullptr) splits.insert(split->key);
    if (merge != nullptr && splits.erase(merge->key) == 0 && parts == 0) return false;
    const std::uint64_t ranges = store::reply_as<store::RangeChangeReply>(*outcome)->ranges;
    return ranges > splits.size() && ranges <= splits.size() + 1 + parts;
  }
  const std::uint64_t most = splits.size() + 1 + parts;
  const bool moves = move != nullptr || (split != nullptr && split->group);
  switch (outcome.error().code) {
    case ErrorCode::NotFound: return merge != nullptr && !splits.contains(merge->key);
    case ErrorCode::Conflict: return merge != nullptr && (splits.contains(merge->key) || parts > 0);
    case ErrorCode::Exhausted:
      return (split != nullptr && most >= tunable::value_of("limit.ranges")) ||
             (moves && most + 1 >= tunable::value_of("limit.ranges-with-interrupted-moves"));
    case ErrorCode::Fenced: return request.guard.has_value();
    default: return false;
  }
}

void SerialOrder::move_range(const commit::RangeTransfer& transfer, std::span<const commit::HoldId> holds,
                             std::uint64_t timestamp) {
  if (timestamp == 0) return;
  const auto source = std::ranges::find(holds, transfer.source, &commit::HoldId::group);
  if (source == holds.end())
    return mismatch("a range moved without its source", {transfer.space, transfer.start});
  const ClusterTime left_at = prepared_.at({source->group, source->number}).moment.now;
  const model::KeySet keys{.space = transfer.space, .start = transfer.start, .end = transfer.end};
  for (const model::KeyWrite* write : state_.keys.live(keys)) {
    const model::KeyName name{transfer.space, write->entry.key};
    if (state_.keys.group_of(name).value != transfer.source)
      mismatch("a group gave away a key that it did not own", name);
    std::optional<Duration>& remaining = in_transit_[name];
    if (write->expiry.at.ns != 0) remaining = std::max(write->expiry.at - left_at, Duration{});
  }
  state_.keys.move(keys, {transfer.destination}, timestamp);
}

void SerialOrder::check_arrivals(const GroupReplay::Step& step) {
  constexpr Duration kRounding = milliseconds(2);
  for (const machine::StoreRow& row : step.versions) {
    const store::Version& version = *row.version;
    if (!store::is_ranged(row.space) || version.moved_revision() == 0 || version.count == 0) continue;
    PAWL_SOMETIMES("oracle.key-arrives-in-another-group");
    const model::KeyName name{row.space, std::string(version.key())};
    const auto expected = in_transit_.extract(name);
    if (!expected || state_.keys.group_of(name) != group_)
      return mismatch("a key arrived that no move explains", name);
    model::KeyWrite& write = state_.keys.writes_to(name).back();
    if (version.value() != write.entry.value || version.moved_revision() != write.entry.revision ||
        version.create_revision != write.entry.create_revision || version.count != write.entry.version)
      mismatch("a move changed a key", name);
    const std::optional<Duration> before = expected.mapped();
    const Duration after = version.expires() - moment().now;
    if (before ? after < *before || after > *before + kRounding : version.expires().ns != 0)
      mismatch("a move changed a time to live", name);
    write.expiry.at = version.expires();
  }
}

void SerialOrder::check_ranges_without_holds() const {
  if (replay(group_).machine().keys().space(model::kRangedSpace).key_count() !=
      state_.keys.live({.space = model::kRangedSpace, .group = group_}).size())
    mismatch("a group does not store exactly the keys of its ranges", {model::kRangedSpace, ""});
}

}  // namespace pawl::sim
