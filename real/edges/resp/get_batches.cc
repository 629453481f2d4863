#include "real/edges/resp/get_batches.h"

#include <utility>

#include "core/machine/store/values_query.h"
#include "real/edges/resp/responder.h"

namespace pawl::real::resp {
namespace {

constexpr std::size_t kBatchBytesMax = 128U << 10U;
constexpr std::size_t kSpareBatchesMax = 64;

}  // namespace

std::pair<machine::Query, Origin> GetBatch::request(std::uint64_t seed) const {
  constexpr std::uint64_t kGoldenRatio = 0x9e37'79b9'7f4a'7c15;
  const std::size_t chosen = (seed * kGoldenRatio >> 32U) % readers.size();
  std::string_view rest = keys;
  for (std::size_t at = 0; at < chosen; ++at) store::unpack_key(rest);
  const CallerPtr& caller = readers[chosen].responder->access().caller();
  return {store::operation({store::ValuesQuery{.key = std::string(store::unpack_key(rest)), .keys = keys}}),
          Origin{caller, is_pipelined ? caller->pipeline : node::kAnyConnection, readers.size()}};
}

bool GetBatches::is_full(GroupId group) const {
  if (group.value >= newest_.size() || newest_[group.value] == 0) return false;
  const GetBatch& batch = open_[newest_[group.value] - 1];
  return batch.readers.size() == store::kValuesQueryKeysMax ||
         batch.value_bytes + batch.keys.size() >= kBatchBytesMax;
}

void GetBatches::add(GroupId group, std::string_view key, std::size_t value_bytes,
                     std::shared_ptr<Responder> responder) {
  if (group.value >= newest_.size()) newest_.resize(group.value + 1);
  std::size_t& newest = newest_[group.value];
  const bool is_pipelined = readers_ == Readers::OneConnection;
  if (newest == 0 || is_full(group) ||
      (is_pipelined && open_[newest - 1].readers.back().responder != responder)) {
    if (newest != 0) ++generation_;
    open_.push_back(spare_.empty() ? GetBatch{} : std::move(spare_.back()));
    if (!spare_.empty()) spare_.pop_back();
    newest = open_.size();
  }
  GetBatch& batch = open_[newest - 1];
  batch.group = group;
  batch.is_pipelined = is_pipelined;
  batch.value_bytes += value_bytes;
  store::pack_key(batch.keys, key);
  const AnswerNumber answer = responder->answers().expect();
  batch.readers.push_back({std::move(responder), answer});
}

std::vector<GetBatch> GetBatches::take() {
  ++generation_;
  for (const GetBatch& batch : open_) newest_[batch.group.value] = 0;
  return std::exchange(open_, {});
}

void GetBatches::recycle(GetBatch batch) {
  if (spare_.size() == kSpareBatchesMax) return;
  batch.keys.clear();
  batch.readers.clear();
  batch.value_bytes = 0;
  spare_.push_back(std::move(batch));
}

}  // namespace pawl::real::resp
