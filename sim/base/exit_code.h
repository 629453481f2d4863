#pragma once
// How a program that simulates ends.

namespace pawl::sim {

enum ExitCode {
  kWell = 0,
  kViolation = 1,
  kUnknown = 2,
  kUsage = 64,
  kDamaged = 65,
  kCannotWrite = 73,
  kInterrupted = 130,
  kTerminated = 143,
};

inline constexpr const char* kOutOfMemory =
    "this machine has run out of memory; use fewer --jobs, raise its limit, or set TMPDIR to a directory on "
    "a "
    "disk";

inline constexpr const char* kExitCodes =
    "Exit codes: 0 passed, 1 violation, 2 unknown (a run has no verdict, the runs were less active than\nthe "
    "scenario expects, or a shard is missing), 64 usage error, 65 unreadable or mismatched input file, "
    "or\nno memory or space left, 73 "
    "cannot write an output file, 130 SIGINT, 143 SIGTERM.";

}  // namespace pawl::sim
