#include "core/node/pipelines.h"

#include <algorithm>
#include <iterator>
#include <variant>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/commit/value_cost.h"
#include "core/machine/roots.h"
#include "core/machine/slot.h"
#include "core/machine/store/ephemeral.h"

namespace pawl::node {
namespace {

/// The other errors say nothing about the data, so they cannot be out of date.
bool shows_a_state(const machine::Outcome& outcome) {
  if (outcome) return true;
  using enum ErrorCode;
  const ErrorCode code = outcome.error().code;
  return code != NotLeader && code != Overloaded && code != ShuttingDown && code != LeadershipLost &&
         code != TimedOut && code != InvalidArgument && code != Unsupported;
}

ClientReply overloaded_reply(ClientRef client, const char* detail) {
  return {client, std::unexpected(Error{ErrorCode::Overloaded, detail}), kNobody};
}

}  // namespace

void Pipelines::admit(Instant now, std::vector<Input>& inputs, std::vector<ClientReply>& replies) {
  auto kept = inputs.begin();
  for (Input& input : inputs) {
    auto* asked = std::get_if<FromClient>(&input);
    if (asked != nullptr && asked->connection > kNoPipeline && !admit(now, *asked, replies)) continue;
    if (&*kept != &input) *kept = std::move(input);
    ++kept;
  }
  inputs.erase(kept, inputs.end());
  if (released_.empty()) return;
  inputs.insert(inputs.begin(), std::make_move_iterator(released_.begin()),
                std::make_move_iterator(released_.end()));
  released_ = {};
}

std::optional<Pipelines::QueueId> Pipelines::queue_for(const FromClient& input) const {
  const bool mixes = (input.connection & kMixesReadsAndWrites) != 0;
  const auto* query = std::get_if<machine::Query>(&input.content);
  if (query == nullptr && !mixes) return std::nullopt;
  // A long poll would hold up everything behind it.
  if (query != nullptr && (machine::may_wait(*query) || input.when_not_leader == WhenNotLeader::ReadStale))
    return std::nullopt;
  return std::visit(
      [&](const auto& content) -> std::optional<QueueId> {
        const std::optional<GroupId> group = commit::group_of(content, groups_);
        if (!group || store::is_ephemeral(content)) return std::nullopt;
        // Such a connection responds in order anyway, and one of its reads can name many partition keys.
        if (!mixes) return QueueId{input.connection, group->value};
        const auto root = machine::common_root(content);
        if (!root) return std::nullopt;
        return QueueId{input.connection, machine::slot_of_root(*root)};
      },
      input.content);
}

bool Pipelines::admit(Instant now, FromClient& input, std::vector<ClientReply>& replies) {
  const std::optional<QueueId> id = queue_for(input);
  if (!id) return true;
  // A request that comes twice is answered once.
  if (calls_.contains(input.client)) return false;
  Call call{.queue = *id, .arrived_at = now};
  if (const auto* request = std::get_if<machine::Request>(&input.content)) {
    call.is_write = true;
    call.changes_locks =
        std::visit([]<class T>(const T&) { return machine::kChangesLocks<T>; }, request->operation);
    // A lease must not run out behind a read that waits for a transaction.
    if (std::holds_alternative<machine::LockRenew>(request->operation) &&
        (!queues_.contains(*id) || queues_.at(*id).waiting_lock_changes == 0))
      return true;
  }
  Queue& queue = queues_[*id];
  const ClientRef client = input.client;
  if (queue.sent.empty() ||
      (queue.has_sent_writes == call.is_write && queue.waiting.empty() && !queue.must_repeat)) {
    queue.has_sent_writes = call.is_write;
    queue.sent.push_back(client);
    ++queue.in_flight;
    if (!call.is_write) call.input = input;
    calls_.emplace(client, std::move(call));
    return true;
  }
  const std::uint64_t bytes = bytes_of(input.content);
  if (waiting_count_ >= parked_count_max_ || parked_bytes_ + bytes > parked_bytes_max_) {
    replies.push_back(overloaded_reply(client, "too many pending requests; retry later"));
    return false;
  }
  PAWL_SOMETIMES("pipelines.read-waits-for-writes", !call.is_write && queue.has_sent_writes);
  PAWL_SOMETIMES("pipelines.write-waits-for-reads", call.is_write && !queue.has_sent_writes);
  queue.waiting.push_back(client);
  queue.waiting_lock_changes += call.changes_locks ? 1 : 0;
  ++waiting_count_;
  count_bytes(call, bytes);
  call.input = std::move(input);
  calls_.emplace(client, std::move(call));
  return false;
}

void Pipelines::order(Instant now, std::vector<ClientReply>& replies) {
  if (calls_.empty() || replies.empty()) return;
  std::vector<ClientReply> arrived = std::exchange(replies, {});
  replies.reserve(arrived.size());
  for (ClientReply& reply : arrived) {
    const auto call = calls_.find(reply.client);
    if (call == calls_.end()) {
      replies.push_back(std::move(reply));
      continue;
    }
    const auto found = queues_.find(call->second.queue);
    Queue& queue = found->second;
    PAWL_CHECK(queue.in_flight > 0);
    --queue.in_flight;
    keep_reply(call->second, queue, std::move(reply));
    deliver(queue, replies);
    if (queue.in_flight > 0) continue;
    if (queue.must_repeat) repeat_reads(queue);
    while (queue.sent.empty() && !queue.waiting.empty()) release_next(queue, now, replies);
    if (queue.sent.empty()) queues_.erase(found);
  }
}

void Pipelines::keep_reply(Call& call, const Queue& queue, ClientReply&& reply) {
  PAWL_CHECK(!call.is_answered);
  call.is_answered = true;
  if (queue.must_repeat) return;
  if (queue.sent.front() != reply.client) {
    PAWL_SOMETIMES("pipelines.response-waits-for-an-earlier-one");
    const std::uint64_t bytes = commit::returned_bytes(reply.outcome);
    if (!call.is_write && parked_bytes_ + bytes > parked_bytes_max_) return;
    count_bytes(call, bytes);
  }
  call.reply = std::move(reply);
}

void Pipelines::deliver(Queue& queue, std::vector<ClientReply>& replies) {
  while (!queue.sent.empty() && !queue.must_repeat) {
    const auto found = calls_.find(queue.sent.front());
    Call& call = found->second;
    if (!call.is_answered) return;
    const bool is_compared = call.reply && !call.is_write && shows_a_state(call.reply->outcome);
    if (!call.reply || (is_compared && queue.shown && !call.reply->stamp.follows(*queue.shown))) {
      queue.must_repeat = true;
      return;
    }
    if (is_compared) queue.shown = call.reply->stamp;
    replies.push_back(*std::move(call.reply));
    count_bytes(call, 0);
    calls_.erase(found);
    queue.sent.pop_front();
  }
}

void Pipelines::repeat_reads(Queue& queue) {
  PAWL_SOMETIMES("pipelines.reads-are-repeated");
  PAWL_CHECK(!queue.has_sent_writes);
  for (const ClientRef client : queue.sent) {
    Call& call = calls_.at(client);
    call.is_answered = false;
    call.reply.reset();
    count_bytes(call, 0);
  }
  waiting_count_ += queue.sent.size();
  queue.waiting.splice(queue.waiting.begin(), queue.sent);
}

/// Reads and writes take turns. All waiting writes go together, also those behind waiting reads; otherwise a
/// connection that alternates would get one request done per round trip. A read never passes a write.
void Pipelines::release_next(Queue& queue, Instant now, std::vector<ClientReply>& replies) {
  const bool begins_with_write = calls_.at(queue.waiting.front()).is_write;
  const bool were_reads_done = !queue.has_sent_writes && !std::exchange(queue.must_repeat, false);
  queue.has_sent_writes = begins_with_write || were_reads_done;
  // Whatever is sent from now on sees all that was answered so far.
  queue.shown.reset();
  for (auto next = queue.waiting.begin(); next != queue.waiting.end();) {
    const auto place = next++;
    const ClientRef client = *place;
    Call& call = calls_.at(client);
    if (call.is_write && !queue.has_sent_writes) break;
    if (call.is_write != queue.has_sent_writes) continue;
    --waiting_count_;
    queue.waiting_lock_changes -= call.changes_locks ? 1 : 0;
    count_bytes(call, 0);
    if (now - call.arrived_at > wait_max_) {
      replies.push_back(overloaded_reply(
          client, "nothing was changed: earlier requests of this connection took too long; retry"));
      queue.waiting.erase(place);
      calls_.erase(client);
      continue;
    }
    PAWL_CHECK(call.input.has_value());
    if (call.input)
      released_.emplace_back(call.is_write ? *std::exchange(call.input, std::nullopt) : *call.input);
    queue.sent.splice(queue.sent.end(), queue.waiting, place);
    ++queue.in_flight;
  }
}

void Pipelines::count_bytes(Call& call, std::uint64_t bytes) {
  parked_bytes_ = parked_bytes_ - std::exchange(call.bytes, bytes) + bytes;
}

}  // namespace pawl::node
