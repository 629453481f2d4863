#include "sim/linux/tracing/debug_registers.h"

#include <sys/ptrace.h>
#include <sys/user.h>

#include <algorithm>
#include <cerrno>

#include "sim/linux/tracing/shared_image.h"

namespace pawl::sim::external {

void DebugRegisters::set(pid_t tid, std::size_t index, std::uint64_t address, Trigger trigger,
                         std::uint64_t size) {
  constexpr std::size_t kControlRegister = 7;
  const Slot wanted = address == 0 ? Slot{} : Slot{address, trigger, size};
  if (slots_[index] == wanted) return;
  slots_[index] = wanted;
  const auto write = [&](std::size_t number, std::uint64_t value) {
    require_success(
        ptrace(PTRACE_POKEUSER, tid, offsetof(user, u_debugreg) + number * sizeof value, value) == 0 ||
            errno == ESRCH,
        "setting a debug register, without which a run needs --holds 0");
  };
  if (address != 0) write(index, address);
  write(kControlRegister, control());
}

bool DebugRegisters::breaks_at(std::uint64_t address) const {
  return address != 0 && std::ranges::count(slots_, Slot{address, Trigger::Execution}) > 0;
}

std::uint64_t DebugRegisters::take_hits(pid_t tid) {
  constexpr std::size_t kStatusRegister = offsetof(user, u_debugreg) + 6 * sizeof(std::uint64_t);
  const long status = ptrace(PTRACE_PEEKUSER, tid, kStatusRegister, nullptr);
  const std::uint64_t hits = status == -1 ? 0 : static_cast<std::uint64_t>(status) & 0xfU;
  if (hits != 0) ptrace(PTRACE_POKEUSER, tid, kStatusRegister, 0L);
  return hits;
}

std::uint64_t DebugRegisters::control() const {
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    const auto& [address, trigger, size] = slots_[i];
    const std::uint64_t size_code = size == 8 ? 2 : size - 1;
    if (address != 0)
      bits |= std::uint64_t{1} << 2 * i | (static_cast<std::uint64_t>(trigger) | size_code << 2U)
                                              << (16 + 4 * i);
  }
  return bits;
}

}  // namespace pawl::sim::external
