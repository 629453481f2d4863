#include "real/host/host.h"

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <utility>

#include "core/base/limits.h"
#include "core/base/member_id.h"
#include "real/base/clock.h"
#include "real/host/admission.h"
#include "real/host/shares.h"
#include "real/host/stand_in.h"

namespace pawl::real {
namespace {

/// So many handlers run before the node steps, whatever else is ready: answers do not wait for the loudest
/// client.
constexpr int kHandlersPerTurn = 1024;
/// The clock is asked once for so many handlers.
constexpr int kHandlersPerLook = 32;
constexpr Duration kHandlersMax = milliseconds(2);
/// For the disk and the followers that keep up. For one that is behind, entries are encoded again.
constexpr std::uint64_t kCachedEntryBytes = kEntryBytesMax;
constexpr Duration kRetireMax = seconds(5);
/// Whose disk failed has less time: what waits for that disk waits in vain.
constexpr Duration kFailedMax = seconds(1);

Answered has_stopped() { return {std::unexpected(node_has_stopped()), kNobody, {}}; }

}  // namespace

Host::Host(boost::asio::io_context& loop, HostSettings settings, const node::Options& options,
           std::vector<node::Boot> boots, Store& store, const Log& log, std::function<void(Failure)> failed)
    : loop_(loop),
      settings_(std::move(settings)),
      log_(log),
      whole_options_(options),
      options_(shared_out(options, boots.size())),
      node_(options_, std::move(boots), read_clocks(), choices_),
      failed_(std::move(failed)),
      pacing_(options_.groups),
      cache_(kCachedEntryBytes),
      inbox_([this] { boost::asio::post(loop_, [] {}); }),
      storage_(store, settings_.data_folder, settings_.state_bytes_per_second, cache_, inbox_,
               [this](Failure failure) { fail(std::move(failure)); }),
      sender_({settings_.cluster, settings_.self}, node_, cache_, log),
      requests_(meter_, pacing_, tracer_,
                [this](machine::Outcome&& outcome, NodeId leader) {
                  return Answered{std::move(outcome), leader, client_addresses(leader), group_count()};
                }),
      events_(settings_.self, log) {
  meter_.expect_groups(group_count());
}

void Host::begin(NodeId self, raft::Configuration members, std::uint64_t groups) {
  storage_.expect_groups(groups);
  options_ = shared_out(whole_options_, groups);
  pacing_ = Pacing(groups);
  meter_.expect_groups(groups);
  options_.raft.self = self;
  options_.raft.members = std::move(members);
  node_ = node::Node(options_, {}, read_clocks(), choices_);
  inputs_.emplace_back(node::TimerFired{});
  expect_level();
}

void Host::run() {
  expect_level();
  const auto guard = boost::asio::make_work_guard(loop_);
  inputs_.emplace_back(node::TimerFired{});
  StandIn stand_in(
      [this] {
        const bool goes_on = turn();
        if (storage_.take_small_write()) storage_.write_on_disk_thread();
        return goes_on;
      },
      [this] { boost::asio::post(loop_, [] {}); });
  while (turn()) {
    if (storage_.take_small_write()) stand_in.leave_for([this] { storage_.write_here(); });
  }
}

/// False: the node has left.
bool Host::turn() {
  if (has_left_) return false;
  gather();
  const Now now = read_clocks();
  node_.note_step_time(woke_at_, now.monotonic);
  const bool has_asks = admit_requests(now.monotonic);
  if (!inputs_.empty() || now.monotonic >= wake_at_) step(now);
  const raft::Status status = raft().status();
  const bool is_one_log = group_count() == 1;
  if (has_asks && is_one_log) pacing_.proposed(status.last);
  pacing_.committed(status.commit, raft().is_leader());
  // It would keep those with the highest indices, however old.
  if (!is_one_log) cache_.clear();
  sender_.send_due(*mail_, now.monotonic);
  storage_.start_due_reads(now.monotonic);
  deletions_.write_overdue(now.monotonic);
  follow_members();
  if (auto target = retire_until_ ? std::nullopt : mail_->continue_finalization())
    inputs_.emplace_back(node::ChangeMembers{*std::move(target)});
  level_gate_.update(node_, retire_until_ ? kNever : now.monotonic);
  if (can_serve_ && !mail_->delays_serving() &&
      !(is_alone() && (node_.count_led() < group_count() || level_gate_.is_closed())))
    std::exchange(can_serve_, nullptr)();
  if (!mail_->yield_reason().empty() || mail_->delays_serving())
    meter_.set_caught_up(false);
  else if (!level_gate_.is_closed())
    readiness_.update(node_, meter_, now.monotonic, log_);
  for (TurnHook* hook : hooks_) hook->after_step(now.monotonic);
  node_.note_step_time(now.monotonic, read_monotonic());
  if (!is_retired(now.monotonic)) return true;
  if (failure_) failed_(*failure_);
  leave();
  has_left_ = true;
  return false;
}

void Host::expect_level() {
  // A node that waits to join has no log to wait for.
  if (!raft().members().is_member(options_.raft.self)) return;
  level_gate_.expect(directory_level(), read_monotonic());
  meter_.set_caught_up(false);
}

void Host::gather() {
  Instant until = retire_until_ ? std::min(wake_at_, *retire_until_) : wake_at_;
  until = std::min(
      {until, sender_.wake_at(woke_at_), storage_.wake_at(), level_gate_.wake_at(), deletions_.wake_at()});
  for (const TurnHook* hook : hooks_) until = std::min(until, hook->wake_at());
  // Asks of the last turn's end were not looked at yet: they wait only if the pacing says so.
  const bool has_asks = !level_gate_.is_closed() &&
                        (requests_.has_submissions() || (requests_.count() > 0 && !pacing_.is_holding()));
  if (requests_.count() > 0 && !level_gate_.is_closed()) until = std::min(until, pacing_.hold_until());
  if (inputs_.empty() && !has_asks) loop_.run_one_until(timer_point(until));
  woke_at_ = read_monotonic();
  // The loop serves sockets in the order in which they became ready. Behind ten thousand clients, a leader
  // would hear its followers when it has given them up.
  if (!run_handlers()) mail_->receive_now();
  empty_inbox();
  for (TurnHook* hook : hooks_) hook->before_step();
}

/// False: more are ready than a turn has room for.
bool Host::run_handlers() {
  const Instant enough = woke_at_ + kHandlersMax;
  for (int i = 1; i < kHandlersPerTurn; ++i) {
    if (loop_.poll_one() == 0) return true;
    if (i % kHandlersPerLook == 0 && read_monotonic() >= enough) break;
  }
  return false;
}

bool Host::admit_requests(Instant now) {
  if (requests_.count() == 0 || level_gate_.is_closed() || pacing_.should_hold(now, requests_.count()))
    return false;
  if (const std::string& reason = mail_->yield_reason(); !reason.empty())
    requests_.refuse_if([&](const node::Ask&) { return Error{ErrorCode::NotLeader, reason}; }, now);
  screen_requests(requests_, node_, now);
  requests_.move_to(inputs_, group_count() > 1, now);
  return true;
}

void Host::empty_inbox() {
  InboxContent content = inbox_.take();
  if (content.persisted.value > 0) {
    pacing_.persisted(content.persisted);
    meter_.persisted(content.persisted, read_monotonic());
    if (current_with_ > PersistSeq{} && content.persisted >= current_with_ && settings_.folder_is_current)
      std::exchange(settings_.folder_is_current, nullptr)();
  }
  // A checkpoint without a pending request means that the node is idle.
  if (!content.rows_persisted.empty() && inputs_.empty() && requests_.free_memory()) {
    inputs_.shrink_to_fit();
    std::vector<node::Input>().swap(stepping_inputs_);
    cache_.clear();
  }
  storage_.take_results(content, options_.state_part_bytes, woke_at_, inputs_);
  if (content.failure) take_failure(*std::move(content.failure));
  requests_.add_submissions(std::move(content.submissions));
  for (const OrderGiven& given : content.orders) given.done(obey(given.order));
  for (const auto& done : content.status_questions) done(status());
}

Ordered Host::obey(const Order& order) {
  const NodeId leader = node_of(raft().status().leader);
  Ordered ordered{.refusal = {}, .leader = leader, .leader_addresses = client_addresses(leader)};
  if (retire_until_) {
    ordered.refusal = Error{ErrorCode::ShuttingDown, "this node is shutting down; try another"};
    return ordered;
  }
  Decision decision = decide(order, node_, settings_.members, mail_->guests(),
                             reachable_nodes(raft(), settings_.self, *mail_));
  if (!decision.refusal && std::holds_alternative<FinalizeUpgrade>(order))
    decision.refusal = mail_->begin_finalization();
  if (const auto* init = std::get_if<Initialize>(&order); init != nullptr && !node_.awaits_operator())
    decision.refusal = mail_->initialize(*init);
  if (decision.input && std::holds_alternative<node::ConfirmCopy>(*decision.input))
    log_.warn("an operator has confirmed that the copy of the data directory lacks no write");
  if (const auto* takeover = std::get_if<TakeoverOrder>(&order))
    decision.refusal = mail_->take_over(*takeover);
  if (decision.input) inputs_.push_back(*std::move(decision.input));
  ordered.refusal = std::move(decision.refusal);
  return ordered;
}

/// The log says who belongs to the cluster, and the connections follow it.
void Host::follow_members() {
  const raft::Raft& raft = this->raft();
  if (raft.members() == followed_ && raft.proven_members().members == followed_settled_) return;
  followed_ = raft.members();
  followed_settled_ = raft.proven_members().members;
  settings_.members = mail_->follow(followed_, raft.proven_members());
}

/// Whether nobody else votes: there is nobody to hand over to, or to wait for.
bool Host::is_alone() const {
  const raft::Configuration& members = raft().members();
  return !members.is_joint() && members.voters == std::vector{options_.raft.self};
}

void Host::step(Now now) {
  if (inputs_.empty()) inputs_.emplace_back(node::TimerFired{});
  if (settings_.readmits)
    for (const NodeId guest : mail_->newcomers()) inputs_.emplace_back(node::GuestHeard{guest});
  // A connection that signal_busy() finds broken adds an input for the next step.
  stepping_inputs_.swap(inputs_);
  busy_signal_.begin_step(now.monotonic);
  node::NodeEffects effects = node_.step(now, std::move(stepping_inputs_), choices_);
  busy_signal_.end_step();
  feature_level_.store(std::max(feature_level_.load(), raft().members().level), std::memory_order_relaxed);
  const Instant stepped = read_monotonic();
  meter_.stepped(stepped - now.monotonic, effects);
  meter_.set_commits(node_.commit_counts());
  sender_.send(effects.send, *mail_, stepped, stepped + options_.forward_timeout);
  note_write(effects.write);
  storage_.perform(effects, node_, stepped);
  for (node::ClientReply& reply : effects.reply) requests_.respond(std::move(reply), stepped);
  for (const node::GroupEvents& happened : effects.events) react_to(happened);
  wake_at_ = effects.wake_at;
  retention_.check(node_, options_.retention.time, stepped, log_);
  clock_watch_.check(node_, now, log_);
}

void Host::signal_busy() {
  for (const NodeId member : followed_.members())
    if (member != options_.raft.self) sender_.send_pulse(busy_pulse_, member, *mail_);
}

void Host::note_write(const node::NodeWrite& write) {
  if (write.parts.empty()) return;
  if (write.is_current && current_with_ == PersistSeq{}) current_with_ = write.seq;
  if (write.must_sync) {
    pacing_.writes(write.seq);
    meter_.writes(write.seq, read_monotonic());
  }
  for (const node::Persist& part : write.parts)
    if (part.rows)
      for (TurnHook* hook : hooks_) hook->on_checkpoint(part.group);
}

void Host::react_to(const node::GroupEvents& happened) {
  const Instant now = read_monotonic();
  for (const node::Event& event : happened.events) {
    const auto* differs = std::get_if<node::StateDiffers>(&event);
    if (differs != nullptr && differs->is_outvoted) take_failure(settings_.outvoted(differs->index));
    if (const auto* lie = std::get_if<raft::Disbelieved>(std::get_if<raft::Event>(&event)))
      mail_->hang_up(lie->node, lie->what);
    if (const auto* deleted = std::get_if<node::SequenceDeleted>(&event)) deletions_.write(*deleted, now);
    meter_.happened(event, happened.group, now);
    events_.write(event, happened.group, group_count());
  }
}

NodeStatus Host::status() const {
  NodeStatus status = node_status(node_, options_, settings_, *mail_, meter_);
  for (const TurnHook* hook : hooks_) {
    hook->add_fills(status.fills);
    hook->add_status(status);
  }
  if (is_shutdown_announced_) {
    status.node.is_retiring = true;
    status.is_ready = false;
  }
  return status;
}

void Host::receive(wire::ReceivedEnvelope envelope) {
  log_.clock().hear(envelope.sent_at);
  for (auto& [entry, encoded, group] : envelope.entries) cache_.put(entry, std::move(encoded), group);
  storage_.hold_parts_of(envelope.input, group_count());
  inputs_.emplace_back(std::move(envelope.input));
}

bool Host::note_arriving_bytes(NodeId peer, Instant since) {
  if ((read_monotonic() - since) * 2 < options_.raft.heartbeat_interval) return false;
  inputs_.emplace_back(node::BytesArriving{peer});
  return true;
}

void Host::retire(std::string_view why) {
  if (retire_until_) return;
  log_.info("shutting down: draining requests and transferring leadership reason={}", why);
  retire_until_ = read_monotonic() + kRetireMax;
  inputs_.emplace_back(node::Retire{});
}

void Host::fail(Failure failure) {
  if (!inbox_.add(failure)) failed_(std::move(failure));
}

/// What the node holds in memory is still true, and the others can go on with it at once.
void Host::take_failure(Failure failure) {
  if (failure_) return;
  failure_ = std::move(failure);
  if (!is_alone()) log_.warn("fatal error: transferring leadership before exiting");
  retire_until_ = read_monotonic() + kFailedMax;
  inputs_.emplace_back(node::Retire{});
}

bool Host::is_retired(Instant now) const {
  if (!retire_until_) return false;
  if (now >= *retire_until_ || (failure_ && is_alone())) return true;
  if (!inputs_.empty() || requests_.count() > 0 || requests_.has_submissions()) return false;
  const bool has_handed_over = node_.count_led() == 0 || is_alone();
  return has_handed_over && !sender_.has_responses() && node_.count_waiting() == 0 &&
         std::ranges::all_of(hooks_, [](const TurnHook* hook) { return hook->is_drained(); });
}

void Host::leave() {
  storage_.drain();
  requests_.fail_all();
  deletions_.write_overdue(kNever);
  last_status_ = status();
  InboxContent late = inbox_.close();
  for (const Submission& submission : late.submissions) submission.done(has_stopped());
  for (const auto& done : late.status_questions) done(status());
  for (const OrderGiven& given : late.orders) given.done(obey(given.order));
  for (TurnHook* hook : hooks_) hook->after_step(read_monotonic());
}

void Host::submit(node::Ask content, node::WhenNotLeader when_not_leader, Instant deadline, CallerPtr caller,
                  std::function<void(Answered)> done) {
  Submission submission{std::move(content), when_not_leader,   std::move(done),
                        deadline,           std::move(caller), read_monotonic()};
  if (!inbox_.add(submission)) submission.done(has_stopped());
}

void Host::set_mark(std::string mark) {
  const std::lock_guard lock(mark_mutex_);
  mark_ = std::move(mark);
}

std::string Host::mark() const {
  const std::lock_guard lock(mark_mutex_);
  return mark_;
}

void Host::status(std::function<void(NodeStatus)> done) {
  if (!inbox_.add(done)) done(last_status_);
}

void Host::order(Order order, std::function<void(Ordered)> done) {
  OrderGiven given{std::move(order), std::move(done)};
  if (inbox_.add(given)) return;
  given.done({.refusal = node_has_stopped(), .leader = kNobody, .leader_addresses = {}});
}

}  // namespace pawl::real
