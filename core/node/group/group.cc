#include "core/node/group/group.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/overloaded.h"

namespace pawl::node {
namespace {
/// More than these in one step are mostly clients'.
constexpr std::size_t kFewInputs = 8;
/// Clocks that jump do so rarely.
constexpr Duration kTellClockInterval = seconds(1);

/// Of several groups one is the last to elect; and where its node is missing, the others have let that go
/// first.
Duration first_election_within(const Options& options) {
  return options.raft.election_timeout * (options.groups == 1 ? 2 : 4);
}
}  // namespace

Group::Group(const Options& options, Boot boot, Now now, Choices& choices)
    : options_(options),
      raft_(options.raft,
            {boot.raft.hard, boot.raft.base, std::move(boot.raft.log), boot.raft.applied,
             std::move(boot.raft.members)},
            now.monotonic, choices),
      machine_(std::move(boot.state), options.locks_under_one_max),
      applied_(boot.raft.applied),
      applied_time_(boot.applied_time),
      clock_(now.monotonic, {.entry = {}, .time = boot.applied_time}),
      calendar_(options.raft.self),
      forwarded_out_(options.life, options.forward_timeout),
      forwarded_in_(options.forwarded_ids_max),
      disk_(options.disk),
      leaderless_until_(raft_.members().is_member(options.raft.self) || raft_.is_hollow()
                            ? now.monotonic + first_election_within(options)
                            : now.monotonic),
      agreement_(options.raft.self, options.digest_every),
      inquiry_(options.life),
      busy_until_(now.monotonic) {}

Effects Group::step(Now now, std::vector<Input>&& inputs, Choices& choices, Shared shared) {
  Effects effects;
  Work work{.now = now, .effects = effects};
  next_seq_ = std::max(next_seq_, shared.seq);
  if (shared.liveness != nullptr && rests_) count_pulses(now.monotonic, *shared.liveness);
  if (inputs.size() > kFewInputs) work.arrivals.reserve(inputs.size());
  for (Input& input : inputs) {
    std::visit(
        Overloaded{[&](FromPeer& it) { take(it, work, choices); }, [&](FromClient& it) { take(it, work); },
                   [&](Persisted it) {
                     raft_.persisted(work.now.monotonic, it.seq, choices);
                     tell(disk_.persisted(work.now.monotonic, it.seq), work);
                   },
                   [&](RowsPersisted it) { raft_.applied_durably(it.applied); },
                   [&](PeerGone it) { take(it, work, choices); },
                   [&](DiskRoom it) { tell(disk_.has_room(it.bytes), work); },
                   [&](RowsRead& it) { take(it, work); },
                   [&](GuestHeard it) { work.guests.push_back(it.guest); },
                   [&](ChangeMembers& it) {
                     if (!parting_) raft_.change_members(work.now.monotonic, std::move(it.target));
                   },
                   [&](HandOver it) { hand_over(it.to, shared.liveness, work); },
                   [&](EndChange) { raft_.end_change(work.now.monotonic); }, [&](PeerBack) { wake_up(); },
                   [](TimerFired) {},
                   [&](Retire) {
                     PAWL_SOMETIMES("node.retires-as-leader", raft_.is_leader());
                     PAWL_SOMETIMES("node.retires-as-follower", !raft_.is_leader());
                     is_retiring_ = true;
                   }},
        input);
  }
  inputs.clear();
  // After the inputs: a heartbeat that waited while this node was paused counts before the election timer
  // does.
  raft_.wake(now.monotonic, choices);
  if (raft_.is_silent()) inquire(work, choices);
  clock_.heard(now.monotonic, newest_stamp());
  if (!work.guests.empty()) readmit(work);
  drop_lost_waiters(work);
  notice_new_leader(work.now.monotonic);
  for (const NodeId peer : work.gone) forwarded_out_.miss(peer, now.monotonic + patience_for_the_log());
  if (work.is_put_off) forwarded_out_.hasten(now.monotonic + patience_for_the_log());
  if (forwarded_out_.has_any_before(applied_term_)) ask_again(work);
  mind_the_disk(work);
  if (parting_) go_on_parting(work);
  if (raft_.is_leader()) lease_book_.lead(raft_.term(), applied_, raft_.last_index());
  if (lease_book_.count() > 0) lease_book_.tidy(machine_.locks());
  if (!work.arrivals.empty()) busy_until_ = now.monotonic + options_.rest_after;
  if (!work.arrivals.empty() || !held_.empty()) admit(work);
  end_leases(work);
  if (std::exchange(has_news_, false) && raft_.is_leader()) raft_.call_roll();
  PAWL_SOMETIMES("node.leaving-waits-for-its-last-answers", is_retiring_ && waiting_.has_entries());
  if (is_retiring_ && !waiting_.has_entries()) raft_.transfer_leadership(now.monotonic);
  shared.liveness == nullptr ? wake_up() : go_to_rest(work, *shared.liveness);
  finish(work);
  // Who is alone has no heartbeats that would bring it to the step in which it comes to rest.
  if (shared.liveness != nullptr && !rests_ && raft_.is_leader() && raft_.followers().empty())
    effects.wake_at = std::min(effects.wake_at, now.monotonic + options_.raft.heartbeat_interval);
  return effects;
}

void Group::take(FromPeer& input, Work& work, Choices& choices) {
  if (raft_.is_silent()) inquiry_.notice(input.from);
  // So many are forwarded requests, or their answers.
  if (input.messages.size() > kFewInputs && work.arrivals.empty() && work.effects.reply.empty())
    raft_.is_leader() ? work.arrivals.reserve(input.messages.size())
                      : work.effects.reply.reserve(input.messages.size());
  for (PeerMessage& message : input.messages) {
    if (std::holds_alternative<About>(message)) {
      work.effects.events.emplace_back(
          raft::Disbelieved{.node = input.from, .what = "message for an unknown group"});
      return;
    }
    std::visit(Overloaded{[&](const raft::Message& it) { take(it, input.from, work, choices); },
                          [&](ForwardedRequest& it) { take(it, input.from, work); },
                          [&](ForwardedOutcome& it) { take(it, work); },
                          [&](const StateDigest& it) { compare_state(input.from, it, work); },
                          [&](ClockReading it) { calendar_.heard(input.from, work.now.monotonic, it); },
                          [&](const HowFar& it) { take(it, input.from, work); },
                          [&](const Rest& it) { take(it, input.from); },
                          [&](HoldOn it) { take(it, input.from, work); }, [](Pulse) {}, [](About) {}},
               message);
  }
}

void Group::take(const raft::Message& message, NodeId from, Work& work, Choices& choices) {
  if (std::holds_alternative<raft::CampaignNow>(message) && (disk_.is_full() || disk_.hangs())) {
    PAWL_SOMETIMES("node.declines-to-lead-for-its-disk");
    return;
  }
  expect_next_leader(message, work.now.monotonic);
  wake_for(message, from, work);
  const auto* request = std::get_if<raft::AppendRequest>(&message);
  const auto* part = std::get_if<raft::SnapshotRequest>(&message);
  const auto* word = std::get_if<raft::StandBy>(&message);
  // One write holds one state. The leader sends it again.
  if (part != nullptr && work.has_installed && part->last.index > applied_) return;
  std::string_view wrong = request == nullptr ? std::string_view{} : impossible(*request);
  if (word != nullptr && options_.raft.promotes_learners)
    wrong = "request to drop this node's replica of group 0";
  if (wrong.empty()) {
    raft_.receive(work.now.monotonic, from, message, choices);
    if (part != nullptr) take_state(from, work);
    if (word != nullptr) stand_by(*word, work);
    return;
  }
  work.effects.events.emplace_back(raft::Disbelieved{.node = from, .what = wrong});
}

void Group::take(ForwardedRequest& request, NodeId from, Work& work) {
  if (!forwarded_in_.accept(raft_.term(), from, request)) return;
  const Waiter waiter{.client = {}, .peer = from, .forwarded_id = request.id, .forwarded_life = request.life};
  const bool is_query = std::holds_alternative<machine::Query>(request.content);
  if (followed_ != std::pair{options_.raft.self, request.term} && !is_query) {
    // An earlier life led that term, of which an old folder knows nothing, and may have taken up another
    // copy.
    PAWL_SOMETIMES("node.forwarded-request-finds-a-later-life");
    return refuse(waiter, ErrorCode::LeadershipLost,
                  "the leader restarted; the request may have taken effect", work);
  }
  work.arrivals.emplace_back(waiter, std::move(request.content), WhenNotLeader::Refuse, raft_.term());
}

void Group::take(FromClient& input, Work& work) {
  work.arrivals.emplace_back(Waiter{.client = input.client}, std::move(input.content), input.when_not_leader,
                             Term{}, kNever, input.deadline);
}

void Group::take(PeerGone input, Work& work, Choices& choices) {
  raft_.peer_gone(work.now.monotonic, input.peer, choices);
  work.gone.push_back(input.peer);
}

/// Who forwarded to a leader that died silently waits no longer than its last answers may be under way, or
/// the log may take to tell. And what is to be forwarded now may wait for the next one.
void Group::notice_new_leader(Instant now) {
  const std::pair follows{raft_.leader(), raft_.term()};
  const bool is_led = follows.first != kNobody;
  if (std::exchange(is_led_, is_led) && !is_led) leaderless_until_ = now + options_.raft.election_timeout * 2;
  if (!is_led || follows == followed_) return;
  followed_ = follows;
  forwarded_out_.hasten(now + std::max(options_.raft.heartbeat_interval, patience_for_the_log()));
  tell_clock_at_ = now;
}

/// With what goes to the leader anyway: its first answer brings it to a new one.
void Group::tell_clock(Work& work) {
  if (work.now.monotonic < tell_clock_at_) return;
  const auto mail = std::ranges::find(work.effects.send, followed_.first, &Envelope::to);
  if (mail == work.effects.send.end()) return;
  mail->messages.emplace_back(ClockReading{work.now.wall});
  tell_clock_at_ = work.now.monotonic + kTellClockInterval;
}

void Group::finish(Work& work) {
  raft::Output output = raft_.take_output(next_seq_);
  for (raft::Addressed& message : output.send) {
    const auto* vote = std::get_if<raft::VoteReply>(&message.message);
    const bool elects = vote != nullptr && vote->granted && vote->round == raft::Round::Vote;
    std::vector<PeerMessage>& mail = work.mail_to(message.to);
    auto* word = std::get_if<raft::StandBy>(&message.message);
    if (word != nullptr) word->size = machine_.sequence_count();
    const bool is_request = word != nullptr || std::holds_alternative<raft::AppendRequest>(message.message);
    mail.emplace_back(std::move(message.message));
    if (is_request && roll_)
      mail.emplace_back(Rest{.term = raft_.term(), .last = raft_.last_index(), .life = options_.life});
    // A new leader's first entry may hold requests: it must not be dated by its own clock alone.
    if (elects) mail.emplace_back(ClockReading{work.now.wall});
  }
  work.effects.events.reserve(work.effects.events.size() + output.events.size() + output.committed.size());
  for (raft::Event& event : output.events) work.effects.events.emplace_back(std::move(event));

  for (const raft::StateWanted& wanted : output.read_state)
    work.effects.read.push_back(
        {.reader = wanted.reader, .part = wanted.part, .bytes = options_.state_part_bytes});
  // Another leader sends another state, or the log.
  if (arriving_ && !raft_.is_receiving_state()) discard_arriving(work);

  if (!output.committed.empty()) apply_committed(output.committed, work);
  // Who asks in this step knows its news already.
  if (!output.committed.empty() || awaiting_.count() > 0) answer_awaiting(work);
  if (!output.reads.empty()) answer_reads(output.reads, work);
  drop_lost_waiters(work);
  // What this step proposed was made now.
  if (!output.write.append.empty()) clock_.heard(work.now.monotonic, newest_stamp());
  if (forwarded_out_.next_deadline() <= work.now.monotonic) {
    for (const auto& expired : forwarded_out_.take_expired(work.now.monotonic)) give_up(expired, work);
  }

  tell_clock(work);
  persist(std::move(output.write), work);
  if (!rests_) raft_.reuse(output);
  if (work.refused > 0) work.effects.events.push_back(Refused{work.refused});
  const Instant now = work.now.monotonic;
  // What this step applied may have ended more than one entry may end.
  const Instant lease_end = std::max(next_lease_end(now), now + milliseconds(1));
  if (rests_) output.wake_at = kNever;
  work.effects.wake_at =
      std::min({work.effects.wake_at, output.wake_at, wake_for_parting(now), forwarded_out_.next_deadline(),
                wake_for_the_disk(now), wake_for_the_held(now), lease_end, awaiting_.next_deadline()});
  if (has_news_) work.effects.wake_at = std::min(work.effects.wake_at, now + microseconds(1));
  if (raft_.is_silent()) work.effects.wake_at = std::min(work.effects.wake_at, ask_at_);
}

void Group::persist(raft::LogWrite&& write, Work& work) {
  const bool has_rows = are_rows_due(work.now.monotonic) || (work.wants_rows && unwritten_bytes_ > 0);
  if (write.empty() && !has_rows && !work.state && !work.wants_rows) return;
  // Parts of a state are many: they leave as they come.
  const bool must_sync = write.must_sync() || work.state.has_value() || work.wants_rows;
  PAWL_SOMETIMES("node.write-need-not-be-durable", !must_sync);
  std::uint64_t bytes = 0;
  for (const raft::Entry& entry : write.append) bytes += entry.bytes;
  if (must_sync) disk_.writes(work.now.monotonic, next_seq_, bytes);
  Persist& wanted = work.effects.persist.emplace(next_seq_, std::move(write));
  if (has_rows)
    wanted.rows.emplace(machine_.take_row_changes(), applied_, applied_time_,
                        std::exchange(unwritten_bytes_, 0));
  wanted.state.swap(work.state);
  wanted.must_sync = must_sync;
  wanted.is_current = options_.raft.may_be_old && raft_.holds_its_promises();
  next_seq_ = next_seq_.next();
}

/// A row that changes often leaves once for many changes. All entries up to the applied one are in this
/// step's Persist or in an earlier one, so rows never get ahead of the log that they come from.
bool Group::are_rows_due(Instant now) const {
  if (unwritten_bytes_ == 0) return false;
  if (unwritten_bytes_ >= options_.rows_bytes || rests_) return true;
  const bool are_old = now - unwritten_since_ >= options_.rows_age;
  PAWL_SOMETIMES("node.rows-wait-for-more-changes", !are_old);
  PAWL_SOMETIMES("node.rows-leave-for-their-age", are_old);
  return are_old;
}

Resources limits_in(const Options& options) {
  return {.waiting_requests = options.waiting_count_max,
          .waiting_bytes = options.waiting_bytes_max,
          .sequence_bytes = options.quota.sequence_bytes,
          .lock_bytes = options.quota.lock_bytes,
          .timed_keys = options.retention.timed_max,
          .log_entries = options.raft.log_entries_max,
          .log_bytes = options.raft.log_bytes_max};
}

void Group::set_limits(const Resources& limits) {
  options_.waiting_count_max = limits.waiting_requests;
  options_.waiting_bytes_max = limits.waiting_bytes;
  options_.quota = {.sequence_bytes = limits.sequence_bytes, .lock_bytes = limits.lock_bytes};
  options_.retention.timed_max = limits.timed_keys;
  options_.raft.log_entries_max = limits.log_entries;
  options_.raft.log_bytes_max = limits.log_bytes;
  raft_.limit_log(limits.log_entries, limits.log_bytes);
}

Resources Group::usage() const {
  return {.waiting_requests = count_waiting(),
          .waiting_bytes = std::max(waiting_.bytes() + held_bytes_, forwarded_out_.waiting_bytes()),
          .sequence_bytes = machine_.sequence_bytes(),
          .lock_bytes = machine_.locks().bytes(),
          .timed_keys = machine_.answered().timed_places(),
          .log_entries = raft_.last_index().value - raft_.log().base().index.value,
          .log_bytes = raft_.log().bytes()};
}

Status Group::status() const {
  return Status{
      .raft = raft_.status(),
      .applied = applied_,
      .applied_time = applied_time_,
      .digest = machine_.digest(),
      .waiting_requests = count_waiting(),
      .waiting_bytes = waiting_.bytes() + held_bytes_,
      .forwarded_waiting = forwarded_out_.waiting_count(),
      .forwarded_bytes = forwarded_out_.waiting_bytes(),
      .forwarded_ids = forwarded_in_.most_ids(),
      .sequences = raft_.is_hollow() ? sequences_elsewhere_ : machine_.sequence_count(),
      .timed_keys = machine_.answered().timed_count(),
      .timed_keys_max = options_.retention.timed_max,
      .oldest_key = applied_time_ - machine_.answered().oldest().value_or(applied_time_),
      .free_form_keys = machine_.answered().free_form_count(),
      .oldest_free_form_key = applied_time_ - machine_.answered().oldest_free_form().value_or(applied_time_),
      .booked_leases = lease_book_.count(),
      .is_retiring = is_retiring_,
      .is_hollow = raft_.is_hollow(),
      .rests = rests_,
      .disk_hangs = disk_.hangs(),
      .disk_is_full = disk_.is_full(),
      .disk_is_behind = disk_.is_behind()};
}

}  // namespace pawl::node
