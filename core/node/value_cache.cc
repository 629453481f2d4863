#include "core/node/value_cache.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/store/cold_value.h"

namespace pawl::node {
namespace {

const tunable::Limit kEvictionWorkMin({"limit.eviction-work", 512U << 10U, 1, 512});

}  // namespace

void ValueCache::add(CachedValue value) {
  bytes_ += value.size;
  values_.push_back(std::move(value));
}

bool ValueCache::trim() {
  // Work is measured in bytes, because eviction hashes the value.
  constexpr std::uint64_t kWorkPerVisit = 128;
  if (bytes_ <= capacity_) return false;
  const std::uint64_t work_max = std::max(kEvictionWorkMin.value(), (bytes_ - capacity_) / 8);
  for (std::uint64_t work = 0; bytes_ > capacity_ && work < work_max; work += kWorkPerVisit) {
    CachedValue oldest = std::move(values_.front());
    values_.pop_front();
    bytes_ -= oldest.size;
    const std::shared_ptr<store::LargeValue> value = oldest.value.lock();
    if (!value) continue;
    if (std::exchange(value->was_read, false)) {
      PAWL_SOMETIMES("cache.read-value-gets-a-second-chance");
      add(std::move(oldest));
    } else {
      PAWL_SOMETIMES("cache.value-is-evicted");
      work += oldest.size;
      kEvictionWorkMin.note_use(work);
      store::evict(value, std::move(oldest.row));
    }
  }
  return bytes_ > capacity_;
}

void ValueCache::set_evictable(GroupId group, std::uint64_t bytes) {
  total_evictable_ += bytes - std::exchange(evictable_[group.value], bytes);
}

}  // namespace pawl::node
