#include "sim/linux/code/loader.h"

#include <elf.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>

#include "sim/linux/code/relocation.h"

namespace pawl::sim::external {
namespace {

// The kernel's randomisation is off. These shifts come from the seed instead, so that no two nodes agree on
// the addresses of their stacks, heaps, libraries and programs.
constexpr std::uint64_t kPageSize = 4096;
constexpr std::uint64_t kMappingShiftPages = 1U << 18U;
constexpr std::uint64_t kHeapShiftPages = 1U << 13U;
/// Far enough below the kernel's address for programs, and in the range that the sanitizers allow for them.
constexpr std::uint64_t kProgramAddress = 0x5540'0000'0000;
/// The kernel has mapped twice as much below the initial stack.
constexpr std::uint64_t kStackShiftMax = 64U << 10U;
constexpr std::uint64_t kStackAlignment = 16;

/// Replaces the code at an address for as long as it lives.
class CodePatch {
 public:
  CodePatch(pid_t tid, std::uint64_t address, std::span<const char> code) : tid_(tid), address_(address) {
    for (std::size_t i = 0; i < saved_.size(); ++i)
      saved_[i] = ptrace(PTRACE_PEEKTEXT, tid, address + i * sizeof(long), nullptr);
    Words patched = saved_;
    std::memcpy(patched.data(), code.data(), std::min(code.size(), sizeof patched));
    require_success(poke(patched), "changing the program's code with ptrace");
  }
  ~CodePatch() { poke(saved_); }
  CodePatch(const CodePatch&) = delete;
  CodePatch& operator=(const CodePatch&) = delete;

 private:
  using Words = std::array<long, 2>;
  bool poke(const Words& words) const {
    return ptrace(PTRACE_POKETEXT, tid_, address_, words[0]) == 0 &&
           ptrace(PTRACE_POKETEXT, tid_, address_ + sizeof(long), words[1]) == 0;
  }

  pid_t tid_;
  std::uint64_t address_;
  Words saved_{};
};

/// The initial stack holds argc, the arguments, the environment and then the auxiliary vector.
class AuxiliaryVector {
 public:
  AuxiliaryVector(const Thread& thread, std::uint64_t top) : thread_(thread) {
    end_ = top + kWord * (thread.load<std::uint64_t>(top) + 2);
    while (thread.load<std::uint64_t>(end_) != 0) end_ += kWord;
    end_ += kWord;
    for (std::uint64_t type = AT_IGNORE; type != AT_NULL; end_ += sizeof(Elf64_auxv_t))
      places_[type = thread.load<std::uint64_t>(end_)] = end_ + kWord;
  }

  std::uint64_t end() const { return end_; }
  /// An absent entry is 0, and stays absent.
  std::uint64_t get(std::uint64_t type) const { return thread_.load<std::uint64_t>(place_of(type)); }
  void set(std::uint64_t type, std::uint64_t value) const { thread_.store(place_of(type), value); }

 private:
  static constexpr std::uint64_t kWord = sizeof(std::uint64_t);
  std::uint64_t place_of(std::uint64_t type) const { return places_.contains(type) ? places_.at(type) : 0; }

  const Thread& thread_;
  std::map<std::uint64_t, std::uint64_t> places_;
  std::uint64_t end_ = 0;
};

}  // namespace

void Loader::prepare(Thread& thread) {
  constexpr std::uint64_t kCodeSegment64 = 0x33;
  if (!WIFSTOPPED(tracer_.finish_call(thread)) || thread.registers.cs != kCodeSegment64)
    throw CannotSimulate("the node is not an x86-64 program");
  const user_regs_struct at_entry = thread.registers;
  map_image(thread);
  shift_heaps(thread);
  const std::uint64_t entry = shift_code(thread, at_entry);
  instructions_.trap(thread);
  thread.registers = at_entry;
  thread.registers.rip = entry;
  thread.registers.rsp = rebuild_stack(thread, at_entry.rsp);
  thread.set_result(0);
}

void Loader::map_image(Thread& thread) {
  const user_regs_struct at_entry = thread.registers;
  // Until the image is there, the stub takes the place of the program's first instructions.
  const CodePatch patch(thread.tid, at_entry.rip, SharedImage::stub_code());
  const auto inject = [&](std::int64_t call, std::initializer_list<std::uint64_t> arguments) {
    const std::int64_t result = tracer_.inject(thread, call, arguments, at_entry.rip);
    if (result < 0) errno = static_cast<int>(-result);
    require_success(result >= 0, "mapping the virtual clock through /proc");
    return static_cast<std::uint64_t>(result);
  };
  thread.set_result(kReportCall);
  while (!thread.is_at_call) {
    const int status = tracer_.resume(thread);
    if (!WIFSTOPPED(status)) throw CannotSimulate("the node was killed while it started");
    if (event_of(status) == 0) ptrace(PTRACE_GETSIGINFO, thread.tid, nullptr, &thread.signals.emplace_back());
  }
  const std::string path = fmt::format("/proc/{}/fd/{}", getpid(), image_.descriptor());
  std::array<char, 64> padded{};
  path.copy(padded.data(), padded.size() - 1);
  const std::uint64_t below_stack = at_entry.rsp - padded.size();
  thread.store(below_stack, padded);
  const std::uint64_t file = inject(SYS_open, {below_stack, O_RDWR});
  // The path differs between runs, so it must not stay in the program's memory.
  thread.store(below_stack, decltype(padded){});
  inject(SYS_mmap,
         {kImageAddress, kImageSize, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED_NOREPLACE, file, 0});
  inject(SYS_mprotect, {kImageAddress, kImageCodeSize, PROT_READ | PROT_EXEC});
  inject(SYS_close, {file});
}

void Loader::shift_heaps(Thread& thread) {
  // Later mappings lie below this one.
  const std::uint64_t gap = (1 + machine_.random_word() % kMappingShiftPages) * kPageSize;
  tracer_.inject(thread, SYS_mmap,
                 {0, gap, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, UINT64_MAX, 0});
  const auto heap = static_cast<std::uint64_t>(tracer_.inject(thread, SYS_brk, {0}));
  tracer_.inject(thread, SYS_brk, {heap + machine_.random_word() % kHeapShiftPages * kPageSize});
}

std::uint64_t Loader::shift_code(Thread& thread, const user_regs_struct& at_entry) {
  const AuxiliaryVector vector(thread, at_entry.rsp);
  const std::uint64_t target = kProgramAddress + machine_.random_word() % kMappingShiftPages * kPageSize;
  const std::uint64_t program_shift = relocate(tracer_, thread, vector.get(AT_ENTRY), target);
  for (const std::uint64_t type : {std::uint64_t{AT_ENTRY}, std::uint64_t{AT_PHDR}})
    vector.set(type, vector.get(type) + program_shift);
  const std::uint64_t loader = vector.get(AT_BASE);
  if (loader == 0) return at_entry.rip + program_shift;
  const std::uint64_t loader_shift = relocate(tracer_, thread, loader, 0);
  vector.set(AT_BASE, loader + loader_shift);
  return at_entry.rip + loader_shift;
}

std::uint64_t Loader::rebuild_stack(const Thread& thread, std::uint64_t top) {
  const AuxiliaryVector vector(thread, top);
  vector.set(AT_SYSINFO_EHDR, kImageAddress);
  machine_.fill_random(thread, vector.get(AT_RANDOM), 16);
  if (const Credentials& user = thread.group->user; machine_.has_fixed_user()) {
    vector.set(AT_UID, user.users[0]);
    vector.set(AT_EUID, user.users[1]);
    vector.set(AT_GID, user.groups[0]);
    vector.set(AT_EGID, user.groups[1]);
  }
  std::vector<char> vectors(vector.end() - top);
  const std::uint64_t moved =
      top - machine_.random_word() % kStackShiftMax / kStackAlignment * kStackAlignment;
  const bool is_moved =
      thread.read(top, vectors.data(), vectors.size()) && thread.write(moved, vectors.data(), vectors.size());
  return is_moved ? moved : top;
}

}  // namespace pawl::sim::external
