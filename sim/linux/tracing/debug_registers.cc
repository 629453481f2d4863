#include "sim/linux/tracing/debug_registers.h"

#include <sys/ptrace.h>
#include <sys/user.h>

#include <algorithm>
#include <cerrno>

#include "sim/linux/tracing/shared_image.h"

namespace pawl::sim::external {

void DebugRegisters::set(pid_t tid, std::size_t index, std::uint64_t address, Trigger trigger) {
  constexpr std::size_t kControlRegister = 7;
  const Slot wanted = address == 0 ? Slot{} : Slot{address, trigger};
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

/// Each watches one byte.
std::uint64_t DebugRegisters::control() const {
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < slots_.size(); ++i)
    if (slots_[i].address != 0)
      bits |= std::uint64_t{1} << 2 * i | static_cast<std::uint64_t>(slots_[i].trigger) << (16 + 4 * i);
  return bits;
}

}  // namespace pawl::sim::external
