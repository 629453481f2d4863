#pragma once
// Random core types for the properties of the wire: every alternative, every optional present and absent,
// numbers at their limits more often than chance would have it.

#include <rapidcheck.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/operation.h"
#include "core/machine/row.h"
#include "core/node/command.h"
#include "core/node/effects.h"
#include "core/raft/entry.h"

namespace pawl::wire::test {

inline std::int64_t any_signed() {
  return *rc::gen::oneOf(
      rc::gen::arbitrary<std::int64_t>(),
      rc::gen::element(std::numeric_limits<std::int64_t>::min(), std::numeric_limits<std::int64_t>::max(),
                       std::int64_t{0}, std::int64_t{-1}, std::int64_t{1}));
}
inline std::uint64_t any_unsigned() {
  return *rc::gen::oneOf(
      rc::gen::arbitrary<std::uint64_t>(),
      rc::gen::element(std::uint64_t{0}, std::uint64_t{1}, std::numeric_limits<std::uint64_t>::max()));
}
inline bool any_bool() { return *rc::gen::arbitrary<bool>(); }
/// Any bytes, also none.
inline std::string any_bytes() { return *rc::gen::arbitrary<std::string>(); }
/// A text that machine::validate lets pass.
inline std::string any_name() {
  std::string name = *rc::gen::container<std::string>(rc::gen::inRange<char>('!', '~'));
  return name.empty() ? "n" : name;
}
template <class Make>
auto maybe(const Make& make) -> std::optional<decltype(make())> {
  if (any_bool()) return make();
  return std::nullopt;
}
template <class Make>
auto some(const Make& make) -> std::vector<decltype(make())> {
  std::vector<decltype(make())> made;
  const int count = *rc::gen::inRange(0, 6);
  for (int i = 0; i < count; ++i) made.push_back(make());
  return made;
}

inline machine::SequenceParameters any_parameters() {
  return {.initial = any_signed(),
          .increment = any_signed(),
          .min = maybe(any_signed),
          .max = maybe(any_signed),
          .cycle = any_bool(),
          .follows_clock = any_bool()};
}
inline machine::Sequence any_sequence() {
  return {.name = *rc::gen::nonEmpty<std::string>(),
          .parameters = any_parameters(),
          .current = any_signed(),
          .revision = any_unsigned(),
          .incarnation = any_unsigned()};
}
inline machine::OnMissing any_on_missing() {
  return *rc::gen::element(machine::OnMissing::Refuse, machine::OnMissing::Create,
                           machine::OnMissing::CreateFollowingClock);
}

inline machine::SequenceAlter any_alter(std::string name) {
  return {.name = std::move(name),
          .restart = any_signed(),
          .increment = any_bool() ? std::optional<std::int64_t>(3) : std::nullopt,
          .min = maybe(any_signed),
          .max = maybe(any_signed),
          .cycle = maybe(any_bool),
          .rewind = any_bool()};
}
/// What machine::validate lets pass.
inline machine::Step any_step() {
  switch (*rc::gen::inRange(0, 5)) {
    case 0: return machine::SequenceCreate{.name = any_name(), .parameters = {.initial = 4, .increment = -1}};
    case 1: return machine::SequenceReserve{.name = any_name(), .count = 3, .on_missing = any_on_missing()};
    case 2: return machine::SequenceDelete{any_name()};
    case 3: return any_alter(any_name());
    default: return machine::SequenceGet{any_name()};
  }
}
inline machine::Transaction any_transaction() {
  const auto any_condition = []() -> machine::Condition {
    if (any_bool()) {
      return machine::SequenceCompare{.name = any_name(),
                                      .what = static_cast<machine::Compared>(*rc::gen::inRange(0, 3)),
                                      .relation = static_cast<machine::Relation>(*rc::gen::inRange(0, 6)),
                                      .number = any_signed()};
    }
    return machine::SequenceStands{
        .name = any_name(), .incarnation = any_unsigned(), .revision = any_unsigned()};
  };
  machine::Transaction transaction{.conditions = some(any_condition), .steps = some(any_step)};
  if (any_bool()) transaction.else_steps = some(any_step);
  (transaction.else_steps && any_bool() ? *transaction.else_steps : transaction.steps).push_back(any_step());
  return transaction;
}

inline std::optional<machine::Guard> maybe_guard() {
  if (any_bool()) return std::nullopt;
  return machine::Guard{.lock = any_name(), .token = any_unsigned()};
}

inline machine::Lock any_lock() {
  return {.name = any_bytes(),
          .owner = any_bytes(),
          .token = any_unsigned(),
          .lease = {any_signed()},
          .ends = {any_signed()},
          .holders_max = *rc::gen::inRange<std::uint64_t>(1, 1001),
          .session = maybe_guard()};
}

inline machine::Operation any_lock_operation(std::string name, Duration lease) {
  switch (*rc::gen::inRange(0, 3)) {
    case 0:
      return machine::LockAcquire{std::move(name), any_bool() ? "me" : "", lease,
                                  any_bool() ? lease : Duration{}, *rc::gen::inRange<std::uint64_t>(1, 1001)};
    case 1: return machine::LockRenew{std::move(name), any_unsigned(), lease, maybe(any_name), any_bool()};
    default: return machine::LockRelease{std::move(name), any_unsigned(), any_bool(), any_bool()};
  }
}

/// A request that machine::validate lets pass: only such are in the log.
inline machine::Request any_valid_request() {
  machine::Request request{
      .key = maybe(any_name), .operation = machine::SequenceDelete{any_name()}, .guard = maybe_guard()};
  switch (*rc::gen::inRange(0, 7)) {
    case 6:
      request.operation =
          any_lock_operation(any_name(), milliseconds(*rc::gen::inRange<std::int64_t>(100, 86'400'001)));
      break;
    case 4: request.operation = any_alter(any_name()); break;
    case 5: request.operation = any_transaction(); break;
    case 0:
      request.operation = machine::SequenceCreate{
          .name = any_name(),
          .parameters = {.initial = *rc::gen::inRange<std::int64_t>(-100, 100),
                         .increment = *rc::gen::element<std::int64_t>(-2, -1, 1, 7),
                         .min = any_bool() ? std::optional<std::int64_t>(-1000) : std::nullopt,
                         .max = any_bool() ? std::optional<std::int64_t>(1000) : std::nullopt,
                         .cycle = any_bool()}};
      break;
    case 1: break;
    default:
      request.operation =
          machine::SequenceReserve{.name = any_name(),
                                   .count = any_bool() ? 1 : *rc::gen::inRange<std::int64_t>(1, 1'000'000),
                                   .on_missing = any_on_missing()};
  }
  if (!machine::validate(request)) request.guard.reset();
  return request;
}
inline machine::Request any_request() {
  switch (*rc::gen::inRange(0, 6)) {
    case 5: return {.key = maybe(any_bytes), .operation = any_lock_operation(any_bytes(), {any_signed()})};
    case 3: return {.key = maybe(any_bytes), .operation = any_alter(any_bytes())};
    case 4: return {.key = maybe(any_bytes), .operation = any_transaction()};
    case 0:
      return {.key = maybe(any_bytes),
              .operation = machine::SequenceCreate{.name = any_bytes(), .parameters = any_parameters()}};
    case 1:
      return {.key = maybe(any_bytes),
              .operation = machine::SequenceReserve{
                  .name = any_bytes(), .count = any_signed(), .on_missing = any_on_missing()}};
    default: return {.key = maybe(any_bytes), .operation = machine::SequenceDelete{any_bytes()}};
  }
}
inline node::Ask any_ask() {
  switch (*rc::gen::inRange(0, 4)) {
    case 3:
      if (any_bool()) return machine::Query{machine::LockAwait{any_bytes(), any_unsigned()}};
      if (any_bool())
        return machine::Query{machine::LockList{any_bytes(), any_bytes(), any_unsigned(), any_unsigned()}};
      if (any_bool())
        return machine::Query{
            machine::LockGet{any_bytes(), machine::HolderSeen{any_unsigned(), any_bytes()}}};
      return machine::Query{machine::LockGet{any_bytes()}};
    case 0: return machine::Query{machine::SequenceGet{any_bytes()}};
    case 1:
      return machine::Query{
          machine::SequenceList{.prefix = any_bytes(), .after = maybe(any_bytes), .limit = any_unsigned()}};
    default: return any_request();
  }
}

inline Error any_error() {
  return {.code = static_cast<ErrorCode>(*rc::gen::inRange(0, kErrorCodeCount)),
          .detail = any_bytes(),
          .revision = any_unsigned(),
          .took_else = any_bool()};
}
inline machine::StepAnswer any_step_answer() {
  switch (*rc::gen::inRange(0, 4)) {
    case 0: return machine::Created{.sequence = any_sequence(), .is_new = any_bool()};
    case 1: return machine::Deleted{.incarnation = any_unsigned()};
    case 2: return machine::Found{any_sequence()};
    default: return machine::Missing{};
  }
}
inline machine::Outcome any_outcome() {
  switch (*rc::gen::inRange(0, 10)) {
    case 9: return machine::InLine{any_unsigned()};
    case 7:
      if (any_bool())
        return machine::LocksListed{
            .claims = some([] { return machine::ListedClaim{any_lock(), any_bool()}; }), .more = any_bool()};
      return machine::Locked{any_lock()};
    case 8: return machine::Released{any_unsigned()};
    case 6:
      return machine::Transacted{some(any_step_answer),
                                 any_bool() ? machine::Branch::Then : machine::Branch::Else};
    case 0: return machine::Created{.sequence = any_sequence(), .is_new = any_bool()};
    case 1:
      return machine::Reserved{.first = any_signed(),
                               .last = any_signed(),
                               .count = any_signed(),
                               .increment = any_signed(),
                               .revision = any_unsigned(),
                               .incarnation = any_unsigned()};
    case 2: return machine::Deleted{.incarnation = any_unsigned()};
    case 3: return machine::Found{any_sequence()};
    case 4: return machine::Listed{.sequences = some(any_sequence), .more = any_bool()};
    default: return machine::Outcome{std::unexpect, any_error()};
  }
}

inline machine::RequestKey any_request_key() {
  // Of a UUIDv7 the first half is never 0.
  if (any_bool()) return machine::TimedKey{any_unsigned() | 0x7000U, any_unsigned(), any_unsigned()};
  return machine::FreeFormKey{any_unsigned(), any_unsigned()};
}

inline machine::Row any_row() {
  switch (*rc::gen::inRange(0, 5)) {
    case 4: return machine::Root{"a/" + std::to_string(any_unsigned()), any_unsigned()};
    case 0: return any_sequence();
    case 3: return any_lock();
    case 1:
      return machine::RememberedRequest{.order = any_unsigned(),
                                        .key = any_request_key(),
                                        .fingerprint = any_unsigned(),
                                        .at = {any_signed()},
                                        .answer = any_outcome()};
    default:
      return machine::MachineHead{.next_incarnation = any_unsigned(),
                                  .next_order = any_unsigned(),
                                  .keys_expired_to = {any_signed()},
                                  .remembered = any_bool() ? std::optional(any_unsigned()) : std::nullopt,
                                  .roots_expired = {{5, {any_signed()}}, {7, {any_signed()}}},
                                  .floor = any_unsigned(),
                                  .calendar = {any_signed()},
                                  .keys_ahead_to = {any_signed()},
                                  .lagging_clock = {any_signed()}};
  }
}

inline raft::LogPosition any_position() { return {.term = {any_unsigned()}, .index = {any_unsigned()}}; }

inline raft::Configuration any_members() {
  raft::Configuration members{.voters = {}, .outgoing = {}, .learners = {}};
  for (std::uint64_t node = 1; node <= 6; ++node) {
    const bool votes = node == 1 || any_bool();
    if (votes || any_bool()) (votes ? members.voters : members.learners).push_back({node << (node % 3 * 20)});
  }
  std::ranges::sort(members.voters);
  std::ranges::sort(members.learners);
  if (any_bool()) members.outgoing = {{1}, {7}};
  if (any_bool()) members.bystanders = {{7}, {9}};
  if (any_bool()) members.annex = std::string("\3\0\xff", 3);
  if (any_bool()) members.as_of = {any_unsigned()};
  if (any_bool()) members.level = kNoLevel;
  for (std::uint64_t node = 1; node <= 3; ++node)
    if (any_bool()) members.addresses.push_back({.node = {node}, .address = "host:" + std::to_string(node)});
  return members;
}

inline raft::Entry any_entry(Term term, LogIndex index) {
  raft::Entry entry{
      .term = term, .index = index, .bytes = *rc::gen::arbitrary<std::uint32_t>(), .command = nullptr};
  if (any_bool()) {
    Command command{
        .now = {any_signed()},
        .wall = {any_signed()},
        .logical = any_unsigned(),
        .retention = any_bool() ? machine::Retention{}
                                : machine::Retention{seconds(5), any_unsigned() | 1U, 7, {}, any_unsigned()},
        .edition = any_bool() ? machine::legacy::Edition::Current : machine::legacy::Edition::Second,
        .is_one_clock = any_bool(),
        .requests = some(any_valid_request)};
    for (std::uint32_t position = 0; position + 1 < command.requests.size(); position += 2)
      if (any_bool())
        command.origins.push_back({{any_unsigned()}, any_unsigned(), 7, position, any_bool() ? 1U : 2U});
    if (any_bool())
      command.rules.level = kNoLevel;
    else if (command.now.ns > 0)
      command.outage = {command.now.ns / 2};
    entry.command = std::make_shared<const Command>(std::move(command));
  } else if (any_bool()) {
    entry.members = std::make_shared<const raft::Configuration>(any_members());
  }
  return entry;
}

inline raft::AppendRequest any_append() {
  const LogIndex previous{*rc::gen::inRange<std::uint64_t>(0, 1'000'000)};
  raft::AppendRequest append{.term = {*rc::gen::inRange<std::uint64_t>(1, 1'000'000)},
                             .previous = {.term = {any_unsigned()}, .index = previous},
                             .entries = {},
                             .commit = {any_unsigned()},
                             .read = {any_unsigned()},
                             .everywhere = {any_unsigned()}};
  const std::uint64_t count = *rc::gen::inRange<std::uint64_t>(0, 5);
  for (std::uint64_t i = 1; i <= count; ++i) {
    const Term term{*rc::gen::inRange<std::uint64_t>(1, append.term.value + 1)};
    append.entries.push_back(any_entry(term, previous.plus(i)));
  }
  return append;
}

inline raft::SnapshotRequest any_snapshot() {
  return {.term = {any_unsigned()},
          .last = any_position(),
          .part = any_unsigned(),
          .is_final = any_bool(),
          .content = std::make_shared<const StatePart>(StatePart{
              .time = {any_signed()}, .rows = some(any_row), .sum = {any_unsigned(), any_unsigned()}}),
          .members = any_members(),
          .read = {any_unsigned()}};
}

inline node::PeerMessage any_message() {
  const raft::Round round = any_bool() ? raft::Round::PreVote : raft::Round::Vote;
  switch (*rc::gen::inRange(0, 20)) {
    case 0:
      return raft::VoteRequest{
          .term = {any_unsigned()},
          .round = round,
          .urgency = any_bool() ? raft::Urgency::Patient : raft::Urgency::LeadershipTransfer,
          .last = any_position()};
    case 1: return raft::VoteReply{.term = {any_unsigned()}, .round = round, .granted = any_bool()};
    case 2:
      return raft::AppendReply{.term = {any_unsigned()}, .match = {any_unsigned()}, .read = {any_unsigned()}};
    case 3:
      return raft::AppendRefusal{.term = {any_unsigned()},
                                 .refused = any_position(),
                                 .hint = any_position(),
                                 .read = {any_unsigned()}};
    case 4: return raft::CampaignNow{.term = {any_unsigned()}};
    case 5:
      return node::ForwardedRequest{
          .id = any_unsigned(), .life = any_unsigned(), .term = {any_unsigned()}, .content = any_ask()};
    case 6:
      return node::ForwardedOutcome{.id = any_unsigned(), .life = any_unsigned(), .outcome = any_outcome()};
    case 7:
      return node::StateDigest{.index = {any_unsigned()},
                               .digest = {.high = any_unsigned(), .low = any_unsigned()}};
    case 8: return any_snapshot();
    case 9: return node::ClockReading{.wall = {any_signed()}};
    case 10:
      return raft::SnapshotReply{
          .term = {any_unsigned()}, .last = any_position(), .next = any_unsigned(), .read = {any_unsigned()}};
    case 11: return node::HowFar{.life = any_unsigned(), .reached = std::nullopt};
    case 12:
      return node::HowFar{.life = any_unsigned(),
                          .reached = node::Reached{.term = {any_unsigned()},
                                                   .last = any_position(),
                                                   .settled = {{any_unsigned()}, any_members()},
                                                   .newest = {{any_unsigned()}, any_members()}}};
    case 13: return node::Rest{.term = {any_unsigned()}, .last = {any_unsigned()}, .life = any_unsigned()};
    case 14:
      return node::Pulse{.life = any_unsigned(),
                         .can_lead = any_bool(),
                         .misses_receiver = any_bool(),
                         .reach = any_unsigned()};
    case 15:
      return raft::StandBy{.term = {any_unsigned()},
                           .last = any_position(),
                           .members = any_members(),
                           .read = {any_unsigned()},
                           .size = any_unsigned()};
    case 16:
      return raft::StandingBy{.term = {any_unsigned()}, .base = {any_unsigned()}, .read = {any_unsigned()}};
    case 17: return node::HoldOn{.term = {any_unsigned()}};
    case 18:
      return node::ReadRound{
          {{{any_unsigned()}, {any_unsigned()}, any_unsigned(), any_unsigned(), any_bool(), any_bool()}},
          {{{any_unsigned()},
            {any_unsigned()},
            any_unsigned(),
            any_unsigned(),
            {any_unsigned()},
            {any_signed()}}},
          {{{any_unsigned()}, {{any_unsigned()}, {any_unsigned()}}}},
          {{{any_unsigned()}, {{any_unsigned()}, {any_unsigned()}}}}};
    default: return any_append();
  }
}

}  // namespace pawl::wire::test
