#include "real/api/streams.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "core/machine/store/operations.h"
#include "core/machine/streams/batch.h"
#include "core/wire/crc32c.h"
#include "real/base/clock.h"

namespace pawl::real::api {
namespace {

/// Calls `visit` with the operation and the request of each append that has no partition.
void for_each_unrouted(auto& request, const auto& visit) {
  const auto consider = [&](auto& step) {
    const auto* append = store::request_as<store::AppendStreamRequest>(step);
    if (append != nullptr && !append->partition) visit(std::get<machine::StoreOperation>(step), *append);
  };
  consider(request.operation);
  auto* transaction = std::get_if<machine::Transaction>(&request.operation);
  if (transaction == nullptr) return;
  std::ranges::for_each(transaction->steps, consider);
  if (transaction->else_steps) std::ranges::for_each(*transaction->else_steps, consider);
}

/// Empty if every append has a partition.
std::string unrouted_stream(const machine::Request& request) {
  std::string stream;
  for_each_unrouted(request, [&](const auto&, const store::AppendStreamRequest& it) { stream = it.stream; });
  return stream;
}

/// A retry must reach the partition that remembers its idempotency key.
std::uint32_t partition_hash(std::string_view key, const std::optional<std::string>& idempotency_key) {
  static std::atomic<std::uint32_t> next = 0;
  if (!key.empty()) return wire::crc32c(0, key);
  return idempotency_key ? wire::crc32c(0, *idempotency_key) : next++;
}

void choose_partitions(machine::Request& request, const std::string& stream, std::uint32_t count) {
  for_each_unrouted(request, [&](machine::StoreOperation& operation, store::AppendStreamRequest append) {
    if (append.stream != stream) return;
    append.partition = partition_hash(store::record_key(append.batch.view()), request.key) % count;
    append.partition_count = count;
    operation = store::operation({std::move(append)});
  });
}

/// Looks up the streams one after another. The counts are not cached: with a stale one, two attempts of a
/// request could go to different partitions.
void route_appends(const Gateway& gateway, Instant deadline, const CallerPtr& caller, wire::ApiAsk ask,
                   std::function<void(Answered)> done) {
  const std::string stream = unrouted_stream(std::get<machine::Request>(ask.content));
  if (stream.empty()) return gateway.submit_unchecked(std::move(ask), std::move(done), deadline, caller);
  // The client cannot know which group's leader to send it to.
  ask.when_not_leader = node::WhenNotLeader::Forward;
  auto proceed = [&gateway, deadline, caller, stream, ask = std::move(ask),
                  done = std::move(done)](Answered found) mutable {
    if (!found.outcome) return done(std::move(found));
    const auto& settings = store::reply_as<store::DescribeStreamReply>(*found.outcome)->settings;
    choose_partitions(std::get<machine::Request>(ask.content), stream,
                      std::max(settings ? settings->partitions : 0, 1U));
    route_appends(gateway, deadline, caller, std::move(ask), std::move(done));
  };
  const machine::Query lookup =
      store::operation({store::DescribeStreamRequest{.stream = stream, .partition = 0}});
  gateway.submit_unchecked({lookup, node::WhenNotLeader::Forward}, std::move(proceed), deadline);
}

/// How much longer a read should wait after an empty poll.
std::uint64_t remaining_wait_ms(const store::ReadStreamRequest& read, Instant began, Instant deadline) {
  constexpr Duration kLongestPoll = seconds(1);
  const Instant now = read_monotonic();
  if (now + kLongestPoll > deadline) return 0;
  const auto waited_ms = static_cast<std::uint64_t>((now - began).ns / milliseconds(1).ns) + 1;
  return read.wait_ms - std::min(read.wait_ms, waited_ms);
}

void poll_stream(const Gateway& gateway, const CallContext& context, CallerPtr caller,
                 const wire::ApiAsk& ask, std::function<void(Answered)> done) {
  auto finish = [&gateway, context, ask, done = std::move(done),
                 began = read_monotonic()](Answered answered) {
    if (!answered.outcome) return done(std::move(answered));
    const auto& page = *store::reply_as<store::ReadStreamReply>(*answered.outcome);
    auto read = *store::request_as<store::ReadStreamRequest>(std::get<machine::Query>(ask.content));
    read.wait_ms = remaining_wait_ms(read, began, context.deadline);
    // Each poll is authorized anew.
    if (page.batches.empty() && read.wait_ms != 0)
      return gateway.submit(context, {machine::Query(store::operation({read})), ask.when_not_leader}, done);
    answered.outcome = store::result({store::unpacked(page)});
    done(std::move(answered));
  };
  gateway.submit_unchecked(ask, std::move(finish), context.deadline, std::move(caller));
}

}  // namespace

bool needs_stream_handling(const node::Ask& ask) {
  const auto* request = std::get_if<machine::Request>(&ask);
  if (request == nullptr)
    return store::request_as<store::ReadStreamRequest>(std::get<machine::Query>(ask)) != nullptr;
  // The node refuses an invalid request.
  return !unrouted_stream(*request).empty() && machine::validate(*request);
}

void submit_stream_request(const Gateway& gateway, const CallContext& context, CallerPtr caller,
                           wire::ApiAsk ask, std::function<void(Answered)> done) {
  if (std::holds_alternative<machine::Query>(ask.content))
    return poll_stream(gateway, context, std::move(caller), ask, std::move(done));
  route_appends(gateway, context.deadline, caller, std::move(ask), std::move(done));
}

}  // namespace pawl::real::api
