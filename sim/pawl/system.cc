#include "sim/pawl/system.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/store/cold_value.h"
#include "core/node/command.h"
#include "core/wire/entry_cache.h"
#include "core/wire/frame.h"
#include "sim/base/strikes.h"
#include "sim/pawl/client/scripts.h"
#include "sim/pawl/client/session.h"
#include "sim/pawl/oracle/cost.h"
#include "sim/pawl/oracle/judgement.h"
#include "sim/pawl/oracle/responses.h"
#include "sim/pawl/oracle/service.h"
#include "sim/pawl/render.h"
#include "sim/pawl/restore/old_cluster.h"
#include "sim/pawl/store/oracle.h"
#include "sim/pawl/tell.h"
#include "sim/pawl/wire/round_trip.h"

namespace pawl::sim {
namespace {

/// Whether the step sends a message of Raft of which `is_it` is true.
template <class IsIt>
bool says(const Effects<Pawl>& effects, const IsIt& is_it) {
  for (const Send<Pawl>& sent : effects.send)
    for (const node::PeerMessage& message : sent.message.parts)
      if (const auto* it = std::get_if<raft::Message>(&message); it != nullptr && is_it(*it)) return true;
  return false;
}

bool votes(const PawlNode&, const Effects<Pawl>& effects) {
  return says(effects, [](const raft::Message& message) {
    const auto* reply = std::get_if<raft::VoteReply>(&message);
    const auto* request = std::get_if<raft::VoteRequest>(&message);
    return (reply != nullptr && reply->granted && reply->round == raft::Round::Vote) ||
           (request != nullptr && request->round == raft::Round::Vote);
  });
}

bool acknowledges(const PawlNode&, const Effects<Pawl>& effects) {
  return says(effects, [](const raft::Message& message) {
    return std::holds_alternative<raft::AppendReply>(message);
  });
}

bool writes_hard_state(const PawlNode&, const Effects<Pawl>& effects) {
  const auto has_it = [](const node::Persist& part) { return part.log.hard.has_value(); };
  return effects.write && std::ranges::any_of(effects.write->content.parts, has_it);
}

bool writes_entries(const PawlNode&, const Effects<Pawl>& effects) {
  const auto has_some = [](const node::Persist& part) { return !part.log.append.empty(); };
  return effects.write && std::ranges::any_of(effects.write->content.parts, has_some);
}

bool is_elected(const PawlNode& node, const Effects<Pawl>&) {
  for (const GroupStep& group : node.groups())
    for (const node::Event& event : group.events) {
      const auto* raft_event = std::get_if<raft::Event>(&event);
      const auto* changed = raft_event == nullptr ? nullptr : std::get_if<raft::RoleChanged>(raft_event);
      if (changed != nullptr && changed->to == raft::Role::Leader) return true;
    }
  return false;
}

/// All that the command says. Not as bytes of the wire: folders are looked at often, and hold much.
void add(const Command& command, Hasher& hasher) {
  hasher.add(command.now.ns).add(command.wall.ns).add(command.logical);
  const machine::Retention& kept = command.retention;
  hasher.add(kept.time.ns).add(kept.timed_max).add(kept.free_form_max).add(kept.answer_bytes_max);
  for (const machine::Request& request : command.requests) {
    hasher.add(std::uint64_t{request.key.has_value()}).add(request.key ? std::string_view(*request.key) : "");
    hasher.add(std::string_view(machine::sequence_name(request.operation)));
    hasher.add(machine::fingerprint(request));
  }
}

// Messages under way are looked at often, too, and are many: which they are, and not all that they say. That
// was in the state of who sent them, or will be in the state of who takes them.

void add(const raft::Message& message, Hasher& hasher) {
  hasher.add(std::uint64_t{message.index()}).add(raft::term_of(message).value);
  if (const auto* request = std::get_if<raft::AppendRequest>(&message))
    hasher.add(request->previous.index.value)
        .add(std::uint64_t{request->entries.size()})
        .add(request->commit.value);
  if (const auto* reply = std::get_if<raft::AppendReply>(&message)) hasher.add(reply->match.value);
}

void add(const node::ForwardedRequest& request, Hasher& hasher) {
  hasher.add(request.id).add(request.life).add(request.term.value);
}

void add(const node::ForwardedOutcome& outcome, Hasher& hasher) {
  hasher.add(outcome.id).add(outcome.life).add(std::uint64_t{outcome.outcome.has_value()});
}

void add(const node::StateDigest& state, Hasher& hasher) {
  hasher.add(state.index.value).add(state.digest.low);
}

void add(const node::ClockReading& clock, Hasher& hasher) { hasher.add(clock.wall.ns); }

void add(const node::HowFar& word, Hasher& hasher) {
  hasher.add(word.life);
  if (word.reached) hasher.add(word.reached->term.value).add(word.reached->last.index.value);
}

void add(const node::Rest& rest, Hasher& hasher) { hasher.add(rest.term.value).add(rest.last.value); }

void add(const node::HoldOn& word, Hasher& hasher) { hasher.add(word.term.value); }

void add(const node::ReadRound& round, Hasher& hasher) {
  for (const node::IndexRequest& it : round.index_requests) hasher.add(it.group.value).add(it.id);
  for (const node::IndexResponse& it : round.index_responses) hasher.add(it.id).add(it.index.value);
  hasher.add(std::uint64_t{round.term_requests.size()}).add(std::uint64_t{round.term_responses.size()});
}

void add(const node::Pulse& pulse, Hasher& hasher) {
  hasher.add(pulse.life)
      .add(std::uint64_t{pulse.can_lead})
      .add(std::uint64_t{pulse.misses_receiver})
      .add(pulse.reach);
}

void add(const node::About& about, Hasher& hasher) { hasher.add(about.group.value); }

bool answers_clients(const PawlNode&, const Effects<Pawl>& effects) { return !effects.answer.empty(); }

/// Whether the aim fits. It was taken only if it also passes over steps that it does not fit.
template <marks::Name kFits, marks::Name kPassesOver, auto kIsIt>
bool aim(const PawlNode& node, const Effects<Pawl>& effects) {
  const bool fits = kIsIt(node, effects);
  PAWL_STRIKES(kFits, fits);
  PAWL_SOMETIMES(kPassesOver, !fits);
  return fits;
}

Digest both(const Digest& one, const Digest& other) {
  return Hasher{}.add(one.high).add(one.low).add(other.high).add(other.low).finish();
}

/// Of all groups; of one alone it is its own.
template <class Item, class Of>
Digest digest_of_all(std::span<const Item> groups, const Of& of) {
  Digest all = of(groups.front());
  for (const Item& group : groups.subspan(1)) all = both(all, of(group));
  return all;
}

Digest what_it_holds(const GroupStep& group) {
  const node::Status& status = group.status;
  return Hasher{}.add(status.applied.value).add(status.digest.high).add(status.digest.low).finish();
}

/// What all nodes know of a group that lives on some of them. That those hold the same is judged at each
/// entry.
Digest where_it_lives(const raft::Configuration& members) {
  Hasher hasher;
  for (const auto* nodes : {&members.voters, &members.learners, &members.bystanders}) {
    for (const NodeId node : *nodes) hasher.add(node.value);
    hasher.add(kNobody.value);
  }
  return hasher.finish();
}

bool is_settled(const raft::Raft& raft, LogIndex applied) {
  const auto has_all = [&](const raft::Progress& it) { return it.match() == applied; };
  return applied == raft.last_index() && std::ranges::all_of(raft.followers(), has_all) &&
         !raft.members().is_joint() && raft.is_hollow() == raft.members().is_bystander(raft.options().self);
}

Digest where_it_stands(const GroupStep& group) {
  const node::Status& status = group.status;
  return status.digest.plus({status.raft.term.value << 8U | static_cast<std::uint64_t>(status.raft.role),
                             mix(status.raft.last.value) + status.raft.commit.value});
}

Digest what_lies_there(const DiskImage& image) {
  // What is older was looked at when it was new.
  constexpr std::size_t kNewEntries = 64;
  Hasher hasher;
  hasher.add(image.hard().term.value).add(image.hard().voted_for.value);
  hasher.add(image.base().term.value).add(image.base().index.value).add(image.applied().value);
  const std::deque<raft::Entry>& log = image.log();
  hasher.add(std::uint64_t{log.size()});
  for (std::size_t place = log.size() - std::min(log.size(), kNewEntries); place < log.size(); ++place) {
    hasher.add(log[place].term.value).add(log[place].index.value);
    if (log[place].command != nullptr) add(*log[place].command, hasher);
  }
  return hasher.finish();
}

}  // namespace

Folder Pawl::first_folder(const Plan& plan) {
  std::vector<DiskImage> groups;
  for (GroupId group; group.value < plan.options.groups; group = group.next())
    groups.emplace_back(plan.beginning.of_group(group, plan.options.groups));
  Folder folder(std::move(groups));
  if (plan.goes_through_bytes) folder.store_versions_as_bytes();
  if (plan.has_logs_of_bytes()) folder.create_journal(plan.idle_groups);
  return folder;
}

Folder Pawl::empty_folder(const Plan& plan, HostId, std::uint64_t life) {
  Folder folder(std::vector(plan.options.groups, DiskImage(Beginning{}, 2 * life)));
  if (plan.goes_through_bytes) folder.store_versions_as_bytes();
  if (plan.has_logs_of_bytes()) folder.create_journal();
  return folder;
}

PawlNode Pawl::boot(const Boot<Pawl>& boot, Choices& choices) {
  node::Options options = boot.plan.options;
  options.raft.self = boot.image.member_of(node_of(boot.host));
  options.is_copy = options.raft.may_be_old = boot.image.is_old();
  if (!boot.plan.zones.empty()) options.zone = boot.plan.zones.at(node_of(boot.host));
  // A node that is still joining forgets nobody (identity::Membership::follow).
  const DiskImage& first = boot.image.of(kFirstGroup);
  if (const auto members = first.members(); members && members->is_member(options.raft.self))
    options.stored_nodes = first.stored_nodes();
  options.life = mix(boot.life << 8U | boot.host.value);
  // Nodes are told differently how much to remember: it is their leader that counts.
  if (machine::Retention& kept = options.retention; (boot.host.value + boot.life) % 3 == 0) {
    kept.timed_max = std::max<std::uint64_t>(kept.timed_max / 2, 1);
    kept.free_form_max -= kept.free_form_max / 4;
    kept.time = kept.time + nanoseconds(kept.time.ns / 2);
    kept.answer_bytes_max *= 2;
    kept.history_bytes *= 2;
  }
  std::vector<node::Boot> boots = boot.image.boot();
  if (options.evicts()) {
    // Replicas cache nothing, a little or everything, and change that when they restart.
    const std::array<std::uint64_t, 4> sizes{0, options.cache_bytes, 0, node::kUnlimitedCache};
    options.cache_bytes = sizes[(boot.host.value + boot.life) % sizes.size()];
  }
  if (options.evicts())
    for (node::Boot& group : boots)
      for (machine::StoreRow& row : group.state.store) row = store::evicted(row);
  std::optional<ByteForms> bytes;
  if (boot.plan.goes_through_bytes)
    bytes.emplace(options.raft.self, boot.plan.cached_bytes_max, boot.plan.frame_bytes_max);
  node::Node node(options, std::move(boots), boot.now, choices);
  // The simulated archiver sends no reports, so a node keeps all that its limits allow.
  for (GroupId group; boot.plan.has_clients(Script::Archives) && group.value < options.groups;
       group = group.next())
    node.keep_entries_after(group, LogIndex{});
  return PawlNode(std::move(node), boot.life, std::move(bytes), boot.plan);
}

bool Pawl::bears_a_loss(const PawlNode& leader, std::span<const Folder* const> folders) {
  for (GroupId group; group.value < leader.node().group_count(); group = group.next()) {
    for (NodeId node{1}; node.value <= folders.size(); node = node.next()) {
      const DiskImage& folder = folders[node.value - 1]->of(group);
      if (folder.is_old() ||
          !holds_its_seat(folder.member_of(node), folder, leader.node().group(group).raft()))
        return false;
    }
  }
  return true;
}

Standing Pawl::standing(const PawlNode& node) {
  const raft::Status& status = node.status().raft;
  return {status.role == raft::Role::Leader, status.term.value};
}

std::optional<Digest> Pawl::settled(const PawlNode& node) {
  // The clients have ended, so a request or transaction that stays is a leak.
  if (node.node().count_waiting() > 0) return std::nullopt;
  for (const GroupStep& group : node.groups()) {
    const node::Status& status = group.status;
    if (status.raft.role == raft::Role::Leader && status.applied != status.raft.last) return std::nullopt;
  }
  if (!node.places_groups()) return digest_of_all(node.groups(), what_it_holds);
  Digest all = what_it_holds(node.groups().front());
  for (GroupId id{1}; id.value < node.groups().size(); id = id.next()) {
    const raft::Raft& raft = node.node().group(id).raft();
    if (!is_settled(raft, node.groups()[id.value].status.applied)) return std::nullopt;
    all = both(all, where_it_lives(raft.members()));
  }
  return all;
}

Digest Pawl::fingerprint(const PawlNode& node) { return digest_of_all(node.groups(), where_it_stands); }

Digest Pawl::fingerprint(const Message& message) {
  Hasher hasher;
  hasher.add(std::uint64_t{message.is_guest});
  for (const node::PeerMessage& part : message.parts) {
    hasher.add(std::uint64_t{part.index()});
    std::visit([&](const auto& it) { add(it, hasher); }, part);
  }
  return hasher.finish();
}

Digest Pawl::fingerprint(const Folder& folder) { return digest_of_all(folder.groups(), what_lies_there); }

std::span<const AimRule<Pawl>> Pawl::aims() {
  // Named as the words of sim/scenario.proto's Aim.
  static constexpr std::array<AimRule<Pawl>, 6> kAims{
      {{"vote", aim<"aim.vote-fits", "aim.vote-passes-over-a-step", votes>},
       {"ack", aim<"aim.ack-fits", "aim.ack-passes-over-a-step", acknowledges>},
       {"hard", aim<"aim.hard-fits", "aim.hard-passes-over-a-step", writes_hard_state>},
       {"append", aim<"aim.append-fits", "aim.append-passes-over-a-step", writes_entries>},
       {"leading", aim<"aim.leading-fits", "aim.leading-passes-over-a-step", is_elected>},
       {"reply", aim<"aim.reply-fits", "aim.reply-passes-over-a-step", answers_clients>}}};
  return kAims;
}

Pawl::Message Pawl::over_the_wire(HostId, HostId, const Message& message) {
  if (message.parts.empty()) return message;
  PAWL_SOMETIMES("wire.message-is-read-from-its-bytes-on-its-way");
  wire::EntryCache cache(kFrameBytesMax);
  Message read = message;
  read.parts = round_trip({message.from, message.parts}, cache).messages;
  return read;
}

std::uint64_t Pawl::bytes_of(const Message& message) {
  std::uint64_t bytes = 0;
  wire::EntryCache cache(kFrameBytesMax);
  for (const std::string& frame : wire::encode_envelopes({ClusterId{1}, message.from}, message.parts, cache))
    bytes += frame.size();
  return bytes;
}

std::function<void(PawlSession&)> Pawl::script(const ClientPlan& plan) {
  return plan.body != nullptr ? plan.body : script_of(plan.script);
}

Pawl::ClientPlan Pawl::prober() {
  ClientPlan plan;
  plan.forward_ppm = 0;
  return plan;
}

void Pawl::probe(PawlSession& me) {
  for (const std::string& name : probe_names(me.run().options.groups)) sim::probe(me, name);
  // The last minority comes back now.
  me.oracles().responses().faults_ended();
}

void Pawl::read_all(PawlSession& me) {
  sim::read_all(me);
  const Responses& responses = me.oracles().responses();
  for (const SimTime deadline = me.now() + responses.limit(); !responses.is_idle();
       me.sleep(milliseconds(10)))
    if (me.now() > deadline) return responses.report_busy();
}

std::string Pawl::judge(const History& history, const Oracles& oracles, const Plan& plan, Findings& findings,
                        std::vector<Figure>& figures) {
  const HistoryCounts counts = sim::judge(history.chronicle(), plan, findings);
  oracles.judge_end();
  const auto sum = [&](const auto& figure_of) {
    std::uint64_t all = 0;
    for (const sim::Oracles& group : oracles.groups()) all += std::invoke(figure_of, group);
    return all;
  };
  const StoreOracle& store = oracles.store();
  const std::uint64_t leaders = sum([](const sim::Oracles& it) { return it.logs().leader_count(); });
  for (const Figure& figure :
       {Figure{"calls", counts.calls}, Figure{"acknowledged", counts.acknowledged},
        Figure{"unknown", counts.unknown}, Figure{"reads", counts.reads}, Figure{"replays", counts.replays},
        Figure{"expired", counts.expired}, Figure{"exhausted", counts.exhausted}, Figure{"leaders", leaders},
        Figure{"compactions", oracles.compactions()}, Figure{"snapshots", oracles.snapshots()},
        Figure{"changes", oracles.changes()}, Figure{"promises", sum(&sim::Oracles::promise_count)},
        Figure{"digests compared", sum(&sim::Oracles::digests_compared)},
        Figure{"answers judged", store.responses_checked()}})
    figures.push_back(figure);
  if (plan.uses_store()) {
    figures.push_back({"cross-group commits", store.order().commits_across_groups()});
    figures.push_back({"watch events", store.events_checked()});
  }
  if (const Cost* cost = oracles.cost()) {
    figures.push_back({"entries per 100 responses", cost->entries()});
    figures.push_back({"messages per 100 responses", cost->messages()});
    figures.push_back({"peer bytes per 100 responses", cost->bytes()});
  }
  if (const OldCluster* old = oracles.old_cluster()) figures.push_back({"restores", old->restores()});
  return counts.undecided;
}

void Pawl::judge_service(const History& history, const Oracles& oracles, const Plan& plan,
                         const std::vector<Occurrence>& faults, SimTime faults_ended, Findings& findings) {
  sim::judge_service({history.chronicle(), faults, oracles.groups().front().elections(), faults_ended, plan},
                     findings);
}

Vocabulary Pawl::vocabulary() { return tell_vocabulary(); }

std::uint64_t Pawl::tell_sent(Trace& trace, SimTime at, HostId from, HostId to, const Message& message) {
  if (trace.has_lines())
    for (const std::string& line : to_lines(message.parts))
      trace.line(at, from, fmt::format("-> n{}: {}", to.value, line));
  if (trace.story() == nullptr) return 0;
  return trace.story()->sent(at, number_of(from), number_of(to), tell_flight(message.parts));
}

void Pawl::tell_step(Trace& trace, SimTime at, HostId host, const PawlNode& node,
                     const Effects<Pawl>& effects) {
  if (Story* story = trace.story(); story != nullptr) {
    const LogPart log = story->wants_log(number_of(host)) ? LogPart::Whole : LogPart::IfChanged;
    story->stepped(at, number_of(host), trace.events(), sim::tell_step(node, effects, log));
  }
  for (GroupId group; group.value < node.groups().size(); group = group.next())
    for (const node::Event& event : node.groups()[group.value].events)
      trace.tell(at, host, [&] { return label_of(group) + to_text(event); });
  if (!effects.write || !trace.has_lines()) return;
  for (const node::Persist& part : effects.write->content.parts)
    trace.line(at, host, label_of(part.group) + "writes " + to_text(part));
}

std::string Pawl::words_of(const Request& request) { return to_text(request.content); }
std::string Pawl::words_of(const Reply& reply) { return to_text(reply.outcome); }
std::vector<Story::Call> Pawl::calls_of(const History& history) { return tell_calls(history.chronicle()); }

}  // namespace pawl::sim
