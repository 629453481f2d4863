#include "sim/linux/threads/counting_loops.h"

#include <sys/syscall.h>

#include "sim/linux/code/code_file.h"
#include "sim/linux/memory/memory_map.h"
#include "sim/linux/threads/spin_loops.h"

namespace pawl::sim::external {
namespace {

constexpr int kRoundsPerTurn = 64;
constexpr std::string_view kGeneratedCode = "?";

std::uint64_t loop_address(const CodePlace& place, const std::vector<MemoryRegion>& regions) {
  if (place.file == kGeneratedCode) return place.offset;
  for (const MemoryRegion& region : regions)
    if (region.permissions.contains('x') && place.offset - region.offset < region.end - region.begin &&
        code_file_name(region.path) == place.file)
      return region.begin + (place.offset - region.offset);
  return 0;
}

}  // namespace

CodePlace loop_place_at(const Thread& thread, std::uint64_t address) {
  for (const MemoryRegion& region : memory_map_of(thread.tid))
    if (region.begin <= address && address < region.end && region.inode != 0)
      return {code_file_name(region.path), address - region.begin + region.offset};
  return {std::string(kGeneratedCode), address};
}

void CountingLoops::begin_turn(Thread& thread) {
  rounds_ = 0;
  if (is_on()) arm(thread);
}

void CountingLoops::on_call(Thread& thread) {
  if (!is_on()) return;
  rounds_ = 0;
  spinning_since_.erase(thread.id);
  const std::int64_t call = thread.call();
  if (std::exchange(may_have_mapped_code_, call == SYS_mmap || call == SYS_execve || call == SYS_execveat))
    addresses_.clear();
  arm(thread);
}

void CountingLoops::arm(Thread& thread) {
  const auto [addresses, is_new] = addresses_.try_emplace(thread.group->id);
  if (is_new) {
    const std::vector<MemoryRegion> regions = memory_map_of(thread.tid);
    for (const CodePlace& place : places_) addresses->second.push_back(loop_address(place, regions));
  }
  const auto since = spinning_since_.find(thread.id);
  thread.has_spun_too_long |= since != spinning_since_.end() && clock_.now() - since->second >= kSpinWaitMax;
  const bool counts = threads_.size() > 1 && !thread.has_spun_too_long;
  for (std::size_t i = 0; i < places_.size(); ++i)
    thread.debug_registers.set(thread.tid, DebugRegisters::kForHolds + 1 + i,
                               counts ? addresses->second[i] : 0);
}

bool CountingLoops::on_trap(Thread& thread) {
  if (!thread.debug_registers.breaks_at(thread.registers.rip) || ++rounds_ < kRoundsPerTurn) return false;
  spinning_since_.try_emplace(thread.id, clock_.now());
  waits_.pause(thread);
  return true;
}

}  // namespace pawl::sim::external
