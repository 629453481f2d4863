#include "sim/linux/machine/machine.h"

#include <sys/sysinfo.h>
#include <sys/utsname.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "core/base/check.h"

namespace pawl::sim::external {

Machine::Machine(const ProcessSetup& setup, const VirtualClock& clock)
    : clock_(clock), host_(setup.host), random_state_(setup.seed) {}

/// SplitMix64.
std::uint64_t Machine::random_word() {
  std::uint64_t x = random_state_ += 0x9e3779b97f4a7c15;
  x = (x ^ x >> 30U) * 0xbf58476d1ce4e5b9;
  x = (x ^ x >> 27U) * 0x94d049bb133111eb;
  return x ^ x >> 31U;
}

std::int64_t Machine::fill_random(const Thread& thread, std::uint64_t address, std::uint64_t size) {
  // The limit of getrandom.
  size = std::min<std::uint64_t>(size, (32U << 20U) - 1);
  std::vector<std::uint64_t> words(size / sizeof(std::uint64_t) + 1);
  for (std::uint64_t& word : words) word = random_word();
  return thread.write(address, words.data(), size) ? static_cast<std::int64_t>(size) : -EFAULT;
}

void Machine::get_random(Thread& thread) {
  thread.answer(fill_random(thread, thread.argument(0), thread.argument(1)));
}

void Machine::get_names(Thread& thread) const {
  PAWL_CHECK(host_ != nullptr);
  utsname names{"Linux", "", "6.1.0", "#1", "x86_64", ""};
  host_->name.copy(names.nodename, sizeof names.nodename - 1);
  thread.store(thread.argument(0), names);
  thread.answer(0);
}

void Machine::get_memory(Thread& thread) const {
  struct sysinfo machine{};
  machine.uptime = clock_.now() / kSecond;
  machine.totalram = machine.freeram = kHostMemory;
  machine.mem_unit = 1;
  machine.procs = 1;
  thread.store(thread.argument(0), machine);
  thread.answer(0);
}

}  // namespace pawl::sim::external
