#pragma once
// The table of system calls. The seccomp filter, the dispatch and docs/reference/system-calls.md all come
// from it. Its rows stand in the files *_rows.cc, by subject.
//
// The first row that matches a call applies. A call without one is refused with ENOSYS, and a command or
// option without one with EINVAL.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::sim::external {

struct Kernel;
struct Thread;
struct Tracee;

/// Answers the thread's call, makes the thread wait, or leaves the call to the real kernel by doing neither.
using CallHandler = void (*)(Kernel&, Thread&);

enum class Treatment : std::uint8_t {
  Simulated,
  /// The real kernel makes the call. It must neither wait nor reveal anything that varies between runs.
  PassedOn,
  /// Returns 0 and does nothing.
  Ignored,
  /// Fails, and is recorded as a gap.
  Refused,
  /// Fails, but is no gap, because the C library does the same work in another way.
  Replaced,
  /// Ends the run without a verdict, because programs cannot do without it.
  Unsupported,
};

/// Holds if the bits of `mask` in an argument equal `value`.
struct ArgumentTest {
  int index = 0;
  std::uint32_t value = 0;
  std::uint32_t mask = UINT32_MAX;
};

/// One or more calls, or one of their commands or options.
struct CallSelector {
  /// Names, separated by spaces.
  std::string_view calls;
  std::string_view option{};
  /// All must hold.
  std::vector<ArgumentTest> tests{};
};

struct CallRow {
  CallSelector selector;
  Treatment treatment = Treatment::Simulated;
  CallHandler handler = nullptr;
  /// The errno of a call that fails.
  int error = 0;
  /// For the reference page: what a program gets, or why that is safe.
  std::string_view reason;
  /// The functions of tests/sim/programs/*behaviours.py that make these calls, separated by spaces.
  std::string_view test;
  /// A program that is not on a NetworkedHost has the call passed on instead.
  bool is_for_hosts = false;

  CallRow on_hosts() &&;
};

CallRow simulated(CallSelector selector, CallHandler handler, std::string_view test, std::string_view reason);
CallRow passed_on(CallSelector selector, std::string_view test, std::string_view reason);
CallRow ignored(CallSelector selector, std::string_view test, std::string_view reason);
// One test makes every call of these three kinds, so their rows name none.
CallRow refused(CallSelector selector, int error, std::string_view reason);
CallRow replaced(CallSelector selector, int error, std::string_view reason);
CallRow unsupported(CallSelector selector, std::string_view reason);

struct CallSection {
  std::string_view title;
  std::vector<CallRow> rows;
};

CallSection file_rows();
CallSection socket_rows();
CallSection descriptor_rows();
CallSection process_rows();
CallSection signal_rows();
CallSection time_rows();
CallSection memory_rows();
CallSection machine_rows();

const std::vector<CallSection>& call_table();
/// The numbers of the selector's calls.
std::vector<int> call_numbers(const CallSelector& selector);
/// The rows of one call, in the table's order.
const std::vector<const CallRow*>& rows_of(std::int64_t call);
/// Null if no row matches the thread's call.
const CallRow* row_for(const Tracee& thread);

/// Empty for a number that libseccomp does not know.
std::string_view known_call_name(std::int64_t number);
std::string system_call_name(std::int64_t number);

}  // namespace pawl::sim::external
