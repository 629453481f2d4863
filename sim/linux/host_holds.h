#pragma once
// Holds stop a thread between two instructions while the others run. This is how the simulator asks for
// them on one host, and what it learns of them. Times are nanoseconds of the run.

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace pawl::sim::external {

/// If no more holds than these are repeated on a host, they get their callers and Hold::other_access.
inline constexpr std::size_t kHoldsWithEvidenceMax = 16;

/// An instruction, wherever its file is loaded.
struct CodePlace {
  /// Without its directory.
  std::string file;
  std::uint64_t offset = 0;
  auto operator<=>(const CodePlace&) const = default;
};

/// Counting every visit to hot code would stop it millions of times, so only the first few have numbers.
struct HoldName {
  CodePlace place;
  /// Otherwise `visit` counts the turns that have reached the place since the holds began, from 1.
  bool is_timed = false;
  /// If it is timed: the first visit from this millisecond on.
  std::uint64_t visit = 0;
  auto operator<=>(const HoldName&) const = default;
};

/// Says in which functions a thread was. With `true` it reads source lines, which is slow.
using CodeText = std::function<std::string(bool with_source)>;

struct Hold {
  struct Access {
    int thread = 0;
    bool is_write = false;
    CodeText where;
  };

  HoldName name;
  /// Counts the turns of all threads of the host that may be held.
  std::uint64_t turn = 0;
  std::int64_t at = 0;
  std::int64_t length = 0;
  int thread = 0;
  CodeText where{};
  /// The threads that ran meanwhile, and those of them that sent something to a socket or to standard output.
  std::set<int> others{};
  std::set<int> senders{};
  /// Set if another thread used the memory that the held one was about to use.
  std::optional<Access> other_access{};
};

/// The functions that programs have entered. It may be shared by all hosts and runs of one thread.
class Coverage {
 public:
  struct Function {
    /// Its Go package, its source directory, or else the name of its file.
    std::string group;
    std::string name;
    bool has_run = false;
  };
  virtual ~Coverage() = default;
  virtual const std::vector<Function>& functions() = 0;
};

struct HoldSettings {
  enum class Mode : std::uint8_t {
    /// Only for `coverage`.
    None,
    /// From `seed`, in the code that the programs run.
    Drawn,
    /// From `seed`, at `places`.
    DrawnAtPlaces,
    Listed,
    /// Those of an earlier run with the same choices. The programs' code is not changed.
    Repeated,
  };

  Mode mode = Mode::None;
  std::uint64_t seed = 0;
  std::int64_t mean_length = 0;
  /// The hosts of a run share the time and the CPU that holds may take.
  std::int64_t host_count = 1;
  /// If there are any, holds are drawn only in the functions and files whose names match one.
  std::vector<std::string> patterns{};
  std::vector<CodePlace> places{};
  std::set<HoldName> listed{};
  std::vector<Hold> repeated{};
  /// Returns the length of a hold that is due, or 0 to leave it out. It is given the drawn length, if any.
  std::function<std::int64_t(const HoldName& name, std::int64_t length)> decide{};
  /// May be null. Must outlive the run.
  Coverage* coverage = nullptr;
};

/// It outlasts the host's commands and power cuts.
class HostHolds {
 public:
  virtual ~HostHolds() = default;

  /// Before each step of the host. Holds that have ended never begin again.
  virtual void begin_step(std::int64_t now, bool may_hold) = 0;
  /// Oldest first.
  virtual const std::vector<Hold>& holds() const = 0;
  /// A program that reads its own code may have seen a breakpoint.
  virtual bool has_changed_code() const = 0;
};

std::unique_ptr<HostHolds> make_host_holds(HoldSettings settings);
std::unique_ptr<Coverage> make_coverage();

}  // namespace pawl::sim::external
