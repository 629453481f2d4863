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
      book[{node}] = Neighbourhood::address_of(node, spelling);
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
    for (const std::uint64_t node : machines) {
      identity::KnownCluster known;
      known.self = {NodeId{node}, number};
      known.record = record();
      if (node > founders) known.record.stage = birth::Stage::Guest;
      known.named_at = LogIndex{1};
      known.addresses = addresses(nodes);
      known.source = source;
      neighbourhood.start(node, identity::Membership(std::move(known), identity::Bootstrap::Held), members());
    }
  }
  void stop_in(Neighbourhood& neighbourhood) const {
    for (const std::uint64_t node : machines) neighbourhood.stop(node);
  }

  bool has_majority(const auto& counts) const {
    const auto count =
        std::ranges::count_if(machines, [&](std::uint64_t it) { return votes(it) && counts(it); });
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
  if (!earlier.source.empty() && choices.chance("restore.earlier_votes_alone", 300'000))
    earlier.only_voter = 2;
  if (!choices.chance("restore.has_all_voters", 200'000)) restored.only_voter = 1;
  for (std::uint64_t machine = 2; machine <= nodes; ++machine) {
    if (!choices.chance("restore.machine_is_free", 250'000))
      earlier.machines.insert(machine);
    else if (restored.only_voter == 0)
      restored.machines.insert(machine);
  }
  return {earlier, restored};
}

}  // namespace

std::string check_wiped_founders(Choices& choices) {
  const std::uint64_t founders = 1 + choices.choose("restore.founders", 3);
  MeetingCluster old{.number = 1, .nodes = founders + 1, .founders = founders};
  old.nodes += choices.choose("restore.later_members", 3);
  old.spelling = choices.choose("restore.spelling", Neighbourhood::kSpellings);
  for (std::uint64_t node = founders + 1; node <= old.nodes; ++node) old.machines.insert(node);
  Neighbourhood neighbourhood(choices);
  old.start_in(neighbourhood);
  std::uint64_t directories = 100;
  const auto start_founders = [&](identity::Bootstrap bootstrap) {
    for (NodeId node{1}; node.value <= founders; node = node.next()) {
      const auto known =
          identity::first_start({.id = node, .members = old.addresses(founders)}, ++directories);
      neighbourhood.start(node.value, identity::Membership(known.value(), bootstrap), std::nullopt);
    }
  };
  const auto count_serving = [&] {
    std::uint64_t count = 0;
    for (std::uint64_t node = 1; node <= founders; ++node)
      if (const auto* it = neighbourhood.at(node); it != nullptr && it->membership().has_begun()) ++count;
    return count;
  };

  neighbourhood.run(milliseconds(static_cast<std::int64_t>(choices.choose("restore.wiped_after", 2000))),
                    finds_nothing);
  start_founders(identity::Bootstrap::Held);
  std::string fault = neighbourhood.run(kMeetingSettles, [&] {
    return count_serving() == 0 ? "" : "an empty cluster starts while members of the old one call";
  });
  if (!fault.empty()) return fault;
  // A single node has exited with advice, and exits again if it is called.
  const bool is_forced = founders > 1 && choices.chance("restore.forces_bootstrap", 500'000);
  if (!is_forced) old.stop_in(neighbourhood);
  if (is_forced || founders == 1)
    start_founders(is_forced ? identity::Bootstrap::Allowed : identity::Bootstrap::Held);
  neighbourhood.run(kMeetingSettles, finds_nothing);
  if (count_serving() != founders) return "a new cluster does not start although nothing holds it back";
  if (founders == 1) return {};
  old.start_in(neighbourhood);
  return neighbourhood.run(kMeetingIsHeard, [&] {
    return count_serving() == founders ? "" : "a caller stops a cluster that already serves";
  });
}

std::string check_restore_beside_a_cluster(Choices& choices) {
  const auto meeting = draw_meeting(choices);
  const MeetingCluster& earlier = meeting.first;
  const MeetingCluster& restored = meeting.second;
  const bool is_restored_later = choices.chance("restore.comes_second", 600'000);
  const bool must_be_kept = earlier.could_serve() &&
                            (earlier.source.empty() || (earlier.only_voter == 0 && restored.only_voter != 0));
  PAWL_SOMETIMES("restore.stray-meets-a-restored-cluster", must_be_kept && !earlier.source.empty());
  Neighbourhood neighbourhood(choices);
  (is_restored_later ? earlier : restored).start_in(neighbourhood);
  neighbourhood.run(kMeetingIsHeard, finds_nothing);
  (is_restored_later ? restored : earlier).start_in(neighbourhood);
  std::string fault = neighbourhood.run(kMeetingIsHeard, [&] {
    if (must_be_kept && !earlier.serves_in(neighbourhood)) return "a stray restore stops a healthy cluster";
    if (must_be_kept && is_restored_later && restored.serves_in(neighbourhood))
      return "a restored node serves before it has heard the cluster at its members' addresses";
    return "";
  });
  if (!fault.empty()) return fault;
  const bool earlier_serves = earlier.serves_in(neighbourhood);
  const bool restored_serves = restored.serves_in(neighbourhood);
  if (earlier_serves && restored_serves) return "two clusters serve at each other's addresses";
  if (!earlier_serves && !restored_serves)
    return earlier.could_serve() || restored.could_serve() ? "both clusters yield" : "";
  (earlier_serves ? earlier : restored).stop_in(neighbourhood);
  neighbourhood.run(seconds(1), finds_nothing);
  const MeetingCluster& left = earlier_serves ? restored : earlier;
  return left.serves_in(neighbourhood) == left.could_serve() ? ""
                                                             : "a cluster yields to one that has stopped";
}

}  // namespace pawl::sim
