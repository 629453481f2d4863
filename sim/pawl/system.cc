#include "sim/pawl/system.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/node/command.h"
#include "core/wire/entry_cache.h"
#include "core/wire/frame.h"
#include "sim/pawl/client/scripts.h"
#include "sim/pawl/client/session.h"
#include "sim/pawl/oracle/judgement.h"
#include "sim/pawl/oracle/service.h"
#include "sim/pawl/render.h"
#include "sim/pawl/tell.h"
#include "sim/pawl/wire/round_trip.h"
#include "sim/run/strikes.h"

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
  return effects.write && effects.write->content.log.hard.has_value();
}

bool writes_entries(const PawlNode&, const Effects<Pawl>& effects) {
  return effects.write && !effects.write->content.log.append.empty();
}

bool is_elected(const PawlNode& node, const Effects<Pawl>&) {
  for (const node::Event& event : node.events()) {
    const auto* raft_event = std::get_if<raft::Event>(&event);
    const auto* changed = raft_event == nullptr ? nullptr : std::get_if<raft::RoleChanged>(raft_event);
    if (changed != nullptr && changed->to == raft::Role::Leader) return true;
  }
  return false;
}

/// All that the command says. Not as bytes of the wire: folders are looked at often, and hold much.
void add(const Command& command, Hasher& hasher) {
  hasher.add(command.now.ns).add(command.wall.ns).add(command.logical).add(command.timed_keys_max);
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

bool answers_clients(const PawlNode&, const Effects<Pawl>& effects) { return !effects.answer.empty(); }

/// Whether the aim fits. It was taken only if it also passes over steps that it does not fit.
template <marks::Name kFits, marks::Name kPassesOver, auto kIsIt>
bool aim(const PawlNode& node, const Effects<Pawl>& effects) {
  const bool fits = kIsIt(node, effects);
  PAWL_STRIKES(kFits, fits);
  PAWL_SOMETIMES(kPassesOver, !fits);
  return fits;
}

/// A calendar that is wrong strikes whoever reads it: a leader stamps its entries with it.
void mark_stamp(const StepSeen<Pawl>& step) {
  if (!step.effects.write || !Pawl::standing(step.node).leads) return;
  const std::vector<raft::Entry>& entries = step.effects.write->content.log.append;
  PAWL_STRIKES("fault.jump-of-the-calendar-is-stamped-on-an-entry",
               !entries.empty() && entries.back().command != nullptr &&
                   entries.back().command->wall == step.shown.wall &&
                   step.shown.wall != step.undisturbed.wall);
}

}  // namespace

PawlOracles::PawlOracles(const Plan& plan, Findings& findings)
    : oracles_(plan.hosts, plan.options, plan.beginning, findings, kOnlyGroup),
      folders_(plan.hosts, &empty_),
      phases_(plan.hosts) {}

void PawlOracles::booted(HostId host, std::uint64_t life, const PawlNode& node, const DiskImage& folder) {
  folders_[host.value - 1] = &folder;
  oracles_.booted(node_of(host), life, node.node(), folder);
  phases_.started(node_of(host), life);
}

void PawlOracles::stepped(const StepSeen<Pawl>& step) {
  const node::Persist* persist = step.effects.write ? &step.effects.write->content : nullptr;
  if (persist != nullptr && persist->log.compact_to) ++compactions_;
  if (persist != nullptr && persist->log.reset_to) ++snapshots_;
  if (persist != nullptr && step.node.status().raft.role == raft::Role::Leader)
    for (const raft::Entry& entry : persist->log.append) changes_ += entry.members != nullptr ? 1U : 0U;
  replies_.clear();
  for (const Answer<Pawl>& answer : step.effects.answer) replies_.push_back(&answer.reply);
  oracles_.stepped({.node = node_of(step.host),
                    .life = step.life,
                    .now = step.shown.monotonic,
                    .heard = step.node.heard(),
                    .machine = step.node.node(),
                    .status = step.node.status(),
                    .persist = persist,
                    .events = step.node.events(),
                    .replies = replies_,
                    .wake_at = step.effects.wake_at,
                    .room_bytes = step.node.room_bytes()},
                   folders_);
  phases_.stepped(node_of(step.host), step.node.node(), step.node.status().raft, persist);
  mark_stamp(step);
}

void PawlOracles::leaving(HostId host, const Send<Pawl>& sent, const DiskImage& folder) {
  oracles_.leaving(node_of(host), sent.message.to, sent.message.parts, folder);
}

void PawlOracles::became_durable(HostId host, std::uint64_t number) {
  phases_.became_durable(node_of(host), PersistSeq{number});
}

void PawlOracles::died(HostId host) { phases_.died(node_of(host)); }

void PawlOracles::asked(HostId host, RequestId request, const PawlRequest& asked) {
  oracles_.asked(node_of(host), {ClientRef{request.value}, asked.content, asked.when_not_leader});
}

/// A code that no node ever gives to a client is judged by no oracle. Without a default, so that none is left
/// out.
void PawlOracles::answered(HostId, const Answer<Pawl>& answer) {
  if (answer.reply.outcome) return;
  switch (answer.reply.outcome.error().code) {
    case ErrorCode::InvalidArgument: PAWL_SOMETIMES("answer.invalid-argument"); break;
    case ErrorCode::NotFound: PAWL_SOMETIMES("answer.not-found"); break;
    case ErrorCode::AlreadyExists: PAWL_SOMETIMES("answer.already-exists"); break;
    case ErrorCode::Exhausted: PAWL_SOMETIMES("answer.exhausted"); break;
    case ErrorCode::KeyReused: PAWL_SOMETIMES("answer.key-reused"); break;
    case ErrorCode::KeyExpired: PAWL_SOMETIMES("answer.key-expired"); break;
    case ErrorCode::KeyFromFuture: PAWL_SOMETIMES("answer.key-from-future"); break;
    case ErrorCode::KeysFull: PAWL_SOMETIMES("answer.keys-full"); break;
    case ErrorCode::NotLeader: PAWL_SOMETIMES("answer.not-leader"); break;
    case ErrorCode::Overloaded: PAWL_SOMETIMES("answer.overloaded"); break;
    case ErrorCode::ShuttingDown: PAWL_SOMETIMES("answer.shutting-down"); break;
    case ErrorCode::LeadershipLost: PAWL_SOMETIMES("answer.leadership-lost"); break;
    case ErrorCode::TimedOut: PAWL_SOMETIMES("answer.timed-out"); break;
    case ErrorCode::Conflict: PAWL_SOMETIMES("answer.conflict"); break;
    case ErrorCode::LockHeld: PAWL_SOMETIMES("answer.lock-held"); break;
    case ErrorCode::Fenced: PAWL_SOMETIMES("answer.fenced"); break;
  }
}

PawlNode Pawl::boot(const Boot<Pawl>& boot, Choices& choices) {
  node::Options options = boot.plan.options;
  options.raft.self = boot.image.member_of(node_of(boot.host));
  options.raft.may_be_old = boot.image.is_old();
  options.life = mix(boot.life << 8U | boot.host.value);
  // Nodes are told differently how much to remember: it is their leader that counts.
  const std::uint64_t keys = options.retention.count;
  const bool has_less_room = (boot.host.value + boot.life) % 3 == 0;
  options.timed_keys_max = has_less_room ? std::max<std::uint64_t>(keys / 2, 1) : keys;
  std::optional<ByteForms> bytes;
  if (boot.plan.goes_through_bytes)
    bytes.emplace(options.raft.self, boot.plan.cached_bytes_max, boot.plan.frame_bytes_max);
  return PawlNode(node::Node(options, boot.image.boot(), boot.now, choices), boot.life, std::move(bytes),
                  boot.plan);
}

/// Each folder has a vote by a configuration that is committed: then most of the others have all that is.
bool Pawl::bears_a_loss(const PawlNode& leader, std::span<const DiskImage* const> folders) {
  const raft::Raft& raft = leader.node().raft();
  const raft::Configuration& members = raft.members();
  if (members.is_joint() || members.voters.size() < 3) return false;
  if (raft.members_since() > leader.status().raft.commit) return false;
  for (std::uint64_t node = 1; node <= folders.size(); ++node) {
    const DiskImage& folder = *folders[node - 1];
    if (folder.is_old() || !members.is_voter(folder.member_of(NodeId{node}))) return false;
    // A leader of yesterday may be the only one who thinks so.
    if (folder.members().value_or(raft.options().members) != members) return false;
  }
  return true;
}

Standing Pawl::standing(const PawlNode& node) {
  const raft::Status& status = node.status().raft;
  return {status.role == raft::Role::Leader, status.term.value};
}

std::optional<Digest> Pawl::settled(const PawlNode& node) {
  const node::Status& status = node.status();
  if (status.raft.role == raft::Role::Leader && status.applied != status.raft.last) return std::nullopt;
  return Hasher{}.add(status.applied.value).add(status.digest.high).add(status.digest.low).finish();
}

Digest Pawl::fingerprint(const PawlNode& node) {
  const node::Status& status = node.status();
  return status.digest.plus({status.raft.term.value << 8U | static_cast<std::uint64_t>(status.raft.role),
                             mix(status.raft.last.value) + status.raft.commit.value});
}

Digest Pawl::fingerprint(const Message& message) {
  Hasher hasher;
  hasher.add(std::uint64_t{message.is_guest});
  for (const node::PeerMessage& part : message.parts) {
    hasher.add(std::uint64_t{part.index()});
    std::visit([&](const auto& it) { add(it, hasher); }, part);
  }
  return hasher.finish();
}

Digest Pawl::fingerprint(const DiskImage& folder) {
  // What is older was looked at when it was new.
  constexpr std::size_t kNewEntries = 64;
  Hasher hasher;
  hasher.add(folder.hard().term.value).add(folder.hard().voted_for.value);
  hasher.add(folder.base().term.value).add(folder.base().index.value).add(folder.applied().value);
  const std::deque<raft::Entry>& log = folder.log();
  hasher.add(std::uint64_t{log.size()});
  for (std::size_t place = log.size() - std::min(log.size(), kNewEntries); place < log.size(); ++place) {
    hasher.add(log[place].term.value).add(log[place].index.value);
    if (log[place].command != nullptr) add(*log[place].command, hasher);
  }
  return hasher.finish();
}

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

std::function<void(PawlSession&)> Pawl::script(const ClientPlan& plan) { return script_of(plan.script); }

Pawl::ClientPlan Pawl::prober() {
  ClientPlan plan;
  plan.forward_ppm = 0;
  return plan;
}

void Pawl::probe(PawlSession& me) { sim::probe(me, "probe"); }
void Pawl::read_all(PawlSession& me) { sim::read_all(me); }

std::string Pawl::judge(const History& history, const Oracles& oracles, const Plan& plan, Findings& findings,
                        std::vector<Figure>& figures) {
  const HistoryCounts counts = sim::judge(history.chronicle(), plan, findings);
  const sim::Oracles& seen = oracles.oracles();
  for (const Figure& figure :
       {Figure{"calls", counts.calls}, Figure{"acknowledged", counts.acknowledged},
        Figure{"unknown", counts.unknown}, Figure{"reads", counts.reads}, Figure{"replays", counts.replays},
        Figure{"expired", counts.expired}, Figure{"exhausted", counts.exhausted},
        Figure{"leaders", seen.logs().leader_count()}, Figure{"compactions", oracles.compactions()},
        Figure{"snapshots", oracles.snapshots()}, Figure{"changes", oracles.changes()},
        Figure{"promises", seen.promise_count()}, Figure{"digests compared", seen.digests_compared()},
        Figure{"answers judged", seen.answers_judged()}})
    figures.push_back(figure);
  return counts.undecided;
}

void Pawl::judge_service(const History& history, const Oracles& oracles, const Plan& plan,
                         const std::vector<Occurrence>& faults, SimTime faults_ended, Findings& findings) {
  sim::judge_service({history.chronicle(), faults, oracles.oracles().elections(), faults_ended, plan},
                     findings);
}

Vocabulary Pawl::vocabulary() { return tell_vocabulary(); }

std::uint64_t Pawl::tell_sent(Trace& trace, SimTime at, HostId from, HostId to, const Message& message) {
  if (trace.has_lines())
    for (const node::PeerMessage& one : message.parts)
      trace.line(at, from, fmt::format("-> n{}: {}", to.value, to_text(one)));
  if (trace.story() == nullptr) return 0;
  return trace.story()->sent(at, number_of(from), number_of(to), tell_flight(message.parts));
}

void Pawl::tell_step(Trace& trace, SimTime at, HostId host, const PawlNode& node,
                     const Effects<Pawl>& effects) {
  if (Story* story = trace.story(); story != nullptr) {
    const LogPart log = story->wants_log(number_of(host)) ? LogPart::Whole : LogPart::IfChanged;
    story->stepped(at, number_of(host), trace.events(), sim::tell_step(node, effects, log));
  }
  for (const node::Event& event : node.events()) trace.tell(at, host, [&] { return to_text(event); });
  if (effects.write && trace.has_lines()) trace.line(at, host, "writes " + to_text(effects.write->content));
}

std::string Pawl::words_of(const Request& request) { return to_text(request.content); }
std::string Pawl::words_of(const Reply& reply) { return to_text(reply.outcome); }
std::vector<Story::Call> Pawl::calls_of(const History& history) { return tell_calls(history.chronicle()); }

}  // namespace pawl::sim
