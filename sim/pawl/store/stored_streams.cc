// Checks what a group stores and expires of streams against the model.

#include "core/base/marks.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/numbers.h"
#include "sim/pawl/store/serial_order.h"

namespace pawl::sim {
namespace {

bool stores_batch(const store::KeyTable& keys, const std::string& partition, const auto& batch) {
  const std::string prefix = partition + 'b' + store::encode_numbers({batch.records.back().offset + 1});
  bool is_stored = false;
  keys.space(store::kStreamSpace).for_each(store::range_of(prefix, "", ""), [&](const store::VersionPtr& it) {
    is_stored = it->expires() == batch.expires;
    return !is_stored;
  });
  return is_stored;
}

void for_each_partition_in(const model::ClusterState& state, GroupId group, const auto& visit) {
  for (const auto& [name, stream] : state.objects.back().streams.all())
    for (std::uint32_t number = 0; number < stream.partitions.size(); ++number)
      if (state.keys.group_of({"", store::partition_name(name, number)}) == group)
        visit(name, number, stream.partitions[number]);
}

}  // namespace

/// As with keys, the model deletes a batch that is due only when the group does.
void SerialOrder::expire_batches() {
  for_each_partition_in(
      state_, group_, [&](const std::string& stream, std::uint32_t number, const auto& partition) {
        std::vector<store::TrimStreamRequest> trims;
        for (const auto& batch : partition.batches) {
          if (!model::Expiry{batch->expires}.is_due(moment().now) ||
              stores_batch(replay(group_).machine().keys(), store::partition_name(stream, number), *batch))
            break;
          trims.push_back({stream, batch->records.back().offset + 1, number});
        }
        if (trims.empty()) return;
        PAWL_SOMETIMES("oracle.stream-batch-expires");
        model::Execution execution(state_, {});
        // One for each batch, because a request deletes only a limited number.
        for (const auto& trim : trims) std::ignore = execution.run({std::nullopt, store::operation({trim})});
        commit(execution, nullptr);
      });
}

void SerialOrder::check_streams_without_holds(ClusterTime now) const {
  for_each_partition_in(
      state_, group_, [&](const std::string& stream, std::uint32_t number, const auto& partition) {
        const store::Step describe{store::DescribeStreamRequest{stream, number}};
        if (!model::matches(state_.objects.back().streams.read(describe),
                            replay(group_).machine().query(store::operation(describe))))
          mismatch("a stored partition differs from the model's", {store::kStreamSpace, stream});
        if (!partition.batches.empty() && model::Expiry{partition.batches.front()->expires}.is_due(now))
          mismatch("a batch outlived its retention time", {store::kStreamSpace, stream});
      });
}

}  // namespace pawl::sim
