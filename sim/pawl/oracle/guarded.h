#pragma once
// What locks are for, in the simulated world: things that only so many clients may touch at a time. Each
// looks at the token of whoever touches it, and refuses one that is smaller than one that it saw of somebody
// who does not share it (fencing). As it also knows until when each holder was told to hold the lock, it
// judges that nobody else comes before, whatever the nodes' clocks and leaders do.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/event_queue.h"
#include "sim/oracle/findings.h"

namespace pawl::sim {

/// What a client knows of a lock that it was given.
struct Holding {
  std::string name;
  std::uint64_t token = 0;
  std::uint32_t client = 0;
  /// Counted from before it asked.
  SimTime until;
  /// How many may hold it together.
  std::uint64_t together = 1;
  /// For how long it was renewed last; 0: not yet.
  Duration lease{};
};

class Guarded {
 public:
  explicit Guarded(Findings& findings) : findings_(&findings) {}

  /// The holder does what the lock allows. False: somebody has held the lock since who does not share it.
  bool touch(const Holding& holding, SimTime now);
  /// A change that depended on the lock was refused.
  void was_fenced(const Holding& holding, SimTime now);
  /// From now on the holder touches nothing, and anybody may follow.
  void leave(const Holding& holding, SimTime now);

 private:
  void violated(const Holding& holding, std::string_view what);

  Findings* findings_;
  /// By the name of the lock: those who touched it and may still, and the last one who wanted it alone.
  std::map<std::string, std::vector<Holding>> seen_;
};

}  // namespace pawl::sim
