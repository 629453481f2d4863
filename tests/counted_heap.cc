#include "tests/counted_heap.h"

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstdlib>
#include <cstring>
#include <new>

namespace {

std::atomic<std::size_t> allocation_count = 0;
std::atomic<std::size_t> live_bytes = 0;
/// Before each block, for its size.
constexpr std::size_t kHeaderBytes = alignof(std::max_align_t);

/// jemalloc has four sizes for each doubling, and they are multiples of 16.
std::size_t size_class(std::size_t size) {
  const std::size_t step = std::max<std::size_t>(std::bit_floor(size) / 4, 16);
  return (size + step - 1) / step * step;
}

}  // namespace

std::size_t pawl::counted_heap::allocations() { return allocation_count; }
std::size_t pawl::counted_heap::bytes() { return live_bytes; }

// NOLINTBEGIN(cppcoreguidelines-no-malloc)
void* operator new(std::size_t size, const std::nothrow_t& /*tag*/) noexcept {
  auto* block = static_cast<char*>(std::malloc(kHeaderBytes + size));
  if (block == nullptr) return nullptr;
  std::memcpy(block, &size, sizeof size);
  ++allocation_count;
  live_bytes += size_class(size);
  return block + kHeaderBytes;
}

void operator delete(void* memory) noexcept {
  if (memory == nullptr) return;
  char* block = static_cast<char*>(memory) - kHeaderBytes;
  std::size_t size = 0;
  std::memcpy(&size, block, sizeof size);
  live_bytes -= size_class(size);
  std::free(block);
}
// NOLINTEND(cppcoreguidelines-no-malloc)

void* operator new(std::size_t size) {
  if (void* memory = operator new(size, std::nothrow)) return memory;
  throw std::bad_alloc();
}
void operator delete(void* memory, std::size_t /*size*/) noexcept { operator delete(memory); }
