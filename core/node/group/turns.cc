#include "core/node/group/turns.h"

#include <algorithm>
#include <span>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/roots.h"
#include "core/machine/store/key_table.h"
#include "core/node/group/forwarding.h"

namespace pawl::node {
namespace {

/// Every change looks at all of them.
const tunable::Limit kTurnsMax({"limit.turns", 1024, 1, 4});
const tunable::Limit kTurnSpansMax({"limit.spans-of-turns", 65536, 1, 8});
/// For finding out which of a Pin's conditions are out of date.
const tunable::Limit kPinVisitsMax({"limit.visits-per-pin", 4096, 1, 8});

/// A delayed write must still be answered before a follower that forwarded it gives up.
Duration longest_turn(const Options& options) {
  return std::min(milliseconds(commit::kPinMsMax), Duration{options.forward_timeout.ns / 2});
}

/// How long a turn waits for the writes that were admitted before it.
Duration settling_time(const Options& options) { return {longest_turn(options).ns / 4}; }

std::uint64_t turn_owner_of(const machine::Request& request) {
  if (const auto* prepare = commit::request_as<commit::Prepare>(request)) return prepare->pin_owner;
  const store::Receipt* receipt = store::receipt_of(request.operation);
  return receipt == nullptr ? 0 : receipt->pin_owner;
}

/// Others wait for the messages that complete a transaction, and a lease for its renewal.
bool is_never_delayed(const machine::Request& request) {
  if (const auto* prepare = commit::request_as<commit::Prepare>(request)) return prepare->replaces != 0;
  return std::holds_alternative<machine::CommitOperation>(request.operation) ||
         std::holds_alternative<machine::LockRenew>(request.operation);
}

/// A comparison of values could need one that is not in memory.
bool is_known_to_hold(const machine::Condition& condition, const machine::StateMachine& state) {
  const auto* on_keys = std::get_if<machine::StoreCondition>(&condition);
  if (on_keys != nullptr && on_keys->compare->target == store::Target::Value) return false;
  return !state.keys().work().is_exhausted() && state.holds(condition) && !state.keys().work().is_exhausted();
}

/// Keys of the default space are also named within their partition key, all of which a hold may cover.
void add_turn_spans(const machine::Condition& condition, const commit::Spans& keys, commit::Spans& spans) {
  const std::string& name =
      std::visit([](const auto& it) -> const std::string& { return it.name; }, condition);
  for (commit::Span span : keys) {
    spans.push_back(span);
    if (!span.scope.empty() || name.empty()) continue;
    span.scope = machine::root_of(name);
    spans.push_back(std::move(span));
  }
}

}  // namespace

void Turns::order(bool may_delay, StepContext& ctx) {
  const auto is_about_turns = [](const Arrival& it) {
    const auto* request = std::get_if<machine::Request>(&it.content);
    if (request == nullptr || !std::holds_alternative<machine::CommitOperation>(request->operation))
      return false;
    const auto* abandon = commit::request_as<commit::Abandon>(*request);
    return abandon != nullptr ? abandon->node == 0 : commit::request_as<commit::Pin>(*request) != nullptr;
  };
  if (is_idle() && std::ranges::none_of(ctx.arrivals, is_about_turns)) return;
  const Instant now = ctx.now.monotonic;
  std::vector<Arrival> arrivals = std::exchange(ctx.arrivals, {});
  if (!may_delay) ctx.arrivals = clear(ctx);
  for (auto next = turns_.begin(); next != turns_.end();)
    if (const auto& [owner, turn] = *next++; !turn.waiter && turn.deadline <= now) {
      PAWL_SOMETIMES("turns.turn-expires");
      end_turn(owner, ctx);
    }
  for (Arrival& arrival : arrivals) {
    if (!is_about_turns(arrival)) {
      route(std::move(arrival), may_delay, ctx);
      continue;
    }
    const auto& request = std::get<machine::Request>(arrival.content);
    if (auto valid = machine::validate(request, ctx.options.request_limits); !valid) {
      ctx.respond(arrival.waiter, std::unexpected(std::move(valid.error())));
    } else if (const auto* abandon = commit::request_as<commit::Abandon>(request)) {
      end_turn(abandon->owner, ctx);
      ctx.respond(arrival.waiter, commit::reply({commit::Done{}}));
    } else if (may_delay && !kTurnsMax.is_reached_by(line_.size() + turns_.size()) &&
               !kTurnSpansMax.is_reached_by(count_spans())) {
      join_line(*commit::request_as<commit::Pin>(request), arrival.waiter, ctx);
    } else {
      ctx.refuse(arrival.waiter, ErrorCode::Overloaded, "too many transactions are waiting for a turn");
    }
  }
  while (std::exchange(has_turn_ended_, false)) retry_delayed(ctx);
}

void Turns::join_line(const commit::Pin& pin, const Waiter& waiter, StepContext& ctx) {
  // A repeated Pin replaces the first.
  end_turn(pin.owner, ctx);
  const machine::StateMachine& state = ctx.state.machine();
  const store::Work::Budget budget(state.keys().work(), kPinVisitsMax.cap(ctx.options.visits_max));
  Turn turn{.rank = {pin.age, pin.owner},
            .spans = {},
            .length = std::min(milliseconds(pin.duration_ms), longest_turn(ctx.options)),
            .waiter = waiter,
            // Long enough for the oldest to see the current turn end.
            .deadline = ctx.now.monotonic + longest_turn(ctx.options) + settling_time(ctx.options)};
  // Release 0.1 sends claims instead, and gets no turn.
  for (const machine::Condition& condition :
       pin.reads ? std::span(pin.reads->conditions) : std::span<const machine::Condition>()) {
    const commit::Spans spans = commit::key_spans_of(condition);
    if (pin.covers_all || reserved_.overlaps(spans) || state.ledger().conflicts(spans) ||
        !is_known_to_hold(condition, state))
      add_turn_spans(condition, spans, turn.spans);
  }
  if (turn.spans.empty()) return ctx.respond(waiter, commit::reply({commit::Done{}}));
  has_line_changed_ = true;
  line_.emplace(turn.rank, std::move(turn));
}

void Turns::end_turn(std::uint64_t owner, StepContext& ctx) {
  std::optional<Waiter> waiter;
  if (const auto ended = turns_.extract(owner)) {
    reserved_.remove(ended.mapped().spans);
    waiter = ended.mapped().waiter;
    if (waiter) --untold_;
    has_turn_ended_ = has_line_changed_ = true;
  } else if (const auto it = std::ranges::find(line_, owner, [](const auto& in) { return in.first.second; });
             it != line_.end()) {
    waiter = it->second.waiter;
    line_.erase(it);
    has_line_changed_ = true;
  }
  if (waiter) ctx.refuse(*waiter, ErrorCode::Overloaded, "the turn ended before it began");
}

void Turns::route(Arrival arrival, bool may_delay, StepContext& ctx) {
  const auto* request = std::get_if<machine::Request>(&arrival.content);
  if (request == nullptr || !may_delay || is_never_delayed(*request) || is_idle())
    return ctx.arrivals.push_back(std::move(arrival));
  // The proposer refuses it.
  if (!machine::validate(*request, ctx.options.request_limits))
    return ctx.arrivals.push_back(std::move(arrival));
  const std::uint64_t owner = turn_owner_of(*request);
  const auto* prepare = commit::request_as<commit::Prepare>(*request);
  // A hold can cover more than its keys. If it stopped a read of the turn's owner while the transaction's
  // next Prepare waited for that owner's turn in another group, both would wait until the turn expired.
  commit::Spans written = prepare != nullptr ? commit::spans_of(*request) : commit::key_spans_of(*request);
  std::erase_if(written, [](const commit::Span& it) { return !it.writes; });
  // Only a pipeline has an order to keep, and it has neither Prepares nor reruns.
  const bool has_order = prepare == nullptr && owner == 0 && arrival.connection != kNoPipeline;
  commit::Spans order = has_order ? commit::spans_of(*request) : commit::Spans{};
  if (!must_wait(written, owner) && !is_behind_delayed(arrival, order)) {
    if (turns_.contains(owner)) end_turn(owner, ctx);
    return ctx.arrivals.push_back(std::move(arrival));
  }
  if (prepare != nullptr && !prepare->wait)
    return ctx.respond(arrival.waiter, commit::reply({commit::Vote{.busy = true}}));
  // `may_delay` does not count what arrives in this step.
  const std::uint64_t bytes = bytes_of(arrival.content);
  if (delayed_bytes_ + bytes > ctx.options.waiting_bytes_max / 4 * 3)
    return ctx.refuse(arrival.waiter, ErrorCode::Overloaded, "too many pending requests; retry later");
  PAWL_SOMETIMES("turns.write-is-delayed");
  order = commit::in_waiting_order(std::move(order));
  delayed_writes_.add(written);
  DelayedOrder& of_node = delayed_order_[arrival.waiter.peer];
  of_node.by_connection[arrival.connection].add(order);
  of_node.all.add(order);
  delayed_bytes_ += bytes;
  delayed_.push_back(std::move(arrival));
}

bool Turns::is_behind_delayed(const Arrival& arrival, const commit::Spans& order) const {
  const auto of_node = delayed_order_.find(arrival.waiter.peer);
  if (of_node == delayed_order_.end() || !of_node->second.all.overlaps(order)) return false;
  const auto has_delayed = [&](ConnectionId connection) {
    const auto found = of_node->second.by_connection.find(connection);
    return found != of_node->second.by_connection.end() && found->second.overlaps(order);
  };
  return arrival.connection == kAnyConnection || has_delayed(kAnyConnection) ||
         has_delayed(arrival.connection);
}

std::uint64_t Turns::count_spans() const {
  std::uint64_t count = 0;
  for (const auto& [owner, turn] : turns_) count += turn.spans.size();
  for (const auto& [rank, turn] : line_) count += turn.spans.size();
  return count;
}

/// A transaction that has a turn waits only for older ones, so two never wait for each other.
bool Turns::must_wait(const commit::Spans& written, std::uint64_t owner) const {
  if (!reserved_.overlaps(written)) return false;
  const auto own = turns_.find(owner);
  if (own == turns_.end()) return true;
  commit::SpanSet keys;
  keys.add(written);
  return std::ranges::any_of(turns_, [&](const auto& it) {
    return it.second.rank < own->second.rank && keys.overlaps(it.second.spans);
  });
}

void Turns::retry_delayed(StepContext& ctx) {
  delayed_writes_ = {};
  delayed_order_.clear();
  delayed_bytes_ = 0;
  for (Arrival& write : std::exchange(delayed_, {})) route(std::move(write), true, ctx);
  PAWL_CHECK(delayed_.empty() || !turns_.empty() || has_turn_ended_);
}

void Turns::start_turns(StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  const auto is_late = [&](const auto& it) { return it.second.deadline <= now; };
  if (std::exchange(has_line_changed_, false) || std::ranges::any_of(line_, is_late)) {
    commit::SpanSet wanted_by_older;
    for (auto next = line_.begin(); next != line_.end();) {
      const auto place = next++;
      Turn& turn = place->second;
      // A new turn must not prolong the wait of a write.
      if (!reserved_.overlaps(turn.spans) && !wanted_by_older.overlaps(turn.spans) &&
          !delayed_writes_.overlaps(turn.spans)) {
        reserved_.add(turn.spans);
        turn.deadline = now + settling_time(ctx.options);
        turn.after = ctx.raft.last_index();
        ++untold_;
        turns_.emplace(turn.rank.second, std::move(turn));
        line_.erase(place);
      } else if (turn.deadline <= now) {
        PAWL_SOMETIMES("turns.wait-in-line-ends-without-a-turn");
        ctx.refuse(*turn.waiter, ErrorCode::Overloaded, "older transactions are still using the keys");
        line_.erase(place);
      } else {
        wanted_by_older.add(turn.spans);
      }
    }
  }
  if (untold_ == 0) return;
  for (auto& [owner, turn] : turns_) {
    if (!turn.waiter || (!is_ready(turn, ctx) && now < turn.deadline)) continue;
    PAWL_SOMETIMES("turns.turn-begins");
    ctx.respond(*std::exchange(turn.waiter, std::nullopt), commit::reply({commit::Done{}}));
    turn.deadline = now + turn.length;
    --untold_;
  }
}

/// Whether a snapshot taken now includes every write that was admitted before the turn.
bool Turns::is_ready(const Turn& turn, const StepContext& ctx) {
  const commit::Ledger& ledger = ctx.state.machine().ledger();
  return ctx.state.index() >= turn.after && !ledger.conflicts(turn.spans, commit::Ledger::Against::Writes) &&
         !ledger.is_queued(turn.spans);
}

std::vector<Arrival> Turns::clear(StepContext& ctx) {
  Turns all = std::exchange(*this, {});
  const auto refuse = [&](const Turn& turn) {
    if (turn.waiter) ctx.refuse(*turn.waiter, ErrorCode::Overloaded, "the leader has ended all turns");
  };
  for (const auto& [owner, turn] : all.turns_) refuse(turn);
  for (const auto& [rank, turn] : all.line_) refuse(turn);
  return std::move(all.delayed_);
}

Instant Turns::wake_at(const StepContext& ctx) const {
  Instant next = kNever;
  for (const auto& [owner, turn] : turns_)
    next = std::min(next,
                    turn.waiter && is_ready(turn, ctx) ? ctx.now.monotonic + microseconds(1) : turn.deadline);
  for (const auto& [rank, turn] : line_) next = std::min(next, turn.deadline);
  return next;
}

}  // namespace pawl::node
