#pragma once
// The nemesis: does to the hosts what the plan's faults say, each fault from its own stream of choices, and
// counts what really happened.

#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "sim/choice/stream.h"
#include "sim/scenario/plan.h"
#include "sim/trace/trace.h"
#include "sim/world/fault_guide.h"
#include "sim/world/links.h"
#include "sim/world/occurrence.h"
#include "sim/world/traps.h"
#include "sim/world/victims.h"

namespace pawl::sim {

/// How a minority stays away while the others must serve again.
enum class Absence : std::uint8_t {
  Down,  ///< not running
  Deaf,  ///< hears nobody, is heard by all
  Mute,  ///< hears all, is heard by nobody
  Cut,   ///< neither
  // It takes part, as well as it can:
  OneWay,  ///< it hears all, and is heard by all but one
  Slow,    ///< its disk takes so long that the others need not wait for it
  Stale,   ///< its calendar is an hour behind
};
inline constexpr int kAbsenceCount = 7;

class Nemesis final : private FaultControls {
 public:
  struct Parts {
    const std::vector<FaultPlan>& faults;
    EventQueue& queue;
    Links& links;
    Victims& hosts;
    ChoiceBook& book;
    Trace& trace;
  };
  explicit Nemesis(const Parts& parts);
  Nemesis(const Nemesis&) = delete;
  Nemesis& operator=(const Nemesis&) = delete;

  /// From now on faults come.
  void begin();
  /// They begin only in bursts of this length, with quiet stretches in between.
  void set_pace(Duration burst, Duration quiet);
  /// Performs an event of kind FaultBegins or FaultEnds.
  void happens(const Event& event);
  /// No more faults; all that stands is healed, every host starts again, and links are perfect. Only the
  /// hosts of `away` stay as `how` says, until come_back().
  void end(const std::vector<HostId>& away, Absence how);
  void come_back();

  /// Whether clients cannot reach the host.
  bool is_hidden(HostId host) const { return hidden_[host.value] != 0; }
  /// How often the plan's fault number `index` really happened.
  std::uint64_t occurrences(std::size_t index) const { return actors_[index].occurrences; }
  /// All that happened, in order; crash loops apart.
  const std::vector<Occurrence>& story() const { return story_; }

 private:
  using Link = std::pair<HostId, HostId>;
  /// One fault of the plan and what of it stands now.
  struct Actor {
    const FaultPlan* plan = nullptr;
    Stream* choices = nullptr;
    std::uint64_t occurrences = 0;
    bool stands = false;
    HostId host;
    /// Set while it strikes the host that has sprung its trap.
    Traps::Catch trapped;
    /// A rule waits for its signal, and then keeps it until the fault is due.
    bool is_armed = false;
    Traps::Catch signalled;
    /// The tag of the event that is to end it, and how many such tags it has had.
    std::uint64_t awaited_end = 0;
    std::uint64_t end_count = 0;
    /// Of one that leaves: the life that ends with it, and whether it led.
    std::uint64_t life = 0;
    bool did_lead = false;
    std::vector<Link> links;
    std::vector<Link> slow_links;
    Links::Hold hold;
    std::uint32_t crashes_left = 0;
    /// There is a copy of the host's folder, to be put back.
    bool has_copy = false;
    /// What a full disk has left; without a host it is every disk.
    std::uint64_t room_bytes = UINT64_MAX;
    /// Its place in the story.
    std::size_t occurrence = 0;
  };

  bool trigger(std::uint32_t rule, HostId host, std::string clause) override;
  void end_early(std::uint32_t fault, Range delay_ms) override;
  void end_all() override;

  void strike(std::uint32_t index);
  void strike_by_rule(std::uint32_t index);
  void plan_end(std::uint32_t index, Duration after);
  void heal(Actor& actor);
  void heal_all();
  void revive(HostId host);
  void end_leaving(const Actor& actor);
  void end_failed_disk(const Actor& actor);
  std::int64_t slowness(HostId host) const;
  void tell_room();
  void plan_next(std::uint32_t index, Duration after);

  bool cut_halves(Actor& actor);
  bool cut_one_way(Actor& actor);
  bool cut_link(Actor& actor);
  bool slow_link(Actor& actor, Duration lasts);
  bool strike_part(Actor& actor);
  bool isolate_leader(Actor& actor);
  bool crash(Actor& actor, HostId host, Duration down);
  bool crash_loop(std::uint32_t index);
  bool crash_all(Actor& actor, Duration down);
  bool disturb_disk(Actor& actor);
  bool fill_disk(Actor& actor);
  bool change_folder(Actor& actor, Duration down);
  bool fail_disk(Actor& actor);
  bool reset_connections(Actor& actor);
  bool jump(Actor& actor);
  bool hold_messages(Actor& actor, Duration lasts);
  void explain(std::uint32_t index);
  bool strike_host(Actor& actor, Duration lasts);
  void cut(Actor& actor, HostId from, HostId to, Cut why);
  void begin_absence(HostId host, Absence how);
  void end_absence(HostId host);
  void cut_off(HostId host, Absence how);
  void cut_away(HostId from, HostId to);
  HostId any_host(Actor& actor);
  /// Returns kNoHost if the fault has no other host to choose from.
  HostId other_end(Actor& actor);
  HostId leader_for(const Actor& actor) const;
  bool waits_for_burst(std::uint32_t index);

  Parts parts_;
  std::vector<Actor> actors_;
  Traps traps_;
  std::vector<Occurrence> story_;
  std::array<std::uint32_t, kHostsMax + 1> hidden_{};
  bool is_over_ = false;
  std::vector<HostId> away_;
  Absence how_away_ = Absence::Down;
  std::vector<Link> away_links_;
  SimTime began_;
  Duration burst_;
  Duration quiet_;
};

}  // namespace pawl::sim
