#include "core/node/group/group.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/node/group/apply_lag.h"
#include "core/node/group/readmission.h"

namespace pawl::node {

namespace {
/// A step with more inputs than this consists mostly of client requests.
constexpr std::size_t kFewInputs = 8;

/// Reads that the replica gives up join the `waiting` requests that are held here, and share their limit.
void refuse_excess_retries(std::size_t kept, std::uint64_t waiting, StepContext& ctx) {
  std::vector<Arrival>& retries = ctx.logged_reads;
  for (; retries.size() > kept && waiting + retries.size() > ctx.options.waiting_count_max;
       retries.pop_back()) {
    ++ctx.refused;
    ctx.refuse(retries.back().waiter, ErrorCode::Overloaded, "too many pending requests; retry later");
  }
}
}  // namespace

Group::Group(const Options& options, Boot boot, Now now, Choices& choices)
    : options_(options),
      raft_(options.raft,
            {boot.raft.hard, boot.raft.base, std::move(boot.raft.log), boot.raft.applied,
             std::move(boot.raft.members)},
            now.monotonic, choices),
      state_(std::move(boot.state), boot.raft.applied, boot.applied_time, options),
      time_(options.raft.self, now.monotonic, boot.applied_time),
      leader_(options, raft_, now.monotonic),
      forwarder_(options),
      disk_(options.disk),
      divergence_(options),
      recovery_(options),
      quiescence_(now.monotonic),
      excused_until_(now.monotonic) {}

Effects Group::step(Now now, std::vector<Input>&& inputs, Choices& choices, Shared shared) {
  Effects effects;
  StepContext ctx{.now = now,
                  .options = options_,
                  .raft = raft_,
                  .state = state_,
                  .time = time_,
                  .lifecycle = lifecycle_,
                  .effects = effects,
                  .queued = queued_,
                  .loader = loader_,
                  .level = std::max(shared.level, raft_.members().level),
                  .node_clocks = shared.clocks,
                  .disk_allowance = shared.disk_allowance,
                  .group = shared.group,
                  .read_mail = shared.read_mail,
                  .peers = shared.peers,
                  .windows = shared.windows};
  writes_.advance_to(shared.seq);
  // An input can append a configuration, which has not been waiting since the last step.
  time_.note_progress(ctx);
  if (shared.liveness != nullptr) quiescence_.credit_heartbeats(*shared.liveness, ctx);
  if (inputs.size() > kFewInputs) ctx.arrivals.reserve(inputs.size());
  for (Input& input : inputs) dispatch(input, shared.liveness, choices, ctx);
  inputs.clear();
  excuse_slow_work(shared, ctx);
  advance(shared.liveness, choices, ctx);
  machine::Allowance unlimited;
  const bool was_leader = raft_.is_leader();
  finish(shared.allowance != nullptr ? *shared.allowance : unlimited, ctx);
  // A leader that commits its own removal steps down after advance() has seen it lead.
  if (was_leader && !raft_.is_leader())
    effects.wake_at = std::min(effects.wake_at, now.monotonic + microseconds(1));
  // A leader without followers has no heartbeat timer to trigger the step in which it quiesces.
  if (shared.liveness != nullptr && !quiescence_.is_quiescent() && raft_.is_leader() &&
      raft_.followers().empty())
    effects.wake_at = std::min(effects.wake_at, now.monotonic + options_.raft.heartbeat_interval);
  return effects;
}

void Group::dispatch(Input& input, const Liveness* liveness, Choices& choices, StepContext& ctx) {
  std::visit(Overloaded{[&](FromPeer& it) { dispatch_peer(it, choices, ctx); },
                        [&](FromClient& it) { Admission::receive(it, ctx); },
                        [&](Persisted it) {
                          raft_.persisted(ctx.now.monotonic, it.seq, choices);
                          disk_.on_persisted(it.seq, ctx);
                          loader_.on_persisted(it.seq);
                        },
                        [&](RowsPersisted it) {
                          raft_.applied_durably(it.applied);
                          loader_.on_rows_persisted(it.applied, ctx);
                        },
                        [&](ValuesRead& it) { loader_.on_values_read(it, ctx); },
                        [&](PeerGone it) {
                          raft_.peer_gone(ctx.now.monotonic, it.peer, choices);
                          ctx.disconnected.push_back(it.peer);
                        },
                        [&](DiskRoom it) { disk_.on_free_space(it.bytes, ctx); },
                        [&](RowsRead& it) { snapshots_.on_rows_read(it, ctx); },
                        [&](GuestHeard it) { ctx.guests.push_back(it.guest); },
                        [&](ChangeMembers& it) {
                          if (!transfer_.is_planned())
                            raft_.change_members(ctx.now.monotonic, std::move(it.target));
                        },
                        [&](HandOver it) { transfer_.begin(it.to, liveness, ctx); },
                        [&](EndChange) { raft_.end_change(ctx.now.monotonic); },
                        [&](PeerBack) { quiescence_.wake_up(); }, [](TimerFired) {}, [](BytesArriving) {},
                        [&](ConfirmCopy) { recovery_.confirm_copy(); },
                        [&](Retire) {
                          PAWL_SOMETIMES("node.retires-as-leader", raft_.is_leader());
                          PAWL_SOMETIMES("node.retires-as-follower", !raft_.is_leader());
                          lifecycle_.is_retiring = true;
                        }},
             input);
}

void Group::dispatch_peer(FromPeer& input, Choices& choices, StepContext& ctx) {
  recovery_.on_peer_seen(input.from, ctx);
  // A large batch consists of forwarded requests or their responses.
  if (input.messages.size() > kFewInputs && ctx.arrivals.empty() && ctx.effects.reply.empty())
    raft_.is_leader() ? ctx.arrivals.reserve(input.messages.size())
                      : ctx.effects.reply.reserve(input.messages.size());
  for (PeerMessage& message : input.messages) {
    // A node with one group passes its peers' messages on as they are.
    if (const auto* about = std::get_if<About>(&message); about != nullptr && about->group != ctx.group) {
      ctx.effects.events.emplace_back(
          raft::Disbelieved{.node = input.from, .what = "message for an unknown group"});
      return;
    }
    std::visit(
        Overloaded{[&](const raft::Message& it) { dispatch_raft(it, input.from, choices, ctx); },
                   [&](ForwardedRequest& it) { forwarder_.on_request(it, input.from, leader_, ctx); },
                   [&](ForwardedOutcome& it) { forwarder_.on_response(it, queries_, leases_, ctx); },
                   [&](const StateDigest& it) { divergence_.compare(input.from, it, lifecycle_, ctx); },
                   [&](ClockReading it) { time_.on_reading(input.from, ctx.now.monotonic, it); },
                   [&](const HowFar& it) { recovery_.on_message(it, input.from, ctx); },
                   [&](const Rest& it) { quiescence_.on_rest(it, input.from, ctx); },
                   [&](HoldOn it) { transfer_.on_hold(it, input.from, ctx); },
                   [&](const ReadRound& it) { dispatch_reads(it, input.from, ctx); }, [](Pulse) {},
                   [](About) {}},
        message);
  }
}

void Group::dispatch_reads(const ReadRound& round, NodeId from, StepContext& ctx) {
  if (ctx.read_mail == nullptr) return;
  for (const TermCheck& it : round.term_requests)
    if (it.group == ctx.group) answer_term_check(raft_, from, it, *ctx.read_mail);
  for (const TermCheck& it : round.term_responses)
    if (it.group == ctx.group) raft_.confirm_read(from, it.ticket);
  for (const IndexResponse& it : round.index_responses)
    if (it.group == ctx.group) local_reads_.on_response(it, from, ctx);
  for (const IndexRequest& it : round.index_requests) {
    if (it.group != ctx.group || answer_index_request(ctx.now.monotonic, from, it, *ctx.read_mail)) continue;
    read_indexes_.begin(from, it, ctx);
    quiescence_.on_requests(ctx);
  }
}

bool Group::answer_index_request(Instant now, NodeId from, const IndexRequest& request, ReadMail& mail) {
  if (request.awaits_changes) queries_.expect_parked_elsewhere(now, options_);
  if (request.reads_history) state_.expect_readers(time_.read(now));
  return node::answer_index_request(raft_, from, request, time_.read(now), mail);
}

void Group::dispatch_raft(const raft::Message& message, NodeId from, Choices& choices, StepContext& ctx) {
  if (disk_.declines(message)) return;
  if (std::holds_alternative<raft::CampaignNow>(message) && loader_.has_entries() &&
      !loader_.has_ready_entries() && is_far_behind_commit(raft_, state_.index(), options_))
    return;
  transfer_.observe(message, ctx);
  quiescence_.observe(message, from, ctx);
  const auto* request = std::get_if<raft::AppendRequest>(&message);
  const auto* part = std::get_if<raft::SnapshotRequest>(&message);
  const auto* stand_by = std::get_if<raft::StandBy>(&message);
  // A write holds at most one snapshot. The leader will resend this one.
  if (part != nullptr && ctx.has_installed_snapshot && part->last.index > state_.index()) return;
  // These delete the rows that are being loaded. The leader will resend them too.
  if (!loader_.is_idle() && (stand_by != nullptr || (part != nullptr && part->is_final))) return;
  std::string_view error = request == nullptr ? std::string_view{} : timestamp_error(*request, ctx);
  if (stand_by != nullptr && options_.raft.promotes_learners)
    error = "request to drop this node's replica of group 0";
  if (error.empty()) {
    raft_.receive(ctx.now.monotonic, from, message, choices);
    const SnapshotTransfer::Dependencies deps{state_, forwarder_, queries_, leases_};
    if (part != nullptr) snapshots_.receive(from, deps, ctx);
    if (stand_by != nullptr) snapshots_.on_stand_by(*stand_by, deps, ctx);
    return;
  }
  ctx.effects.events.emplace_back(raft::Disbelieved{.node = from, .what = error});
}

/// Slow work, here or on a peer, is no reason for an election, and ends no lease.
void Group::excuse_slow_work(const Shared& shared, StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  if (shared.stall.until > excused_until_) {
    excused_until_ = shared.stall.until;
    raft_.discount(shared.stall.from, shared.stall.until);
    time_.note_stall(shared.stall, ctx);
  }
  if (state_.is_applying() && now - applying_since_ > options_.raft.heartbeat_interval)
    time_.note_stall({applying_since_, now}, ctx);
  if (const auto since = time_.log_stalled_since(ctx)) time_.note_stall({*since, now}, ctx);
  if (shared.peers == nullptr || now > shared.peers->last_busy_at() + options_.raft.election_timeout * 2)
    return;
  for (const NodeId member : raft_.members().members())
    // A transfer does not wait for a successor that will decline.
    if (!raft_.status().is_handing_over || shared.peers->can_lead_since(member) != kNever)
      raft_.heard_busy(member, shared.peers->busy_at(member));
  // A candidate that is alive may be waiting for the votes of busy members.
  if (const NodeId candidate = raft_.status().voted_for;
      raft_.leader() == kNobody && shared.peers->is_alive(candidate))
    raft_.heard_busy(candidate, shared.peers->last_busy_at());
}

/// Runs timers, reacts to leader changes and admits requests.
void Group::advance(const Liveness* liveness, Choices& choices, StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  // Timers run after inputs, so that a heartbeat queued during a pause prevents an election.
  raft_.wake(now, choices);
  if (raft_.is_silent()) {
    recovery_.advance(choices, ctx);
    quiescence_.defer_probe(recovery_.retry_at());
  }
  local_reads_.learn_commit(ctx);
  time_.sync_with_log(ctx);
  time_.note_progress(ctx);
  if (!ctx.guests.empty()) readmit_guests(ctx);

  pending_.fail_if_leadership_lost(ctx);
  if (leader_.update(ctx)) {
    forwarder_.on_new_leader(ctx);
    time_.on_new_leader(now);
  }
  forwarder_.shorten_timeouts(ctx);
  const Term applied_term = state_.term();
  if (forwarder_.outgoing().has_any_before(applied_term))
    admission_.requeue(forwarder_.take_retries(applied_term, ctx));
  disk_.check(transfer_, ctx);
  transfer_.advance(pending_, ctx);

  leases_.refresh(ctx);
  if (!ctx.arrivals.empty()) quiescence_.on_requests(ctx);
  if (std::ranges::any_of(ctx.arrivals, may_need_recent_history)) state_.expect_readers(time_.read(now));
  admission_.note_answered(backlog(), ctx);
  admission_.admit(admission_dependencies(), ctx);
  ReadIndexes::ask_voters(ctx);
  leases_.expire(disk(), ctx);
  ephemeral_.advance(pending_.ephemeral(), disk(), ctx);
  queries_.broadcast_commit_if_requested(ctx);

  PAWL_SOMETIMES("node.leaving-waits-for-its-last-answers", lifecycle_.is_retiring && pending_.has_entries());
  if (lifecycle_.is_retiring && !pending_.has_entries()) raft_.transfer_leadership(now);
  if (liveness == nullptr) return quiescence_.wake_up();
  const bool has_work =
      count_waiting() > 0 || read_indexes_.has_waiting() || transfer_.is_planned() || has_entries_to_apply();
  quiescence_.update(*liveness, leader_, has_work, ctx);
}

/// Turns Raft's output into messages, responses, a disk write and the next timer.
void Group::finish(machine::Allowance& allowance, StepContext& ctx) {
  raft::Output output = raft_.take_output(writes_.next_seq());
  send(output, ctx);
  ctx.effects.events.reserve(ctx.effects.events.size() + output.events.size() + output.committed.size());
  for (raft::Event& event : output.events) ctx.effects.events.emplace_back(std::move(event));
  snapshots_.on_raft_output(output, ctx);

  read_indexes_.respond(output.reads, ctx);
  loader_.resume(output.committed, ctx);
  if (!output.committed.empty()) {
    apply(output.committed, allowance, ctx);
    time_.note_progress(ctx);
  }
  loader_.filter_reads(output.reads, ctx);
  queries_.continue_blocked(leases_, ctx);
  // Runs before this step's reads, which already see the changes.
  if (!output.committed.empty() || queries_.count() > 0) queries_.answer_due(state_, leases_, ctx);
  if (!output.reads.empty()) pending_.on_reads_ready(output.reads, queries_, leases_, ctx);
  if (local_reads_.load().count > 0) {
    const std::size_t others = ctx.logged_reads.size();
    local_reads_.serve(queries_, ctx);
    refuse_excess_retries(others, count_waiting() - backlog().forwarded_count(), ctx);
  }
  // The next step may be far off, and should not find leases that have ended.
  if (!output.committed.empty() && leases_.count() > 0) leases_.refresh(ctx);
  pending_.fail_if_leadership_lost(ctx);
  state_.limit_recent_history(time_.read(ctx.now.monotonic), options_.recent_history_bytes_max);
  ephemeral_.serve(pending_.ephemeral(), ctx);
  // Entries proposed in this step carry the current time.
  if (!output.write.append.empty()) time_.sync_with_log(ctx);
  forwarder_.fail_expired(ctx);
  // Even if they have to be held, admission may refuse some of them at once.
  if (!ctx.logged_reads.empty())
    ctx.effects.wake_at = std::min(ctx.effects.wake_at, ctx.now.monotonic + microseconds(1));
  admission_.requeue(std::move(ctx.logged_reads));
  while (const auto waiter = queued_.take_expired(ctx.now.monotonic))
    ctx.refuse(*waiter, ErrorCode::TimedOut,
               "the request is waiting for a transaction; a write may still take effect");

  time_.report_clock(leader_.last_known().first, ctx);
  writes_.persist(std::move(output.write), state_, disk_, quiescence_.is_quiescent(), ctx);
  loader_.finish(ctx);
  if (!quiescence_.is_quiescent()) raft_.reuse(output);
  admission_.note_answered(backlog(), ctx);
  if (ctx.refused > 0) ctx.effects.events.push_back(Refused{ctx.refused});
  ctx.effects.wake_at = std::min(ctx.effects.wake_at, wake_at(output.wake_at, ctx));
}

void Group::send(raft::Output& output, StepContext& ctx) const {
  for (raft::Addressed& message : output.send) {
    const auto* vote = std::get_if<raft::VoteReply>(&message.message);
    const bool elects = vote != nullptr && vote->granted && vote->round == raft::Round::Vote;
    std::vector<PeerMessage>& mail = ctx.mail_to(message.to);
    auto* stand_by = std::get_if<raft::StandBy>(&message.message);
    if (stand_by != nullptr) stand_by->size = state_.machine().sequence_count();
    const bool is_request =
        stand_by != nullptr || std::holds_alternative<raft::AppendRequest>(message.message);
    mail.emplace_back(std::move(message.message));
    if (is_request && quiescence_.is_announcing())
      mail.emplace_back(Rest{.term = raft_.term(), .last = raft_.last_index(), .life = options_.life});
    // A new leader's first entry must not be dated by its own clock alone.
    if (elects) mail.emplace_back(ClockReading{ctx.now.wall});
  }
}

void Group::apply(const std::vector<raft::Entry>& committed, machine::Allowance& allowance,
                  StepContext& ctx) {
  std::vector<machine::Outcome> outcomes;
  for (const raft::Entry& entry : committed) {
    const std::span<const raft::Entry> rest(&entry, committed.data() + committed.size());
    if (loader_.defer(rest, ctx)) return;
    const bool is_resumed = state_.is_applying();
    if (!is_resumed) applying_since_ = ctx.now.monotonic;
    // Requests forwarded to the previous leader wait for the first commit of this term.
    if (state_.term() != entry.term && raft_.is_leader()) queries_.request_commit_broadcast();
    machine::StateMachine::Observer observe;
    if (queries_.waits_for_holds() && raft_.is_leader())
      observe = [&] { queries_.evaluate_released(leases_, ctx); };
    if (!state_.apply(entry, ctx.now, outcomes, ctx.effects, observe, allowance)) {
      PAWL_FAULT_POINT("node.entry-is-applied-over-several-steps");
      return loader_.postpone(rest);
    }
    // Check for divergence before responding from this state.
    divergence_.on_applied(lifecycle_, ctx);
    if (entry.command != nullptr) forwarder_.on_applied(*entry.command, outcomes, queries_, leases_, ctx);
    pending_.on_applied(entry, outcomes, ctx);
    for (auto& [ticket, outcome] : state_.take_completions()) {
      const auto waiter = queued_.take(ticket);
      if (waiter) ctx.respond(*waiter, std::move(outcome));
      // A follower that has seen the ticket in its log waits there for the outcome too.
      if (raft_.is_leader() && (!waiter || waiter->peer != kNobody)) queries_.request_commit_broadcast();
    }
    // Reads and checkpoints have waited for a step that ends between two entries.
    if (is_resumed || allowance.visits == 0) return loader_.postpone(rest.subspan(1));
  }
}

bool Group::forget_recent_history(Instant now) {
  if (state_.machine().recent_history_bytes() == 0) return false;
  state_.limit_recent_history(time_.read(now), options_.recent_history_bytes_max);
  return true;
}

Instant Group::wake_at(Instant raft_timer, const StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  if (has_entries_to_apply()) return now + microseconds(1);
  // An expiry can be overdue, because one entry ends only a limited number of leases.
  const Instant expiry = std::max(leases_.next_expiry(disk(), ctx), now + milliseconds(1));
  return std::min({quiescence_.is_quiescent() ? kNever : raft_timer, transfer_.wake_at(pending_, now),
                   forwarder_.outgoing().next_deadline(), disk_.wake_at(ctx), queued_.next_deadline(),
                   admission_.wake_at(admission_dependencies(), ctx), expiry, queries_.wake_at(now),
                   ephemeral_.wake_at(pending_.ephemeral(), disk(), ctx), local_reads_.wake_at(ctx),
                   raft_.is_silent() ? recovery_.retry_at() : kNever});
}

Admission::Dependencies Group::admission_dependencies() {
  return {pending_, leases_, forwarder_, local_reads_, leader_, transfer_, disk(), backlog()};
}

void Group::set_limits(const Resources& limits) {
  set_limits_in(options_, limits);
  raft_.limit_log(limits.log_entries, limits.log_bytes);
}

Resources Group::usage() const {
  return {.waiting_requests = count_waiting(),
          .waiting_bytes = waiting_bytes(),
          .sequence_bytes = state_.machine().sequence_bytes(),
          .lock_bytes = state_.machine().locks().bytes(),
          .timed_keys = state_.machine().answered().timed_places() + ephemeral_.timed_keys(),
          .log_entries = raft_.last_index().value - raft_.log().base().index.value,
          .log_bytes = raft_.log().bytes(),
          .history_bytes = state_.machine().store_usage().history_bytes,
          .ephemeral_bytes = ephemeral_.bytes(),
          .ephemeral_history_bytes = ephemeral_.usage().history_bytes,
          .recent_history_bytes = state_.machine().recent_history_bytes()};
}

Status Group::status() const {
  return Status{
      .raft = raft_.status(),
      .applied = state_.index(),
      .applied_time = state_.time(),
      .digest = state_.digest(),
      .waiting_requests = count_waiting(),
      .waiting_bytes = backlog().kept_bytes(),
      .forwarded_waiting = backlog().forwarded_count(),
      .forwarded_bytes = backlog().forwarded_bytes(),
      .forwarded_ids = forwarder_.incoming().most_ids(),
      .sequences = raft_.is_hollow() ? snapshots_.remote_sequences() : state_.machine().sequence_count(),
      .timed_keys = state_.machine().answered().timed_count(),
      .timed_keys_max = options_.retention.timed_max,
      .oldest_key = state_.time() - state_.machine().answered().oldest().value_or(state_.time()),
      .free_form_keys = state_.machine().answered().free_form_count(),
      .oldest_free_form_key =
          state_.time() - state_.machine().answered().oldest_free_form().value_or(state_.time()),
      .booked_leases = leases_.count(),
      .is_retiring = lifecycle_.is_retiring,
      .is_hollow = raft_.is_hollow(),
      .rests = quiescence_.is_quiescent(),
      .disk_hangs = disk().hangs(),
      .slow_write = disk().last_slow_write(),
      .disk_is_full = disk().is_full(),
      .disk_is_behind = disk().is_behind(),
      .store = state_.machine().store_usage(),
      .ephemeral_keys = ephemeral_.usage().keys,
      .oldest_hold = state_.oldest_hold(),
      .is_applying = state_.is_applying()};
}

}  // namespace pawl::node
