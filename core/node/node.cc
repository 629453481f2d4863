#include "core/node/node.h"

#include <algorithm>
#include <iterator>

#include "core/base/check.h"
#include "core/base/groups.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/node/commit/coordinator.h"

namespace pawl::node {
namespace {

/// What an election costs the nodes together, at most.
constexpr Duration kElectionWork = microseconds(100);

/// What one step spends on applying entries before it lets heartbeats and other groups go on.
const tunable::Limit kAppliedWorkPerStep({"limit.applied-work-per-step", 32768, 8, 64});

/// Groups neither change their members nor end a change by themselves, but as the steward says.
Options options_of(GroupId id, Options options) {
  options.raft.promotes_learners = id == kFirstGroup;
  options.raft.ends_changes = id != kFirstGroup || options.groups == 1;
  options.raft.wakes_late = id != kFirstGroup;
  return options;
}

/// `count` is of those of which it is true.
void recount(bool& was, bool is, std::uint64_t& count) {
  if (std::exchange(was, is) != is) is ? ++count : --count;
}

template <class Item>
void move_to(std::vector<Item>& to, std::vector<Item>& from) {
  if (to.empty()) return to.swap(from);
  to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
}

}  // namespace

Node::Node(const Options& options, std::vector<Boot> boots, Now now, Choices& choices)
    : options_(options),
      cache_(options.cache_bytes, options.groups),
      disk_quota_(options.groups),
      clocks_(options.raft.self),
      pipelines_(options),
      liveness_(options.raft.election_timeout, options.probation_doublings_max),
      windows_{LinkWindow(options.raft), LinkWindow(options.raft)},
      placement_(options.raft.members, options.groups, options.replicas),
      disk_(options.disk),
      round_at_(now.monotonic),
      coordinator_(Coordinator()) {
  PAWL_CHECK(options.groups >= 1 && options.groups <= kGroupsMax);
  PAWL_CHECK(boots.size() <= options.groups && options.replicas >= 1);
  places_.reserve(options.groups);
  for (GroupId id; id.value < options.groups; id = id.next()) {
    Boot boot = id.value < boots.size() ? std::move(boots[id.value]) : Boot{};
    places_.push_back({.group = Group(options_of(id, options), std::move(boot), now, choices.of_group(id)),
                       .keep_until = now.monotonic});
  }
  level_ = highest_level();
  if (options.group_minimum) {
    pools_.emplace(limits_in(options), *options.group_minimum, options.groups);
    for (GroupId id; id.value < options.groups; id = id.next()) record_usage(id, {});
  }
  // Who would be handed a group anyway has time to win it first.
  const Duration head_start =
      options.raft.election_timeout + kElectionWork * static_cast<std::int64_t>(options.groups);
  follow_placement();
  for (GroupId id; id.value < options.groups; id = id.next()) {
    update_quota(id);
    const Instant election_at = raft_of(id).status().election_at;
    const bool gives_way =
        id != kFirstGroup && placement_.leader_of(id) != options.raft.self && election_at != kNever;
    set_timer(id, gives_way ? election_at + head_start : now.monotonic);
  }
}

const CommitCounts& Node::commit_counts() const { return coordinator_->counts(); }

std::uint64_t Node::count_waiting() const {
  return std::max({waiting_count_, coordinator_->task_count(), pipelines_.count()});
}

ClockReport Node::clock_report(Now now) const {
  const Calendar& clocks = places_.size() == 1 ? group(kFirstGroup).clocks() : clocks_;
  ClockReport report = clocks.report(now, raft_of(kFirstGroup).members().voters);
  WallTime latest = report.median;
  for (const Place& place : places_) latest = std::max(latest, place.group.machine().calendar());
  report.timestamps_ahead = latest - std::max(report.median, WallTime{});
  return report;
}

NodeEffects Node::step(Now now, std::vector<Input>&& inputs, Choices& choices, Witness* witness) {
  NodeEffects effects;
  Work work{.now = now, .choices = choices, .witness = witness, .effects = effects};
  pipelines_.admit(now.monotonic, inputs, effects.reply);
  if (places_.size() == 1) {
    step_the_only(std::move(inputs), work);
    post(work);
  } else {
    for (Input& input : inputs) route(input, work);
    inputs.clear();
    // After the inputs: a pulse that waited while this node was paused counts before its sender is missed.
    make_rounds(work);
    find_due(now.monotonic);
    step_due(work);
    for (const LinkWindow* window : {&windows_.proposals, &windows_.forwards})
      if (const auto ready = window->ready_group(now.monotonic)) make_due(*ready);
    post(work);
    effects.wake_at = std::min(round_at_, liveness_.next_expiry());
    if (!timers_.empty()) effects.wake_at = std::min(effects.wake_at, timers_.top().first);
    if (!due_.empty() || !later_.empty()) effects.wake_at = now.monotonic;
    effects.wake_at = std::max(effects.wake_at, now.monotonic);
  }
  pipelines_.order(now.monotonic, effects.reply);
  if (pipelines_.needs_step()) effects.wake_at = std::min(effects.wake_at, now.monotonic + microseconds(1));
  if (!effects.write.parts.empty()) finish_write(work);
  if (cache_.trim()) effects.wake_at = std::min(effects.wake_at, now.monotonic + microseconds(100));
  return effects;
}

void Node::note_step_time(Instant from, Instant until) {
  if (until - from <= options_.raft.heartbeat_interval) return;
  PAWL_SOMETIMES("node.step-takes-longer-than-a-heartbeat");
  stall_ = {from, until};
  liveness_.discount(stall_);
}

/// All is meant for it, and its heartbeats say who is alive. Who could lead only pulses say.
void Node::step_the_only(std::vector<Input>&& inputs, Work& work) {
  Place& place = places_.front();
  const Instant now = work.now.monotonic;
  for (const Input& input : inputs) overhear(input, work);
  const bool has_rounds = !raft_of(kFirstGroup).settled_members().members.annex.empty() ||
                          disk_quota_.is_reached() || tight_since_ != kNever ||
                          liveness_.has_tight_peer(now) || !options_.zone.empty() ||
                          liveness_.has_peer_with_zone();
  if (has_rounds) {
    is_retiring_ = place.group.is_retiring();
    make_rounds(work);
    std::ranges::move(std::exchange(place.inputs, {}), std::back_inserter(inputs));
  }
  step_group(kFirstGroup, std::move(inputs), work);
  work.effects.wake_at = has_rounds ? std::min(place.wake_at, round_at_) : place.wake_at;
}

void Node::give(GroupId id, Input&& input) {
  places_[id.value].inputs.push_back(std::move(input));
  make_due(id);
}

void Node::make_due(GroupId id) {
  if (!std::exchange(places_[id.value].is_due, true)) due_.push_back(id);
}

/// News for thousands of groups must not make one step long. Group 0 never waits.
void Node::leave_for_later(GroupId id) {
  if (id == kFirstGroup) return make_due(id);
  if (!std::exchange(places_[id.value].is_for_later, true)) later_.push_back(id);
}

void Node::set_timer(GroupId id, Instant wake_at) {
  Place& place = places_[id.value];
  place.wake_at = wake_at;
  if (wake_at >= place.timer_at) return;
  place.timer_at = wake_at;
  timers_.emplace(wake_at, id);
}

void Node::take_timers(Instant now) {
  while (!timers_.empty() && timers_.top().first <= now) {
    const auto [at, id] = timers_.top();
    timers_.pop();
    Place& place = places_[id.value];
    if (at != place.timer_at) continue;
    place.timer_at = kNever;
    if (place.wake_at > now) {
      set_timer(id, place.wake_at);
    } else if (id == kFirstGroup || place.waiting_count > 0 || raft_of(id).status().election_at > now) {
      leave_for_later(id);
    } else {
      recount(place.campaigns, false, campaign_count_);
      restless_.push_back(id);
    }
  }
}

void Node::find_due(Instant now) {
  take_timers(now);
  // Thousands of elections at once would each take longer than anybody waits for one.
  for (std::uint64_t count = campaign_count_; count < options_.elections_max && !restless_.empty();
       restless_.pop_front()) {
    if (places_[restless_.front().value].wake_at > now) continue;
    make_due(restless_.front());
    ++count;
  }
  for (std::uint64_t count = 0; count < options_.groups_per_step && !later_.empty(); later_.pop_front()) {
    // Even if it has taken a step meanwhile: with a second place in the queue, it would delay the others.
    places_[later_.front().value].is_for_later = false;
    make_due(later_.front());
    ++count;
  }
  PAWL_SOMETIMES("node.groups-wait-for-a-later-step", !later_.empty());
}

void Node::step_due(Work& work) {
  // Who is given something meanwhile is due in the next step.
  std::vector<GroupId> due = std::exchange(due_, {});
  std::ranges::sort(due);
  PAWL_SOMETIMES("node.groups-share-a-step", due.size() > 1);
  for (const GroupId id : due) {
    Place& place = places_[id.value];
    place.is_due = false;
    // That wakes nobody.
    if (std::exchange(place.room_bytes, room_bytes_) != room_bytes_)
      place.inputs.emplace(place.inputs.begin(), DiskRoom{room_bytes_});
    step_group(id, std::move(place.inputs), work);
    set_timer(id, place.wake_at);
    if (place.group.rests()) place.inputs.shrink_to_fit();
  }
}

void Node::step_group(GroupId id, std::vector<Input>&& inputs, Work& work) {
  Place& place = places_[id.value];
  if (pools_) place.group.set_limits(pools_->limits_of(id));
  if (work.witness != nullptr) work.witness->before_step(id, inputs);
  machine::Allowance allowance = allowance_of(id, work);
  const std::uint64_t allowed = allowance.visits;
  const Shared shared{.seq = next_seq_,
                      .liveness = id == kFirstGroup ? nullptr : &liveness_,
                      .level = level_,
                      .clocks = places_.size() == 1 ? nullptr : &clocks_,
                      .disk_allowance = disk_quota_.allowance_of(id),
                      .allowance = &allowance,
                      .peers = &liveness_,
                      .stall = stall_,
                      .group = id,
                      .read_mail = &work.read_mail,
                      .windows = &windows_};
  Effects did = place.group.step(work.now, std::move(inputs), work.choices.of_group(id), shared);
  if (work.witness != nullptr) work.witness->after_step(id, did);
  place.wake_at = did.wake_at;
  work.applied_work += allowed - allowance.visits;
  work.has_given_turn = work.has_given_turn || (place.is_applying && allowance.allows_ranges);
  if (place.is_applying && (allowance.allows_ranges || !place.group.has_entries_to_apply())) {
    std::erase(applying_, id);
    place.is_applying = false;
  }
  if (place.group.has_entries_to_apply() && !std::exchange(place.is_applying, true)) applying_.push_back(id);
  waiting_count_ -= std::exchange(place.waiting_count, place.group.count_waiting());
  waiting_count_ += place.waiting_count;
  const raft::Role role = place.group.raft().role();
  recount(place.leads, role == raft::Role::Leader, led_count_);
  recount(place.campaigns, role == raft::Role::PreCandidate || role == raft::Role::Candidate,
          campaign_count_);
  if (pools_) record_usage(id, did.persist ? did.persist->log.append : std::span<const raft::Entry>());
  update_quota(id);
  level_ = std::max(level_, place.group.raft().members().level);
  coordinator_->observe(id, place.leads, place.group.machine());
  gather(id, std::move(did), work);
}

/// Every group gets a little, so that none waits for another's large entry.
machine::Allowance Node::allowance_of(GroupId id, const Work& work) const {
  const std::uint64_t all = kAppliedWorkPerStep.value();
  const bool is_next =
      applying_.empty() ? work.applied_work < all : applying_.front() == id && !work.has_given_turn;
  kAppliedWorkPerStep.note_use(work.applied_work);
  if (!is_next) return {.visits = all / 8, .allows_ranges = false};
  return {.visits = std::max(all - std::min(all, work.applied_work), all / 8)};
}

/// Values count against the memory quota only up to the size of the cache.
void Node::update_quota(GroupId id) {
  const machine::StateMachine& state = group(id).machine();
  disk_quota_.record(id, {.data_bytes = state.sequence_bytes(),
                          .pending_bytes = group(id).waiting_bytes(),
                          .free_form_keys = state.answered().free_form_count()});
  if (!options_.evicts()) return;
  cache_.set_evictable(id, group(id).machine().store_usage().evictable_bytes);
  Resources limits = limits_in(options_);
  limits.sequence_bytes += cache_.overflow();
  if (pools_) return pools_->set_sequence_capacity(limits.sequence_bytes);
  places_[id.value].group.set_limits(limits);
}

void Node::record_usage(GroupId id, std::span<const raft::Entry> appended) {
  Pools::Step step{.usage = group(id).usage(),
                   .log_base = raft_of(id).log().base().index,
                   .appended_entries = appended.size()};
  for (const raft::Entry& entry : appended) step.appended_bytes += entry.bytes;
  pools_->record(id, step);
}

void Node::gather(GroupId id, Effects&& did, Work& work) {
  NodeEffects& effects = work.effects;
  if (did.persist) effects.write.parts.emplace_back(*std::move(did.persist)).group = id;
  if (id == kFirstGroup && effects.send.empty()) effects.send.swap(did.send);
  for (Envelope& envelope : did.send) {
    if (id == kFirstGroup) {
      move_to(mail_to(envelope.to, effects.send), envelope.messages);
    } else {
      work.mail.emplace_back(id, std::move(envelope));
    }
  }
  for (ReadRows& wanted : did.read) effects.read.emplace_back(wanted).group = id;
  if (!did.load.empty()) effects.load.push_back({std::move(did.load), id});
  for (CachedValue& value : did.cached) cache_.add(std::move(value));
  if (!did.events.empty()) effects.events.push_back({id, std::move(did.events)});
  move_to(effects.discard, did.discard);
  const auto is_internal = [](const ClientReply& it) { return Coordinator::owns(it.client); };
  if (listings_.empty() && std::ranges::none_of(did.reply, is_internal))
    return move_to(effects.reply, did.reply);
  for (ClientReply& reply : did.reply) {
    if (is_internal(reply)) {
      coordinator_->on_reply(std::move(reply), options_, work.now.monotonic);
      pass_on_coordinator_output(work);
    } else if (listings_.contains(reply.client)) {
      take_part_of_listing(std::move(reply), work);
    } else {
      effects.reply.push_back(std::move(reply));
    }
  }
}

/// Messages are large and may be thousands: each is moved once, to where there is room for all.
void Node::post(Work& work) {
  for (auto& [peer, round] : work.read_mail) mail_to(peer, work.effects.send).emplace_back(std::move(round));
  std::map<NodeId, std::size_t> counts;
  for (const auto& [id, envelope] : work.mail) counts[envelope.to] += 1 + envelope.messages.size();
  for (const auto& [peer, count] : counts) {
    std::vector<PeerMessage>& mail = mail_to(peer, work.effects.send);
    mail.reserve(mail.size() + count);
  }
  for (auto& [id, envelope] : work.mail) {
    std::vector<PeerMessage>& mail = mail_to(envelope.to, work.effects.send);
    mail.emplace_back(About{id});
    move_to(mail, envelope.messages);
  }
}

void Node::finish_write(Work& work) {
  NodeWrite& write = work.effects.write;
  write.seq = std::exchange(next_seq_, next_seq_.next());
  write.must_sync = std::ranges::any_of(write.parts, &Persist::must_sync);
  if (options_.raft.may_be_old) {
    while (first_in_doubt_.value < places_.size() && raft_of(first_in_doubt_).holds_its_promises())
      first_in_doubt_ = first_in_doubt_.next();
    write.is_current = first_in_doubt_.value == places_.size();
  }
  if (places_.size() == 1) return;
  PAWL_SOMETIMES("node.groups-share-a-write", write.parts.size() > 1);
  std::uint64_t bytes = 0;
  for (const Persist& part : write.parts) {
    writers_.emplace_back(write.seq, part.group);
    for (const raft::Entry& entry : part.log.append) bytes += entry.bytes;
  }
  if (write.must_sync) disk_.writes(work.now.monotonic, write.seq, bytes);
}

}  // namespace pawl::node
