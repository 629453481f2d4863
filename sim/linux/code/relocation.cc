#include "sim/linux/code/relocation.h"

#include <elf.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <optional>

#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

/// The addresses that the segments of an ELF file take.
struct Extent {
  std::uint64_t begin = 0;
  std::uint64_t size = 0;
  std::uint64_t alignment = 4096;
};

std::uint64_t round_up_to(std::uint64_t value, std::uint64_t unit) {
  return (value + unit - 1) / unit * unit;
}

std::optional<Extent> movable_extent(const Tracee& thread, const std::vector<MemoryRegion>& regions,
                                     std::uint64_t inside) {
  const auto holder = std::ranges::find_if(
      regions, [&](const MemoryRegion& region) { return region.begin <= inside && inside < region.end; });
  if (holder == regions.end() || holder->inode == 0) return std::nullopt;
  const MemoryRegion& first = *std::ranges::find(regions, holder->path, &MemoryRegion::path);
  const auto header = thread.load<Elf64_Ehdr>(first.begin);
  if (first.offset != 0 || header.e_type != ET_DYN) return std::nullopt;
  Extent extent{.begin = first.begin};
  const std::uint64_t page_size = extent.alignment;
  std::uint64_t lowest = UINT64_MAX;
  for (std::uint64_t i = 0; i < header.e_phnum; ++i) {
    const auto segment = thread.load<Elf64_Phdr>(first.begin + header.e_phoff + i * sizeof(Elf64_Phdr));
    if (segment.p_type != PT_LOAD) continue;
    lowest = std::min(lowest, segment.p_vaddr);
    extent.size = std::max(extent.size, round_up_to(segment.p_vaddr + segment.p_memsz, page_size));
    extent.alignment = std::max(extent.alignment, segment.p_align);
  }
  return lowest == 0 ? std::optional(extent) : std::nullopt;
}

}  // namespace

std::uint64_t relocate(Tracer& tracer, Tracee& thread, std::uint64_t inside, std::uint64_t target) {
  const std::vector<MemoryRegion> regions = memory_map_of(thread.tid);
  const std::optional<Extent> extent = movable_extent(thread, regions, inside);
  if (!extent) return 0;
  const auto inject = [&](std::int64_t call, std::initializer_list<std::uint64_t> arguments) {
    const std::int64_t result = tracer.inject(thread, call, arguments);
    if (result < 0) errno = static_cast<int>(-result);
    require_success(result >= 0, "moving the program in memory");
    return static_cast<std::uint64_t>(result);
  };
  const auto reserve = [&](std::uint64_t address, std::uint64_t size) {
    return inject(SYS_mmap,
                  {address, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, UINT64_MAX, 0});
  };
  const std::uint64_t moved =
      round_up_to(reserve(target, extent->size + extent->alignment), extent->alignment);
  const std::uint64_t shift = moved - extent->begin;
  const std::uint64_t end = extent->begin + extent->size;
  for (const MemoryRegion& region : regions) {
    // The kernel's own pages can lie between two segments.
    const bool is_special = region.path.starts_with("[v");
    if (region.begin < extent->begin || region.begin >= end || is_special) continue;
    const std::uint64_t size = std::min(region.end, end) - region.begin;
    inject(SYS_mremap, {region.begin, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, region.begin + shift});
  }
  // Later mappings would otherwise take this place, which is the same in all nodes.
  if (target == 0) reserve(extent->begin, extent->size);
  return shift;
}

}  // namespace pawl::sim::external
