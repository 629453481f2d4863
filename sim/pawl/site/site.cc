#include "sim/pawl/site/site.h"

#include <algorithm>
#include <array>

#include "core/base/marks.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

/// Of four groups each has one.
constexpr std::array<const char*, 4> kNames{"a", "b", "c", "d"};

/// A call is repeated under its key, at any machine, until one answers it: so none may leave a gap.
void take_number(PlainSession<Site>& me, const char* name) {
  const machine::Request request{.key = fmt::format("call-{}", me.history().calls().size()),
                                 .operation = machine::SequenceReserve{name, 1, machine::OnMissing::Create}};
  const std::size_t call = me.begins(request);
  for (std::uint64_t host = me.choices().choose("client.host", me.run().hosts);; ++host) {
    const auto reply = me.call(HostId{1 + host % me.run().hosts}, request, milliseconds(300));
    if (reply && *reply) return me.ends(call, *reply);
    me.sleep(milliseconds(20));
  }
}

void count(PlainSession<Site>& me) {
  for (; me.goes_on(); me.think()) take_number(me, kNames[me.choices().choose("client.name", kNames.size())]);
}

using Call = Site::History::Call;

std::int64_t number_of(const Call* call) { return std::get<machine::Reserved>(**call->reply).first; }

/// `calls` are the answered ones of one sequence, and `open` more may have had a number.
std::string judge_numbers(std::vector<const Call*> calls, std::int64_t open) {
  std::ranges::sort(calls, {}, [](const Call* it) { return std::pair(number_of(it), it->request.key); });
  std::int64_t last = 0;
  SimTime began;
  for (const Call* call : calls) {
    const std::int64_t number = number_of(call);
    if (number == last) return fmt::format("{} was issued twice", number);
    open -= number - last - 1;
    if (open < 0) return fmt::format("{} was skipped", number - 1);
    if (call->ended < began) return fmt::format("{} was issued before a lower number was requested", number);
    began = std::max(began, call->began);
    last = number;
  }
  return {};
}

/// Whether it is where it belongs, and holds what its member has promised.
bool is_at_home(const SiteFolder& folder, HostId host) { return !folder.known || folder.place == host; }

}  // namespace

std::span<const PlainKnob> Site::knobs() {
  // `careless` picks the one machine whose founder may be told of other members or groups.
  static constexpr std::array<PlainKnob, 6> kKnobs{{{"groups", 1},
                                                    {"compaction_keep", 16},
                                                    {"mistakes_percent", 0},
                                                    {"careless", 0},
                                                    {"old_version_percent", 0},
                                                    {"strangers_percent", 0}}};
  return kKnobs;
}

std::span<const OracleRule> Site::rules() { return rules_of_pawl(); }

SiteFolder Site::first_folder(const Plan& plan) {
  SiteFolder folder = empty_folder(plan, kNoHost, 0);
  folder.is_first = true;
  return folder;
}

SiteFolder Site::empty_folder(const Plan& plan, HostId, std::uint64_t) {
  const auto groups = static_cast<std::size_t>(plan.knob("groups"));
  return {.groups = Folder(std::vector(groups, DiskImage(Beginning{})))};
}

bool Site::bears_a_loss(std::span<const SiteFolder* const> folders) {
  for (HostId host{1}; host.value < folders.size(); host = host.next())
    if (const SiteFolder& folder = *folders[host.value - 1]; !folder.is_first || !is_at_home(folder, host))
      return false;
  return true;
}

bool Site::bears_a_loss(const Machine& leader, std::span<const SiteFolder* const> folders) {
  for (HostId host{1}; host.value < folders.size(); host = host.next()) {
    const SiteFolder& folder = *folders[host.value - 1];
    if (!folder.known || !is_at_home(folder, host)) return false;
    const NodeId member = leader.membership()->member_of(folder.known->self);
    for (GroupId group; group.value < leader.node()->group_count(); group = group.next())
      if (!holds_its_seat(member, folder.groups.of(group), leader.node()->group(group).raft())) return false;
  }
  return true;
}

Standing Site::standing(const Machine& machine) {
  if (machine.node() == nullptr) return {};
  const raft::Raft& raft = machine.node()->group(kFirstGroup).raft();
  return {raft.is_leader(), raft.term().value};
}

std::optional<Digest> Site::settled(const Machine& machine) {
  if (machine.is_spare()) return Digest{};
  if (machine.node() == nullptr) return std::nullopt;
  for (GroupId group; group.value < machine.node()->group_count(); group = group.next()) {
    const raft::Raft& raft = machine.node()->group(group).raft();
    const NodeId self = raft.options().self;
    if (raft.members().level < machine.membership()->known().level) return std::nullopt;
    if (raft.members().is_joint() || !(raft.members().is_voter(self) || raft.members().is_bystander(self)))
      return std::nullopt;
  }
  const node::Status status = machine.node()->group(kFirstGroup).status();
  return Hasher{}.add(status.applied.value).add(status.digest.high).add(status.digest.low).finish();
}

Digest Site::fingerprint(const Machine& machine) {
  Hasher hasher;
  if (const identity::Membership* membership = machine.membership())
    hasher.add(membership->known().record.version);
  if (const node::Node* node = machine.node()) {
    const raft::Status status = node->group(kFirstGroup).raft().status();
    hasher.add(status.term.value).add(status.last.value).add(status.commit.value);
  }
  return hasher.finish();
}

std::span<const PlainScript<Site>> Site::scripts() {
  static constexpr std::array<PlainScript<Site>, 1> kScripts{{{"count", count}}};
  return kScripts;
}

void Site::probe(Session& me) {
  for (const char* name : kNames) take_number(me, name);
}

void Site::read_all(Session& me) { probe(me); }

std::string Site::judge(const History& history, const Oracles&, const Plan&, Findings& findings,
                        std::vector<Figure>& figures) {
  std::uint64_t acknowledged = 0;
  for (const char* name : kNames) {
    std::vector<const Call*> answered;
    std::int64_t open = 0;
    for (const Call& call : history.calls()) {
      if (machine::sequence_name(call.request.operation) != name) continue;
      if (call.reply) answered.push_back(&call);
      open += call.reply ? 0 : 1;
    }
    acknowledged += answered.size();
    if (const std::string wrong = judge_numbers(std::move(answered), open); !wrong.empty())
      findings.violated(oracle::kHistory, fmt::format("sequence {}: {}", name, wrong));
  }
  figures.push_back({"acknowledged", acknowledged});
  return {};
}

void SiteOracles::booted(HostId host, std::uint64_t, const Machine& machine, const SiteFolder& folder) {
  const bool is_own = !folder.known || (folder.known->self.node.value == host.value && !folder.is_superseded);
  is_sound_[host] = is_own && !machine.is_spare() && machine.start().mistake.empty();
  PAWL_SOMETIMES("site.folder-that-was-replaced-is-put-back", folder.is_superseded && !machine.is_spare());
  PAWL_SOMETIMES("site.folder-is-lost-before-the-cluster-begins",
                 founders_.empty() && !folder.is_first && !machine.is_spare());
}

void SiteOracles::stepped(const StepSeen<Site>& step) {
  const Machine& machine = step.node;
  if (const auto refusal = machine.refusal(); refusal && is_sound_[step.host])
    findings().violated(oracle::kMemberStays,
                        fmt::format("node {} exits: {}", step.host.value, name_of(*refusal)));
  is_ordered_ = is_ordered_ || machine.was_ordered();
  if (machine.node() == nullptr) return;
  if (!is_ordered_) findings().violated(oracle::kOneCluster, "a cluster began without the operator's order");
  const bool has_entries = machine.node()->group(kFirstGroup).raft().status().last > LogIndex{};
  if (has_entries && machine.membership()->known().first_admin.empty())
    findings().violated(
        oracle::kOneCluster,
        fmt::format("machine {} has entries, but knows no first administrator", step.host.value));
  if (const std::string wrong = levels_.check(machine); !wrong.empty())
    findings().violated(oracle::kSafeUpgrade, wrong);
  const std::vector<birth::Incarnation>& founders = machine.membership()->known().record.members;
  if (founders_.empty()) founders_ = founders;
  if (founders != founders_)
    findings().violated(oracle::kOneCluster,
                        fmt::format("a second cluster was bootstrapped on machine {}", step.host.value));
  for (GroupId group; group.value < machine.node()->group_count(); group = group.next()) {
    const raft::Raft& raft = machine.node()->group(group).raft();
    if (!raft.is_leader()) continue;
    const std::pair process(step.host, step.life);
    const auto& [first, life] = leaders_.try_emplace({group, raft.term()}, process).first->second;
    if (std::pair(first, life) != process)
      findings().violated(
          oracle::kOneLeader,
          fmt::format("term {} of group {} had a leader on machine {} and now has one on machine {}",
                      raft.term().value, group.value, first.value, step.host.value));
  }
}

}  // namespace pawl::sim
