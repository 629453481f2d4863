#include "sim/programs/host/detector_reports.h"

#include <array>
#include <string>

namespace pawl::sim::external {
namespace {

/// `FILE:LINE:COLUMN: runtime error: `. Go's panics and log lines have the same words, but no column.
bool is_undefined_behaviour(std::string_view line) {
  const std::size_t words = line.find(": runtime error: ");
  if (words == std::string_view::npos) return false;
  std::string_view place = line.substr(0, words);
  for (int numbers = 0; numbers < 2; ++numbers) {
    const std::size_t colon = place.find_last_not_of("0123456789");
    if (colon == std::string_view::npos || colon + 1 == place.size() || place[colon] != ':') return false;
    place = place.substr(0, colon);
  }
  // A time of day is no place.
  return !place.empty() && (place.back() < '0' || place.back() > '9');
}

struct ReportLine {
  /// The start of the line.
  std::string_view start;
  std::string_view fault;
  /// If not empty, the line must also contain it.
  std::string_view text{};
};

constexpr std::string_view kMemoryFault = "a memory fault";
constexpr std::string_view kDeadlock = "a deadlock";
constexpr std::string_view kStackOverflow = "a stack overflow";
constexpr auto kRuntimeReports = std::to_array<ReportLine>({
    // Go
    {"panic: runtime error: ", kMemoryFault, "invalid memory address"},
    {"panic: runtime error: ", kMemoryFault, "out of range"},
    {"[signal SIGSEGV: ", kMemoryFault},
    {"[signal SIGBUS: ", kMemoryFault},
    {"SIGSEGV: segmentation violation", kMemoryFault},
    {"SIGBUS: bus error", kMemoryFault},
    {"unexpected fault address ", kMemoryFault},
    {"fatal error: concurrent map ", kMemoryFault},
    {"fatal error: stack overflow", kStackOverflow},
    {"fatal error: all goroutines are asleep", kDeadlock},
    // Java
    {"#  SIGSEGV (0x", kMemoryFault},
    {"#  SIGBUS (0x", kMemoryFault},
    {"Exception in thread \"main\" java.lang.NullPointerException", kMemoryFault},
    {"Exception in thread \"main\" java.lang.StackOverflowError", kStackOverflow},
    {"Found one Java-level deadlock", kDeadlock},
    // .NET
    {"Fatal error. System.AccessViolationException", kMemoryFault},
    {"Unhandled exception. System.NullReferenceException", kMemoryFault},
    {"Stack overflow.", kStackOverflow},
    // Rust, Python and Ruby
    {"fatal runtime error: stack overflow", kStackOverflow},
    {"Fatal Python error: Segmentation fault", kMemoryFault},
    {"Fatal Python error: Bus error", kMemoryFault},
    {"", kMemoryFault, ": [BUG] Segmentation fault"},
    {"", kDeadlock, ": No live threads left. Deadlock? (fatal)"},
    // The C library
    {"double free or corruption", kMemoryFault},
    {"free(): ", kMemoryFault, "double free"},
    {"free(): invalid ", kMemoryFault},
    {"malloc(): ", kMemoryFault, "corrupt"},
    {"malloc(): invalid ", kMemoryFault},
    {"malloc(): unaligned ", kMemoryFault},
    {"realloc(): invalid ", kMemoryFault},
    {"munmap_chunk(): invalid pointer", kMemoryFault},
    {"corrupted size vs. prev_size", kMemoryFault},
    {"corrupted double-linked list", kMemoryFault},
    {"*** stack smashing detected ***", kMemoryFault},
    {"*** buffer overflow detected ***", kMemoryFault},
});

}  // namespace

std::string_view runtime_fault_of(std::string_view line) {
  for (const ReportLine& report : kRuntimeReports)
    if (line.starts_with(report.start) && line.contains(report.text)) return report.fault;
  return {};
}

std::string_view detector_of(std::string_view line) {
  if (line == "WARNING: DATA RACE") return "Go's race detector";
  if (is_undefined_behaviour(line)) return "UndefinedBehaviorSanitizer";
  if (!line.contains("Sanitizer: ")) return {};
  // Most reports start with ==PID==.
  if (line.starts_with("==")) line.remove_prefix(line.find_first_not_of("=0123456789"));
  if (!line.starts_with("ERROR: ") && !line.starts_with("WARNING: ")) return {};
  line.remove_prefix(line.find(' ') + 1);
  constexpr std::array<std::string_view, 6> kTools{"AddressSanitizer", "HWAddressSanitizer",
                                                   "LeakSanitizer",    "MemorySanitizer",
                                                   "ThreadSanitizer",  "UndefinedBehaviorSanitizer"};
  for (const std::string_view tool : kTools)
    if (line.starts_with(std::string(tool) + ": ")) return tool;
  return {};
}

}  // namespace pawl::sim::external
