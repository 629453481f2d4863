#include "core/wire/forwarded.h"

#include <algorithm>
#include <utility>

#include "core/wire/columns.h"

namespace pawl::wire {
namespace {

/// Far below what a frame holds.
constexpr std::size_t kBatchCountMax = 4096;
constexpr std::uint64_t kBatchBytesMax = 1U << 20U;
constexpr int kNumbersOfAnswer = 6;

std::size_t write_requests(std::span<const node::PeerMessage> messages, proto::PeerMessage& to) {
  const auto& first = std::get<node::ForwardedRequest>(messages.front());
  std::vector<const machine::Request*> requests;
  std::uint64_t bytes = 0;
  for (const node::PeerMessage& message : messages) {
    const auto* next = std::get_if<node::ForwardedRequest>(&message);
    if (next == nullptr || next->id != first.id + requests.size()) break;
    const auto* request = std::get_if<machine::Request>(&next->content);
    if (request == nullptr || next->life != first.life || next->term != first.term) break;
    bytes += machine::size_bytes(*request);
    if (bytes > kBatchBytesMax) break;
    requests.push_back(request);
  }
  if (requests.size() < 2) return 0;
  proto::ForwardedRequests& out = *to.mutable_forwarded_requests();
  out.set_first_id(first.id);
  out.set_life(first.life);
  out.set_term(first.term.value);
  write_columns(requests, *out.mutable_requests());
  const auto connection_of = [](const node::PeerMessage& it) {
    return std::get<node::ForwardedRequest>(it).connection;
  };
  if (std::ranges::any_of(messages.first(requests.size()), connection_of))
    for (const node::PeerMessage& it : messages.first(requests.size()))
      out.add_connections(connection_of(it));
  return requests.size();
}

std::size_t write_numbers(std::span<const node::PeerMessage> messages, proto::PeerMessage& to) {
  const auto& first = std::get<node::ForwardedOutcome>(messages.front());
  std::vector<const machine::Reserved*> answers;
  for (const node::PeerMessage& message : messages) {
    const auto* next = std::get_if<node::ForwardedOutcome>(&message);
    if (next == nullptr || next->id != first.id + answers.size()) break;
    const auto* answer = next->outcome ? std::get_if<machine::Reserved>(&*next->outcome) : nullptr;
    if (answer == nullptr || next->life != first.life) break;
    // A batch has no place for the mark.
    if (answer->incarnation_ended) break;
    answers.push_back(answer);
  }
  if (answers.size() < 2) return 0;
  proto::ForwardedNumbers& out = *to.mutable_forwarded_numbers();
  out.set_first_id(first.id);
  out.set_life(first.life);
  out.mutable_numbers()->Reserve(static_cast<int>(answers.size()) * kNumbersOfAnswer);
  for (const machine::Reserved* it : answers) {
    for (const std::int64_t number : {it->first, it->last, it->count, it->increment}) out.add_numbers(number);
    for (const std::uint64_t number : {it->revision, it->incarnation})
      out.add_numbers(static_cast<std::int64_t>(number));
  }
  return answers.size();
}

}  // namespace

std::size_t write_batch(std::span<const node::PeerMessage> messages, proto::PeerMessage& to) {
  if (messages.size() < 2) return 0;
  messages = messages.first(std::min(messages.size(), kBatchCountMax));
  if (std::holds_alternative<node::ForwardedRequest>(messages.front())) return write_requests(messages, to);
  if (std::holds_alternative<node::ForwardedOutcome>(messages.front())) return write_numbers(messages, to);
  return 0;
}

std::size_t count_batched(const proto::Envelope& envelope) {
  std::size_t count = 0;
  for (const proto::PeerMessage& it : envelope.messages()) {
    if (it.has_forwarded_requests())
      count += static_cast<std::size_t>(it.forwarded_requests().requests().kinds_size());
    if (it.has_forwarded_numbers())
      count += static_cast<std::size_t>(it.forwarded_numbers().numbers_size() / kNumbersOfAnswer);
  }
  return std::min(count, kBatchCountMax);
}

std::uint64_t forwarded_bytes(std::span<const node::PeerMessage> messages) {
  std::uint64_t bytes = 0;
  for (const node::PeerMessage& message : messages) {
    const auto* forwarded = std::get_if<node::ForwardedRequest>(&message);
    const auto* request = forwarded == nullptr ? nullptr : std::get_if<machine::Request>(&forwarded->content);
    if (request != nullptr) bytes += machine::size_bytes(*request);
  }
  return bytes;
}

std::expected<void, WireError> read_batch(proto::ForwardedRequests& from,
                                          std::vector<node::PeerMessage>& to) {
  const auto count = static_cast<std::size_t>(from.requests().kinds_size());
  if (count > kBatchCountMax) return wrong("ForwardedRequests: too many requests");
  auto requests = read_columns(*from.mutable_requests());
  if (!requests) return std::unexpected(std::move(requests.error()));
  const bool has_connections = from.connections_size() != 0;
  if (has_connections && std::cmp_not_equal(from.connections_size(), requests->size()))
    return wrong("ForwardedRequests: expected one connection per request");
  std::uint64_t id = from.first_id();
  int at = 0;
  for (machine::Request& request : std::move(*requests).unpack())
    to.emplace_back(std::in_place_type<node::ForwardedRequest>, id++, from.life(), Term{from.term()},
                    std::move(request), has_connections ? from.connections(at++) : node::kAnyConnection);
  return {};
}

std::expected<void, WireError> read_batch(const proto::ForwardedNumbers& from,
                                          std::vector<node::PeerMessage>& to) {
  if (from.numbers_size() % kNumbersOfAnswer != 0)
    return wrong("ForwardedNumbers: expected six numbers per response");
  const auto count = static_cast<std::size_t>(from.numbers_size() / kNumbersOfAnswer);
  if (count > kBatchCountMax) return wrong("ForwardedNumbers: too many responses");
  std::uint64_t id = from.first_id();
  for (int at = 0; at < from.numbers_size(); at += kNumbersOfAnswer) {
    const machine::Reserved answer{.first = from.numbers(at),
                                   .last = from.numbers(at + 1),
                                   .count = from.numbers(at + 2),
                                   .increment = from.numbers(at + 3),
                                   .revision = static_cast<std::uint64_t>(from.numbers(at + 4)),
                                   .incarnation = static_cast<std::uint64_t>(from.numbers(at + 5))};
    to.emplace_back(node::ForwardedOutcome{.id = id++, .life = from.life(), .outcome = answer});
  }
  return {};
}

}  // namespace pawl::wire
