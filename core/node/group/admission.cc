// What becomes of requests that arrive: a leader puts all of a step into one entry and all queries behind one
// read barrier; another node refuses or forwards. What cannot be served is refused before anything happened.

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/clock/hybrid.h"
#include "core/node/group/group.h"

namespace pawl::node {
namespace {

std::vector<Origin> origins_of(const std::vector<Waiter>& waiters) {
  std::vector<Origin> origins;
  for (std::uint32_t position = 0; position < waiters.size(); ++position) {
    const Waiter& it = waiters[position];
    if (it.peer == kNobody) continue;
    Origin* run = origins.empty() ? nullptr : &origins.back();
    if (run != nullptr && run->node == it.peer && run->life == it.forwarded_life &&
        run->first_id + run->count == it.forwarded_id && run->position + run->count == position)
      ++run->count;
    else
      origins.push_back({it.peer, it.forwarded_life, it.forwarded_id, position, 1});
  }
  return origins;
}

}  // namespace

void Group::admit(Work& work) {
  take_held(work);
  const raft::Status status = raft_.status();
  const Instant now = work.now.monotonic;
  std::erase_if(work.arrivals, [&](const Arrival& it) {
    if (now < it.deadline) return false;
    refuse(it.waiter, ErrorCode::TimedOut, "the deadline passed while the request was queued", work);
    return true;
  });
  if (keeps_waiting(status, now)) hold_back(status, work);
  if (is_retiring_) {
    PAWL_SOMETIMES("node.refuses-because-it-leaves");
    for (const Arrival& arrival : work.arrivals) {
      refuse(arrival.waiter, ErrorCode::ShuttingDown, "this node is shutting down; try another node", work);
    }
  } else if (status.role == raft::Role::Leader) {
    waiting_term_ = status.term;
    admit_as_leader(work);
  } else {
    for (Arrival& arrival : work.arrivals) admit_elsewhere(arrival, status, work);
  }
}

void Group::admit_as_leader(Work& work) {
  Draft draft;
  const auto changes = static_cast<std::uint64_t>(std::ranges::count_if(
      work.arrivals, [](const Arrival& it) { return std::holds_alternative<machine::Request>(it.content); }));
  draft.command.requests.reserve(std::min(changes, options_.entry_requests_max));
  draft.waiters.reserve(draft.command.requests.capacity());
  for (Arrival& arrival : work.arrivals) {
    if (auto* query = std::get_if<machine::Query>(&arrival.content)) {
      if (auto valid = machine::validate(*query, options_.request_limits); !valid) {
        PAWL_SOMETIMES("node.refuses-an-invalid-query");
        PAWL_SOMETIMES("node.refuses-a-query-for-its-own-limits", machine::validate(*query).has_value());
        answer(arrival.waiter, std::unexpected(std::move(valid.error())), work);
      } else {
        add_query(draft, {arrival.waiter, std::move(*query)}, work);
      }
    } else {
      add_to_draft(draft, arrival, work);
    }
  }
  propose(draft, work);
  if (!work.queries.empty()) begin_read(std::move(work.queries), work.now.monotonic);
}

void Group::add_query(const Draft& draft, WaitingQuery query, Work& work) {
  if (count_waiting(draft, work) < options_.waiting_count_max)
    return work.queries.push_back(std::move(query));
  PAWL_SOMETIMES("node.refuses-a-query-too-many-wait");
  ++work.refused;
  refuse(query.waiter, ErrorCode::Overloaded, "too many pending requests; retry later", work);
}

/// Those of this step included, and those who are held back while leadership is handed over.
std::uint64_t Group::count_waiting(const Draft& draft, const Work& work) const {
  return waiting_.count() + awaiting_.count() + held_.size() + draft.waiters.size() + work.queries.size();
}

void Group::add_to_draft(Draft& draft, Arrival& arrival, Work& work) {
  auto& request = std::get<machine::Request>(arrival.content);
  if (raft_.last_index().value >= kRequestIndexMax) {
    refuse(arrival.waiter, ErrorCode::Overloaded,
           "the Raft log index has reached its maximum: no more writes are possible", work);
    return;
  }
  if (auto valid = machine::validate(request, options_.request_limits); !valid) {
    PAWL_SOMETIMES("node.refuses-an-invalid-request");
    PAWL_SOMETIMES("node.refuses-a-request-that-the-log-could-hold", machine::validate(request).has_value());
    answer(arrival.waiter, std::unexpected(std::move(valid.error())), work);
    return;
  }
  auto* renew = std::get_if<machine::LockRenew>(&request.operation);
  const machine::Lock* holder = renew == nullptr ? nullptr : find_holder(*renew);
  if (holder != nullptr && renew_in_memory(request, *holder, work.now.monotonic)) {
    const machine::LockAwait looked_up{.name = renew->name, .token = renew->token};
    return add_query(draft, {arrival.waiter, looked_up}, work);
  }
  if (disk_.is_full() || disk_.is_behind()) {
    PAWL_SOMETIMES("node.refuses-changes-its-disk-is-full", disk_.is_full());
    PAWL_SOMETIMES("node.refuses-changes-its-disk-is-behind", disk_.is_behind());
    refuse(arrival.waiter, ErrorCode::Overloaded,
           disk_.is_full() ? "nothing was changed: the leader's disk is full; free disk space on the leader"
                           : "nothing was changed: the leader's disk is too slow; retry later",
           work);
    return;
  }
  if (!machine_.has_room_for(request, options_.quota)) {
    PAWL_SOMETIMES("node.refuses-what-finds-no-room");
    ++work.refused;
    refuse(arrival.waiter, ErrorCode::Overloaded,
           "nothing was changed: the memory quota for sequences or locks is reached; delete some, or restart "
           "the nodes with a larger --quota-mb",
           work);
    return;
  }
  const std::uint64_t bytes = machine::size_bytes(request);
  const std::uint64_t waiting = count_waiting(draft, work);
  const bool is_too_much = waiting_.bytes() + held_bytes_ + draft.bytes + bytes > options_.waiting_bytes_max;
  if (is_too_much || waiting >= options_.waiting_count_max) {
    PAWL_SOMETIMES("node.refuses-a-request-too-many-bytes-wait", is_too_much);
    PAWL_SOMETIMES("node.refuses-a-request-too-many-wait", waiting >= options_.waiting_count_max);
    ++work.refused;
    refuse(arrival.waiter, ErrorCode::Overloaded, "too many pending requests; retry later", work);
    return;
  }
  const bool is_full =
      draft.waiters.size() >= options_.entry_requests_max || draft.bytes + bytes > options_.entry_bytes_max;
  PAWL_SOMETIMES("node.entry-is-full-of-requests", draft.waiters.size() >= options_.entry_requests_max);
  PAWL_SOMETIMES("node.entry-is-full-of-bytes",
                 !draft.waiters.empty() && draft.bytes + bytes > options_.entry_bytes_max);
  if (is_full) propose(draft, work);
  // The entry that it will be in.
  const LogIndex next = raft_.last_index().next();
  if (renew != nullptr) {
    renew->is_generous = true;
    const machine::LockRowKey key{.name = renew->name, .token = renew->token};
    if (!lease_book_.has(key)) {
      lease_book_.renews(key, next);
    } else if (holder == nullptr) {
      // Something under way was taken for its end, and may not be.
      const machine::Lock* claim = machine_.locks().find(key);
      if (claim != nullptr)
        lease_book_.tell(*claim, clock_.read(work.now.monotonic) + machine::with_drift(renew->lease));
    }
  }
  if (const auto* release = std::get_if<machine::LockRelease>(&request.operation))
    lease_book_.releases({release->name, release->token}, next);
  draft.command.requests.push_back(std::move(request));
  draft.waiters.push_back(arrival.waiter);
  draft.bytes += bytes;
}

void Group::propose(Draft& draft, Work& work) {
  Draft entry = std::exchange(draft, Draft{});
  if (entry.waiters.empty()) return;
  const Instant now = work.now.monotonic;
  Command stamped = begin_command(work.now);
  stamped.requests = std::move(entry.command.requests);
  // It stays in memory for long, and room was made for those who were refused, too.
  stamped.requests.shrink_to_fit();
  stamped.origins = origins_of(entry.waiters);
  auto command = std::make_shared<const Command>(std::move(stamped));
  const auto index = raft_.propose(now, std::move(command), static_cast<std::uint32_t>(entry.bytes));
  // Who hands leadership over is leaving, and has refused before it came to this.
  PAWL_CHECK(index.has_value());
  PAWL_SOMETIMES("node.requests-share-an-entry", entry.waiters.size() > 1);
  PAWL_SOMETIMES("node.entries-are-under-way-together", waiting_.has_entries());
  waiting_.add(WaitingEntry{*index, waiting_term_, entry.bytes, std::move(entry.waiters)});
}

void Group::begin_read(std::vector<WaitingQuery> queries, Instant now) {
  const auto ticket = raft_.begin_read(now);
  PAWL_CHECK(ticket.has_value());
  PAWL_SOMETIMES("node.queries-share-a-barrier", queries.size() > 1);
  waiting_.add(WaitingReads{*ticket, std::move(queries)});
}

void Group::admit_elsewhere(Arrival& arrival, const raft::Status& status, Work& work) {
  const bool can_forward = arrival.when_not_leader == WhenNotLeader::Forward && status.leader != kNobody &&
                           arrival.waiter.peer == kNobody;
  if (!can_forward) {
    PAWL_SOMETIMES("node.refuses-and-names-the-leader", status.leader != kNobody);
    PAWL_SOMETIMES("node.refuses-and-knows-no-leader", status.leader == kNobody);
    PAWL_SOMETIMES("node.refuses-to-forward-what-was-forwarded", arrival.waiter.peer != kNobody);
    PAWL_SOMETIMES("node.cannot-forward-without-a-leader",
                   arrival.when_not_leader == WhenNotLeader::Forward && status.leader == kNobody);
    refuse(arrival.waiter, ErrorCode::NotLeader, "this node is not the leader; try another node", work);
    return;
  }
  // On its way to the leader a request that no node takes may become one that all do: 0 is 1 where bytes
  // leave it out.
  const auto judged = std::visit(
      [&](const auto& it) { return machine::validate(it, options_.request_limits); }, arrival.content);
  if (!judged) {
    PAWL_SOMETIMES("node.does-not-forward-what-is-invalid");
    answer(arrival.waiter, std::unexpected(judged.error()), work);
    return;
  }
  if (forwarded_out_.waiting_count() >= options_.waiting_count_max ||
      forwarded_out_.waiting_bytes() + bytes_of(arrival.content) > options_.waiting_bytes_max) {
    PAWL_SOMETIMES("node.refuses-to-forward-too-many-wait");
    ++work.refused;
    refuse(arrival.waiter, ErrorCode::Overloaded, "too many pending requests; retry later", work);
    return;
  }
  PAWL_SOMETIMES("node.forwards-a-query", std::holds_alternative<machine::Query>(arrival.content));
  PAWL_SOMETIMES("node.forwards-a-request", std::holds_alternative<machine::Request>(arrival.content));
  std::vector<PeerMessage>& mail = work.mail_to(status.leader);
  // Those behind it mostly go the same way, and an answer to the leader with them.
  mail.reserve(work.arrivals.size() + 1);
  const Instant now = work.now.monotonic;
  mail.emplace_back(forwarded_out_.begin(now, std::min(now, arrival.since), arrival.waiter.client,
                                         status.leader, status.term, std::move(arrival.content),
                                         arrival.deadline));
}

/// With what a leader writes on its entries.
Command Group::begin_command(Now now) const {
  const ClusterTime time = clock_.read(now.monotonic);
  const Calendar::Shown last{.wall = machine_.calendar(), .ago = time - applied_time_};
  const Calendar::Reading shown = calendar_.read(now, raft_.members().voters, last);
  Command command{
      .now = time, .wall = shown.wall, .retention = options_.retention, .is_one_clock = shown.is_one_clock};
  const std::int64_t wall = hybrid_time_of(command);
  command.logical = static_cast<std::uint64_t>(clock::HybridClock(newest_hybrid_time()).tick(wall) - wall);
  PAWL_SOMETIMES("node.hybrid-time-goes-on-while-the-calendar-does-not", command.logical > 1);
  return command;
}

std::int64_t Group::newest_hybrid_time() const {
  for (LogIndex index = raft_.last_index(); raft_.entry_at(index) != nullptr; index = index.previous())
    if (const auto& command = raft_.entry_at(index)->command) return hybrid_time_of(*command);
  return 0;
}

Stamp Group::newest_stamp() const {
  for (LogIndex index = raft_.last_index(); index > applied_; index = index.previous()) {
    const raft::Entry* entry = raft_.entry_at(index);
    PAWL_SOMETIMES("node.newest-stamp-is-of-an-entry-not-applied",
                   entry != nullptr && entry->command != nullptr);
    if (entry != nullptr && entry->command != nullptr)
      return {.entry = {entry->term, index}, .time = entry->command->now};
  }
  return {.entry = applied_stamp_, .time = applied_time_};
}

}  // namespace pawl::node
