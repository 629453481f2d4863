#pragma once
// The memory that the supervisor maps into a program: a vDSO that reads the virtual clock without a system
// call, the code to which injected calls return, and room for their arguments.

#include <poll.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "sim/linux/base/file_descriptor.h"

namespace pawl::sim::external {

/// Below the libraries, in the range that every sanitizer leaves to the program.
inline constexpr std::uint64_t kImageAddress = 0x7ea0'0000'0000;
inline constexpr std::uint64_t kImageCodeSize = 0x1000;
inline constexpr std::uint64_t kImageSize = 0xb000;

/// Without this cost a loop that watches the clock would never end. Each further read in a thread's turn
/// costs 1/32 more, or a loop that repeats some work until it takes measurable time would not end either.
inline constexpr std::int64_t kClockReadCost = 1'000;

/// The clocks that the vDSO reads, as bits: all but those of CPU time.
inline constexpr std::uint64_t kSystemClocks = 0xbf3;

/// No real system call has this number. The return stub makes it, with the result as the first argument.
inline constexpr std::int64_t kReportCall = 0x7777;
/// The stub starts with a `syscall` instruction, in case the kernel restarts the injected call.
inline constexpr std::uint64_t kSyscallInstructionSize = 2;

/// Follows the code. The vDSO knows the offsets of the first four members.
struct SharedData {
  std::int64_t now;
  std::int64_t wall_offset;
  /// A clock read after this time calls sched_yield.
  std::int64_t yield_at;
  /// Of the next clock read.
  std::int64_t read_cost;
  /// Set by the child if it cannot become the program.
  std::int32_t failed_stage;
  std::int32_t failed_errno;
  std::array<std::uint64_t, 32> words;
  std::array<pollfd, 4096> polls;
};

class SharedImage {
 public:
  SharedImage();
  ~SharedImage();
  SharedImage(const SharedImage&) = delete;
  SharedImage& operator=(const SharedImage&) = delete;

  int descriptor() const { return file_.get(); }
  SharedData& data() const { return *reinterpret_cast<SharedData*>(bytes_ + kImageCodeSize); }
  /// Where the program sees a member of data().
  std::uint64_t address_of(const void* member) const {
    return kImageAddress + static_cast<std::uint64_t>(static_cast<const char*>(member) - bytes_);
  }

  /// Position-independent.
  static std::span<const char> stub_code();
  static std::uint64_t stub_address();

 private:
  FileDescriptor file_;
  char* bytes_ = nullptr;
};

/// Whether the clock with this ID shows the wall time.
bool is_wall_clock(std::int64_t clock);

/// Throws CannotSimulate with the text of errno unless `is_ok`.
void require_success(bool is_ok, const char* what);

}  // namespace pawl::sim::external
