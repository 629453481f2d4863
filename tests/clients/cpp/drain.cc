#include "tests/clients/cpp/drain.h"

namespace pawl {

std::int64_t drain_ids(BlockAllocator& allocator, std::int64_t count) {
  std::int64_t last = 0;
  for (; count > 0; --count) last = allocator.next().value();
  return last;
}

}  // namespace pawl
