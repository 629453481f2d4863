#include "sim/linux/debugger/watchpoints.h"

#include <algorithm>
#include <utility>

namespace pawl::sim::external {

bool Watchpoints::add(const std::vector<Thread*>& threads, std::uint64_t address, std::uint64_t size) {
  constexpr std::uint64_t kEndOfUserMemory = 0x7fff'ffff'f000;
  if (address == 0 || address >= kEndOfUserMemory || size > kEndOfUserMemory - address) return false;
  std::uint64_t next = address;
  for (Piece& piece : pieces_) {
    const auto uses_it = [&](const Thread* thread) {
      return thread->debug_registers.address(piece.index) != 0;
    };
    if (next == address + size || piece.address != 0 || std::ranges::any_of(threads, uses_it)) continue;
    piece = {piece.index, next, 8, {address, size}};
    while (next % piece.size != 0 || next + piece.size > address + size) piece.size /= 2;
    next += piece.size;
  }
  if (next != address + size) remove(address, size);
  return next == address + size;
}

void Watchpoints::remove(std::uint64_t address, std::uint64_t size) {
  for (Piece& piece : pieces_)
    if (piece.range == std::array{address, size}) piece = {piece.index};
}

void Watchpoints::arm(Thread& thread) {
  for (Piece& piece : pieces_) {
    piece.is_armed = piece.address != 0 && thread.debug_registers.address(piece.index) == 0;
    if (piece.is_armed)
      thread.debug_registers.set(thread.tid, piece.index, piece.address, DebugRegisters::Trigger::Write,
                                 piece.size);
  }
}

std::optional<std::uint64_t> Watchpoints::disarm(Thread& thread) {
  if (std::ranges::none_of(pieces_, &Piece::is_armed)) return std::nullopt;
  const std::uint64_t hits = DebugRegisters::take_hits(thread.tid);
  std::optional<std::uint64_t> written;
  for (Piece& piece : pieces_) {
    if (!std::exchange(piece.is_armed, false)) continue;
    thread.debug_registers.set(thread.tid, piece.index, 0);
    if ((hits >> piece.index & 1U) != 0) written = piece.address;
  }
  return written;
}

}  // namespace pawl::sim::external
