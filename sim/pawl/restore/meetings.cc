// Each statement draws at most once, because compilers evaluate operands in different orders.

#include "sim/pawl/restore/meetings.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "sim/pawl/restore/neighbourhood.h"

namespace pawl::sim {
namespace {

/// Longer than any node listens.
constexpr Duration kMeetingSettles = seconds(13);
/// Long enough for every node to hear every other.
constexpr Duration kMeetingIsHeard = seconds(5);

std::string finds_nothing() { return {}; }

/// A cluster that has begun. Node n runs on machine n.
struct MeetingCluster {
  /// Tells its data directories from those of other clusters.
  std::uint64_t number = 0;
  std::uint64_t nodes = 0;
  std::uint64_t founders = 0;
  std::uint64_t spelling = 0;
  /// 0 if all nodes vote.
  std::uint64_t only_voter = 0;
  std::string source{};
  /// Where it runs.
  std::set<std::uint64_t> machines{};
  /// At a second site, node n runs on machine n + offset.
  std::uint64_t offset = 0;
  /// Only the first of `machines` starts with it, as after a restore.
  identity::Succession succession{};

  birth::Record record() const {
    birth::Record record;
    record.stage = birth::Stage::Open;
    for (NodeId node{1}; node.value <= founders; node = node.next()) record.members.push_back({node, number});
    return record;
  }
  std::string name() const { return identity::cluster_name(record()); }
  bool votes(std::uint64_t node) const { return only_voter == 0 || node == only_voter; }

  AddressBook addresses(std::uint64_t count) const {
    AddressBook book;
    for (std::uint64_t node = 1; node <= count; ++node)
      book[{node}] = Neighbourhood::address_of(node + offset, spelling);
    return book;
  }

  raft::Configuration members() const {
    raft::Configuration members;
    for (NodeId node{1}; node.value <= nodes; node = node.next())
      (votes(node.value) ? members.voters : members.learners)
          .push_back(node.value <= founders ? node : later_member(node, number));
    std::ranges::sort(members.voters);
    return members;
  }

  void start_in(Neighbourhood& neighbourhood) const {
    for (const std::uint64_t machine : machines) {
      const std::uint64_t node = machine - offset;
      identity::KnownCluster known;
      known.self = {NodeId{node}, number};
      known.record = record();
      if (node > founders) known.record.stage = birth::Stage::Guest;
      known.named_at = LogIndex{1};
      known.addresses = addresses(nodes);
      known.source = source;
      if (machine == *machines.begin()) known.succession = succession;
      neighbourhood.start(machine, {.known = std::move(known), .members = members()});
    }
  }
  void stop_in(Neighbourhood& neighbourhood) const {
    for (const std::uint64_t node : machines) neighbourhood.stop(node);
  }

  /// The operator stops, restarts, pauses or isolates each node.
  void disturb_in(Neighbourhood& neighbourhood, Choices& choices) const {
    using State = Neighbourhood::State;
    const std::uint64_t usual = choices.choose("restore.disturbance", 4);
    for (const std::uint64_t node : machines) {
      const std::uint64_t kind = choices.chance("restore.other_disturbance", 200'000)
                                     ? choices.choose("restore.disturbance", 4)
                                     : usual;
      if (kind == 0) neighbourhood.stop(node);
      if (kind == 1) neighbourhood.restart(node);
      if (kind > 1) neighbourhood.set_state(node, kind == 2 ? State::Paused : State::Isolated);
    }
  }

  bool has_majority(const auto& counts) const {
    const auto count =
        std::ranges::count_if(machines, [&](std::uint64_t it) { return votes(it - offset) && counts(it); });
    return std::cmp_greater(2 * count, only_voter == 0 ? nodes : 1);
  }
  bool could_serve() const {
    return has_majority([](std::uint64_t) { return true; });
  }
  bool serves_in(const Neighbourhood& neighbourhood) const {
    return has_majority([&](std::uint64_t machine) {
      const identity::Acquaintances* it = neighbourhood.at(machine);
      return it != nullptr && !it->yields() && !it->delays_serving();
    });
  }
};

/// The cluster that runs already, and the one that is restored on its first machine.
std::pair<MeetingCluster, MeetingCluster> draw_meeting(Choices& choices) {
  const std::uint64_t nodes = 3 + 2 * choices.choose("restore.meeting_nodes", 2);
  MeetingCluster earlier{
      .number = 10 + choices.choose("restore.meeting_name", 8), .nodes = nodes, .founders = nodes};
  MeetingCluster restored{.number = 1, .nodes = nodes, .founders = nodes, .machines = {1}};
  const std::string lost = MeetingCluster{.number = 2, .founders = nodes}.name();
  earlier.spelling = choices.choose("restore.spelling", Neighbourhood::kSpellings);
  restored.spelling = choices.choose("restore.spelling", Neighbourhood::kSpellings);
  restored.source = choices.chance("restore.beside_its_source", 400'000) ? earlier.name() : lost;
  if (choices.chance("restore.beside_a_restored_cluster", 700'000)) earlier.source = lost;
  if (choices.chance("restore.earlier_votes_alone", 300'000)) earlier.only_voter = 2;
  if (!choices.chance("restore.has_all_voters", 200'000)) restored.only_voter = 1;
  for (std::uint64_t machine = 2; machine <= nodes; ++machine) {
    if (!choices.chance("restore.machine_is_free", 250'000))
      earlier.machines.insert(machine);
    else if (restored.only_voter == 0)
      restored.machines.insert(machine);
  }
  return {earlier, restored};
}

void restart_some(const std::set<std::uint64_t>& machines, Neighbourhood& neighbourhood, Choices& choices) {
  for (const std::uint64_t machine : machines)
    if (choices.chance("restore.restarts_the_doubter", 500'000)) neighbourhood.restart(machine);
}

/// The initial members of a cluster, with empty data directories.
class EmptyFounders {
 public:
  EmptyFounders(const MeetingCluster& old, identity::Bootstrap bootstrap, Neighbourhood& neighbourhood,
                Choices& choices)
      : neighbourhood_(neighbourhood), choices_(choices) {
    for (NodeId node{1}; node.value <= old.founders; node = node.next()) {
      const auto known =
          identity::first_start({.id = node, .members = old.addresses(old.founders)}, 100 + node.value);
      neighbourhood.start(node.value, {.known = known.value(), .bootstrap = bootstrap});
      machines_.insert(node.value);
    }
  }

  void restart_some() { sim::restart_some(machines_, neighbourhood_, choices_); }
  bool initialize(bool is_forced) {
    return neighbourhood_.initialize(1 + choices_.choose("restore.init_at", machines_.size()), is_forced,
                                     kAdmin);
  }
  /// Returns `fault` if any of them begins a cluster within `time`.
  std::string stay_empty(Duration time, const char* fault) {
    return neighbourhood_.run(time, [&] { return count(has_begun) == 0 ? "" : fault; });
  }
  bool all_serve() const { return count(has_begun) == machines_.size(); }

  /// The operator orders a cluster, and must get it.
  std::string found(bool is_forced) {
    neighbourhood_.run(kMeetingIsHeard, finds_nothing);
    if (!initialize(is_forced)) return "a node refuses the operator's order to found a cluster";
    neighbourhood_.run(kMeetingSettles, finds_nothing);
    if (!all_serve()) return "a new cluster does not start although nothing holds it back";
    const auto knows_admin = [](const identity::Membership& it) { return it.known().first_admin == kAdmin; };
    return count(knows_admin) == machines_.size() ? "" : "a founder does not know the first administrator";
  }

 private:
  static constexpr const char* kAdmin = "admin";
  static bool has_begun(const identity::Membership& it) { return it.has_begun(); }

  std::size_t count(bool (*counts)(const identity::Membership&)) const {
    return static_cast<std::size_t>(std::ranges::count_if(machines_, [&](std::uint64_t machine) {
      const identity::Acquaintances* it = neighbourhood_.at(machine);
      return it != nullptr && counts(it->membership());
    }));
  }

  Neighbourhood& neighbourhood_;
  Choices& choices_;
  std::set<std::uint64_t> machines_;
};

/// No member of the old cluster is left to call.
std::string check_total_loss(const MeetingCluster& old, Choices& choices) {
  Neighbourhood neighbourhood(choices);
  EmptyFounders founders(old, identity::Bootstrap::AfterInit, neighbourhood, choices);
  std::string fault =
      founders.stay_empty(kMeetingSettles, "an empty cluster starts without an operator's order");
  return fault.empty() ? founders.found(false) : fault;
}

/// `left` has yielded to `serving`.
std::string check_yielding_lasts(const MeetingCluster& left, const MeetingCluster& serving,
                                 Neighbourhood& neighbourhood, Choices& choices) {
  const auto stays_out = [&](Duration time, const char* fault) {
    return neighbourhood.run(time, [&] { return left.serves_in(neighbourhood) ? fault : ""; });
  };
  const auto initialize = [&](bool is_forced) {
    for (const std::uint64_t machine : left.machines) neighbourhood.initialize(machine, is_forced, "");
  };
  initialize(true);
  std::string fault = stays_out(seconds(1), "an order ends the yielding while the other cluster serves");
  if (!fault.empty()) return fault;
  serving.disturb_in(neighbourhood, choices);
  restart_some(left.machines, neighbourhood, choices);
  initialize(false);
  fault = stays_out(kMeetingSettles, "a cluster that has yielded serves again once the other is silent");
  if (!fault.empty()) return fault;
  serving.stop_in(neighbourhood);
  initialize(true);
  neighbourhood.run(kMeetingIsHeard, finds_nothing);
  return left.serves_in(neighbourhood) == left.could_serve() ? ""
                                                             : "a forced order does not end the yielding";
}

/// Two sites of three machines each, of which the second has a cluster that was restored from the first.
class TwoSites {
 public:
  TwoSites(Choices& choices, identity::Succession::Stage stage) : choices_(choices), neighbourhood_(choices) {
    old_.spelling = choices.choose("restore.spelling", Neighbourhood::kSpellings);
    old_.start_in(neighbourhood_);
    settle();
    // The clock of the restore may be anywhere.
    const WallTime now = WallTime{} + seconds(choices.chance("restore.clock_is_at_zero", 300'000) ? 0 : 1000);
    restored_ = restored_from(old_, 2, now, stage);
  }

  std::string check_drill() {
    restored_.start_in(neighbourhood_);
    settle();
    if (take_over(restored_, true)) return "a drill takes over";
    settle();
    if (!old_.serves_in(neighbourhood_)) return "a drill stops its source";
    return refuses_clients_of(old_, restored_) ? "a cluster refuses the clients of a drill" : "";
  }

  std::string check_failover() {
    restored_.start_in(neighbourhood_);
    settle();
    if (take_over(restored_, false)) return "a takeover needs no force although the old cluster serves";
    if (!old_.serves_in(neighbourhood_)) return "a refused takeover stops the old cluster";
    if (!refuses_clients_of(old_, restored_)) return "a replaced cluster serves a client of its successor";
    if (refuses_clients_of(restored_, old_)) return "a restored cluster refuses a client of its source";
    const bool loses_power = choices_.chance("restore.site_loses_power", 700'000);
    if (loses_power) set_state(old_, Neighbourhood::State::Isolated);
    if (!take_over(restored_, !loses_power)) return "a takeover is refused without a reason";
    settle();
    if (loses_power && !awaits_takeover(restored_)) return "an old node counts as told although it is silent";
    restart_some(restored_.machines, neighbourhood_, choices_);
    // Any one member of the successor is enough.
    if (choices_.chance("restore.successor_loses_a_node", 300'000))
      neighbourhood_.set_state(*restored_.machines.begin(), Neighbourhood::State::Isolated);
    for (const std::uint64_t machine : old_.machines) neighbourhood_.restart(machine);
    settle();
    if (serves_anywhere(old_)) return "a node of a replaced cluster serves after it has returned";
    set_state(restored_, Neighbourhood::State::Running);
    settle();
    if (awaits_takeover(restored_)) return "the successor does not learn that the old nodes have yielded";
    if (!restored_.serves_in(neighbourhood_)) return "a takeover stops the successor";
    return choices_.chance("restore.fails_back", 500'000)
               ? check_failback()
               : check_yielding_lasts(old_, restored_, neighbourhood_, choices_);
  }

 private:
  /// The result is at the other site.
  MeetingCluster restored_from(const MeetingCluster& source, std::uint64_t number, WallTime now,
                               identity::Succession::Stage stage) const {
    const std::uint64_t offset = source.offset == 0 ? 3 : 0;
    const identity::KnownCluster& known = neighbourhood_.at(*source.machines.rbegin())->membership().known();
    return {.number = number,
            .nodes = 3,
            .founders = 3,
            .spelling = source.spelling,
            .source = source.name(),
            .machines = {offset + 1, offset + 2, offset + 3},
            .offset = offset,
            .succession = identity::succeed(identity::ancestry_of(known), now, stage)};
  }

  /// The clock of this restore is behind that of the first.
  std::string check_failback() {
    const MeetingCluster back =
        restored_from(restored_, 3, WallTime{}, identity::Succession::Stage::Restored);
    back.start_in(neighbourhood_);
    settle();
    if (!back.serves_in(neighbourhood_)) return "a takeover stops a later restore at the old addresses";
    if (!refuses_clients_of(restored_, back)) return "a replaced cluster serves a client of its successor";
    if (!take_over(back, true)) return "a takeover is refused without a reason";
    settle();
    return serves_anywhere(restored_) ? "a restored cluster does not yield to its own successor" : "";
  }

  /// As `pawl takeover` does, the operator repeats the order while the node asks the old ones.
  bool take_over(const MeetingCluster& cluster, bool is_forced) {
    const std::uint64_t machine = *cluster.machines.begin() + choices_.choose("restore.takeover_at", 3);
    while (true) {
      const auto taken = neighbourhood_.take_over(machine, {.is_forced = is_forced});
      if (taken || taken.error().why != identity::TakeoverRefusal::Why::Asking) return taken.has_value();
      neighbourhood_.run(milliseconds(500), finds_nothing);
    }
  }

  /// Whether every node of `asked` refuses a client that any node of `seen` has served.
  bool refuses_clients_of(const MeetingCluster& asked, const MeetingCluster& seen) {
    const std::uint64_t machine = *seen.machines.begin() + choices_.choose("restore.client_at", 3);
    const std::string mark = neighbourhood_.at(machine)->mark();
    return std::ranges::all_of(asked.machines, [&](std::uint64_t it) {
      return identity::is_later_mark(mark, neighbourhood_.at(it)->mark());
    });
  }

  bool serves_anywhere(const MeetingCluster& cluster) const {
    return std::ranges::any_of(cluster.machines,
                               [&](std::uint64_t it) { return !neighbourhood_.at(it)->yields(); });
  }
  bool awaits_takeover(const MeetingCluster& cluster) const {
    return std::ranges::any_of(cluster.machines, [&](std::uint64_t it) {
      return neighbourhood_.at(it)->membership().known().succession.awaits_takeover();
    });
  }
  void set_state(const MeetingCluster& cluster, Neighbourhood::State state) {
    for (const std::uint64_t machine : cluster.machines) neighbourhood_.set_state(machine, state);
  }
  void settle() { neighbourhood_.run(kMeetingIsHeard, finds_nothing); }

  Choices& choices_;
  Neighbourhood neighbourhood_;
  MeetingCluster old_{.number = 1, .nodes = 3, .founders = 3, .machines = {1, 2, 3}};
  MeetingCluster restored_;
};

}  // namespace

std::string check_second_site(Choices& choices) {
  using Stage = identity::Succession::Stage;
  if (choices.chance("restore.is_a_drill", 150'000)) return TwoSites(choices, Stage::Drill).check_drill();
  return TwoSites(choices, Stage::Restored).check_failover();
}

std::string check_wiped_founders(Choices& choices) {
  const std::uint64_t count = 1 + choices.choose("restore.founders", 3);
  MeetingCluster old{.number = 1, .nodes = count + 1, .founders = count};
  old.nodes += choices.choose("restore.later_members", 3);
  old.spelling = choices.choose("restore.spelling", Neighbourhood::kSpellings);
  if (choices.chance("restore.loses_all_disks", 300'000)) return check_total_loss(old, choices);
  for (std::uint64_t node = count + 1; node <= old.nodes; ++node) old.machines.insert(node);
  Neighbourhood neighbourhood(choices);
  old.start_in(neighbourhood);
  neighbourhood.run(milliseconds(static_cast<std::int64_t>(choices.choose("restore.wiped_after", 2000))),
                    finds_nothing);

  const bool needs_init = choices.chance("restore.needs_init", 500'000);
  EmptyFounders founders(old,
                         needs_init ? identity::Bootstrap::AfterInit : identity::Bootstrap::AfterListening,
                         neighbourhood, choices);
  constexpr const char* kWhileCalled = "an empty cluster starts while members of the old one call";
  // The order may come before the first call.
  const auto delay = milliseconds(static_cast<std::int64_t>(choices.choose("restore.init_after", 2000)));
  std::string fault = founders.stay_empty(delay, kWhileCalled);
  founders.initialize(false);
  if (fault.empty()) fault = founders.stay_empty(kMeetingSettles, kWhileCalled);
  if (!fault.empty()) return fault;

  old.disturb_in(neighbourhood, choices);
  founders.restart_some();
  constexpr const char* kAfterSilence = "an empty cluster starts once members of the old one are silent";
  fault = founders.stay_empty(kMeetingIsHeard, kAfterSilence);
  founders.initialize(false);
  if (fault.empty()) fault = founders.stay_empty(kMeetingSettles, kAfterSilence);
  if (!fault.empty()) return fault;

  // A one-node cluster exits with advice if it is called as a member.
  if (count == 1) old.stop_in(neighbourhood);
  if (fault = founders.found(true); !fault.empty() || count == 1) return fault;
  old.start_in(neighbourhood);
  return neighbourhood.run(kMeetingIsHeard, [&] {
    return founders.all_serve() ? "" : "a caller stops a cluster that already serves";
  });
}

std::string check_growth_of_a_restore(Choices& choices) {
  const std::uint64_t nodes = 3 + choices.choose("restore.growing_nodes", 5);
  const MeetingCluster restored{.number = 1,
                                .nodes = nodes,
                                .founders = nodes,
                                .only_voter = 1,
                                .source = MeetingCluster{.number = 2, .founders = nodes}.name(),
                                .machines = {1}};
  Neighbourhood neighbourhood(choices);
  restored.start_in(neighbourhood);
  const std::uint64_t running = 2 + choices.choose("restore.empty_nodes", nodes - 1);
  for (NodeId node{2}; node.value <= running; node = node.next()) {
    const auto known =
        identity::first_start({.id = node, .members = restored.addresses(nodes)}, 100 + node.value);
    neighbourhood.start(node.value, {.known = known.value()});
  }
  neighbourhood.run(kMeetingIsHeard, finds_nothing);
  const std::size_t admitted = neighbourhood.at(1)->newcomers().size();
  if (2 * (nodes - running) > nodes)
    return admitted == 0 ? "" : "a restored node takes a second voter while the old cluster could return";
  return admitted == running - 1 ? "" : "a restored node does not admit the empty members";
}

std::string check_restore_beside_a_cluster(Choices& choices) {
  const auto meeting = draw_meeting(choices);
  const MeetingCluster& earlier = meeting.first;
  const MeetingCluster& restored = meeting.second;
  const bool is_restored_later = choices.chance("restore.comes_second", 600'000);
  const bool must_be_kept = earlier.could_serve() && (earlier.source.empty() || earlier.only_voter == 0);
  const bool has_its_voters = restored.could_serve() && restored.only_voter == 0;
  PAWL_SOMETIMES("restore.stray-meets-a-restored-cluster", must_be_kept && !earlier.source.empty());
  Neighbourhood neighbourhood(choices);
  (is_restored_later ? earlier : restored).start_in(neighbourhood);
  neighbourhood.run(kMeetingIsHeard, finds_nothing);
  (is_restored_later ? restored : earlier).start_in(neighbourhood);
  std::string fault = neighbourhood.run(kMeetingIsHeard, [&] {
    if (must_be_kept && !earlier.serves_in(neighbourhood)) return "a stray restore stops a healthy cluster";
    if (has_its_voters && !restored.serves_in(neighbourhood))
      return "a caller stops a restored cluster that has its voters";
    if (must_be_kept && !has_its_voters && is_restored_later && restored.serves_in(neighbourhood))
      return "a restored node serves before it has heard the cluster at its members' addresses";
    return "";
  });
  PAWL_SOMETIMES("restore.stray-node-calls-a-restored-cluster", must_be_kept && has_its_voters);
  if (!fault.empty() || (must_be_kept && has_its_voters)) return fault;
  const bool earlier_serves = earlier.serves_in(neighbourhood);
  const bool restored_serves = restored.serves_in(neighbourhood);
  if (earlier_serves && restored_serves) return "two clusters serve at each other's addresses";
  if (!earlier_serves && !restored_serves)
    return earlier.could_serve() || restored.could_serve() ? "both clusters yield" : "";
  return earlier_serves ? check_yielding_lasts(restored, earlier, neighbourhood, choices)
                        : check_yielding_lasts(earlier, restored, neighbourhood, choices);
}

}  // namespace pawl::sim
