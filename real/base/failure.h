#pragma once
// Why a program cannot start or go on: a text for the person at the terminal and an exit code for scripts
// (the numbers of sysexits.h).

#include <string>
#include <string_view>

namespace pawl::real {

inline constexpr int kExitUsage = 64;        ///< a flag or its value is wrong
inline constexpr int kExitData = 65;         ///< a configuration file or a data folder is not what it must be
inline constexpr int kExitUnavailable = 69;  ///< an address cannot be listened on
inline constexpr int kExitSoftware = 70;     ///< our own bug: a check failed
inline constexpr int kExitCannotCreate = 73;  ///< the data folder cannot be made or written
inline constexpr int kExitDisk = 74;          ///< the disk failed or lied; nothing carries on with it
inline constexpr int kExitTryLater = 75;      ///< another process has the data folder

/// What helps against damage that a start finds.
inline constexpr std::string_view kDamageAdvice =
    "Move this data directory aside and keep it. If a majority of the members is running, start this node "
    "with an empty data directory and --join to rebuild it from its peers. Otherwise restore a copy of the "
    "disk as it was when this node last ran; never use an older copy directly, but pass it to "
    "`pawld recover --stale`";

struct Failure {
  int exit_code = kExitSoftware;
  /// What is wrong and what to do, without the program's name, without a full stop at the end.
  std::string what;
  /// The disk is full and nothing else is wrong: the same may be tried again when there is room.
  bool lacks_room = false;
  /// Where bytes were read without an error and are wrong, so that no later try can help; empty: nowhere.
  std::string damage{};
};

}  // namespace pawl::real
