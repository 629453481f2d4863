#include "sim/pawl/wire/lies.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/limits.h"
#include "core/base/overloaded.h"

namespace pawl::sim {
namespace {

using Numbers = std::vector<std::uint64_t*>;

void add(raft::LogPosition& position, Numbers& numbers) {
  numbers.push_back(&position.term.value);
  numbers.push_back(&position.index.value);
}

void add(raft::Message& message, Numbers& numbers) {
  std::visit(
      Overloaded{[&](raft::VoteRequest& it) {
                   numbers.push_back(&it.term.value);
                   add(it.last, numbers);
                 },
                 [&](raft::VoteReply& it) { numbers.push_back(&it.term.value); },
                 [&](raft::AppendRequest& it) {
                   for (std::uint64_t* number :
                        {&it.term.value, &it.commit.value, &it.read.value, &it.everywhere.value})
                     numbers.push_back(number);
                   add(it.previous, numbers);
                   for (raft::Entry& entry : it.entries) {
                     numbers.push_back(&entry.term.value);
                     numbers.push_back(&entry.index.value);
                   }
                 },
                 [&](raft::AppendReply& it) {
                   for (std::uint64_t* number : {&it.term.value, &it.match.value, &it.read.value})
                     numbers.push_back(number);
                 },
                 [&](raft::AppendRefusal& it) {
                   for (std::uint64_t* number : {&it.term.value, &it.read.value}) numbers.push_back(number);
                   add(it.refused, numbers);
                   add(it.hint, numbers);
                 },
                 [&](raft::CampaignNow& it) { numbers.push_back(&it.term.value); },
                 [&](raft::SnapshotRequest& it) {
                   for (std::uint64_t* number : {&it.term.value, &it.part, &it.read.value})
                     numbers.push_back(number);
                   add(it.last, numbers);
                 },
                 [&](raft::StandBy& it) {
                   numbers = {&it.term.value, &it.read.value, &it.size};
                   add(it.last, numbers);
                 },
                 [&](raft::StandingBy& it) { numbers = {&it.term.value, &it.base.value, &it.read.value}; },
                 [&](raft::SnapshotReply& it) {
                   for (std::uint64_t* number : {&it.term.value, &it.next, &it.read.value})
                     numbers.push_back(number);
                   add(it.last, numbers);
                 }},
      message);
}

void add(node::ReadRound& round, Numbers& numbers) {
  for (node::IndexRequest& it : round.index_requests)
    numbers.insert(numbers.end(), {&it.group.value, &it.term.value, &it.life, &it.id});
  for (node::IndexResponse& it : round.index_responses)
    numbers.insert(numbers.end(), {&it.group.value, &it.term.value, &it.life, &it.id, &it.index.value});
  for (auto* checks : {&round.term_requests, &round.term_responses})
    for (node::TermCheck& it : *checks)
      numbers.insert(numbers.end(), {&it.group.value, &it.ticket.term.value, &it.ticket.seq.value});
}

Numbers numbers_of(node::PeerMessage& part) {
  Numbers numbers;
  std::visit(Overloaded{[&](raft::Message& it) { add(it, numbers); },
                        [&](node::ForwardedRequest& it) { numbers = {&it.id, &it.life, &it.term.value}; },
                        [&](node::ForwardedOutcome& it) { numbers = {&it.id, &it.life, &it.read_number}; },
                        [&](node::StateDigest& it) { numbers = {&it.index.value, &it.digest.low}; },
                        [](node::ClockReading&) {}, [&](node::ReadRound& it) { add(it, numbers); },
                        [&](node::Rest& it) { numbers = {&it.term.value, &it.last.value, &it.life}; },
                        [&](node::HoldOn& it) { numbers = {&it.term.value}; },
                        [&](node::Pulse& it) { numbers = {&it.life, &it.reach}; },
                        [&](node::About& it) { numbers = {&it.group.value}; },
                        [&](node::HowFar& it) {
                          if (!it.reached) return;
                          numbers = {&it.reached->term.value, &it.reached->settled.since.value};
                          add(it.reached->last, numbers);
                        }},
             part);
  return numbers;
}

std::uint64_t other_than(std::uint64_t truth, Choices& choices) {
  constexpr std::uint64_t kNear = 100;
  switch (choices.choose("lie.number", 8)) {
    case 0: return truth + 1;
    case 1: return truth - std::min<std::uint64_t>(truth, 1);
    case 2: return truth + choices.choose("lie.more", kNear);
    case 3: return truth - std::min(truth, choices.choose("lie.less", kNear));
    case 4: return 0;
    case 5: return kNumberMax;
    case 6: return UINT64_MAX;
    default: return std::uint64_t{1} << choices.choose("lie.bit", 64);
  }
}

/// False: it has nothing of the kind.
bool turn_round(raft::Message& message, Choices& choices) {
  if (auto* vote = std::get_if<raft::VoteReply>(&message)) {
    vote->granted = !vote->granted;
    return true;
  }
  auto* request = std::get_if<raft::AppendRequest>(&message);
  if (request == nullptr || request->entries.empty()) return false;
  const auto place = request->entries.begin() +
                     static_cast<std::ptrdiff_t>(choices.choose("lie.entry", request->entries.size()));
  if (choices.choose("lie.twice", 2) == 0)
    request->entries.erase(place);
  else
    request->entries.insert(place, raft::Entry(*place));
  return true;
}

}  // namespace

bool tell_a_lie(std::vector<node::PeerMessage>& parts, Choices& choices) {
  node::PeerMessage& part = parts[choices.choose("lie.part", parts.size())];
  auto* message = std::get_if<raft::Message>(&part);
  if (message != nullptr && choices.choose("lie.kind", 4) == 0 && turn_round(*message, choices)) return true;
  auto* answer = std::get_if<node::ForwardedOutcome>(&part);
  if (answer != nullptr && answer->outcome && choices.choose("lie.kind", 4) == 0) {
    answer->outcome = machine::Deleted{};
    return true;
  }
  const Numbers numbers = numbers_of(part);
  if (numbers.empty()) return false;
  std::uint64_t& number = *numbers[choices.choose("lie.which", numbers.size())];
  const std::uint64_t truth = std::exchange(number, other_than(number, choices));
  return number != truth;
}

}  // namespace pawl::sim
