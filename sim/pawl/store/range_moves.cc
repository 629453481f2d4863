// Follows the moves of ranges. In the model, a move changes only which group must store a key.

#include <algorithm>

#include "core/base/marks.h"
#include "core/machine/store/key_table.h"
#include "sim/pawl/store/serial_order.h"

namespace pawl::sim {

bool SerialOrder::accept_range_command(const Executed& done) {
  const auto is_command = []<class T>(const T&) {
    return std::is_same_v<typename T::Reply, store::RangeChangeReply>;
  };
  const auto* operation = std::get_if<machine::StoreOperation>(&done.request.operation);
  if (operation == nullptr || !std::visit(is_command, operation->step->value)) return false;
  writes_->add_result(done.request, done.outcome);
  return true;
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
    if (version.moved_revision == 0 || version.count == 0) continue;
    PAWL_SOMETIMES("oracle.key-arrives-in-another-group");
    const model::KeyName name{row.space, version.key};
    const auto expected = in_transit_.extract(name);
    if (!expected || state_.keys.group_of(name) != group_)
      return mismatch("a key arrived that no move explains", name);
    model::KeyWrite& write = state_.keys.writes_to(name).back();
    if (version.value != write.entry.value || version.moved_revision != write.entry.revision ||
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
