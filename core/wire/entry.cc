#include "core/wire/entry.h"

#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/node/command.h"
#include "core/wire/columns.h"
#include "core/wire/members.h"

namespace pawl::wire {
namespace {

/// What entries mean that say nothing. It lies on disks, whatever the defaults of later versions are.
constexpr machine::Retention kUnsaid{.time = seconds(24 * 3600),
                                     .timed_max = 1'000'000,
                                     .free_form_max = 1'000'000,
                                     .key_ahead_max = seconds(60),
                                     .answer_bytes_max = 256,
                                     .history_time = seconds(3600),
                                     .history_bytes = 256U << 20U};

void write_rules(const Command& from, proto::Command& to) {
  const machine::Retention& kept = from.retention;
  to.set_is_one_clock(from.is_one_clock);
  const auto former = machine::legacy::former_rules(from.rules.level, from.edition);
  to.set_counts_by_root(!former.has_group_counter);
  if (!former.counts_records_singly) to.set_timed_keys_max(kept.timed_max);
  if (kept.time != kUnsaid.time) to.set_remembered_ns(kept.time.ns);
  if (kept.free_form_max != kUnsaid.free_form_max) to.set_free_form_keys_max(kept.free_form_max);
  if (kept.key_ahead_max != kUnsaid.key_ahead_max) to.set_key_ahead_ns(kept.key_ahead_max.ns);
  if (kept.answer_bytes_max != kUnsaid.answer_bytes_max) to.set_answer_bytes_max(kept.answer_bytes_max);
  if (kept.history_time != kUnsaid.history_time) to.set_history_ns(kept.history_time.ns);
  if (kept.history_bytes != kUnsaid.history_bytes) to.set_history_bytes(kept.history_bytes);
  if (!machine::legacy::is_recorded_in_entries(from.rules.level)) return;
  to.set_level(from.rules.level);
  to.set_queue_ns(static_cast<std::uint64_t>(from.rules.queue_time.ns));
  to.set_visits_max(from.rules.visits_max);
  to.set_outage_ns(static_cast<std::uint64_t>(from.outage.ns));
}

std::expected<machine::Rules, WireError> read_rules(const proto::Command& from) {
  if (from.level() == kNoLevel) return machine::Rules{.level = kNoLevel};
  if (from.level() > kSupportedLevel) return wrong("Command.level: requires a newer version");
  if (!machine::legacy::is_recorded_in_entries(from.level()) ||
      std::cmp_greater(from.queue_ns(), kLeaseMax.ns) || from.visits_max() == 0 ||
      from.visits_max() > UINT32_MAX)
    return wrong("Command: invalid level, queue time or work budget");
  return machine::Rules{from.level(), {static_cast<std::int64_t>(from.queue_ns())}, from.visits_max()};
}

std::expected<machine::Retention, WireError> read_retention(const proto::Command& from) {
  machine::Retention kept = kUnsaid;
  if (from.timed_keys_max() != 0) kept.timed_max = from.timed_keys_max();
  if (from.has_remembered_ns()) kept.time = {from.remembered_ns()};
  if (from.has_free_form_keys_max()) kept.free_form_max = from.free_form_keys_max();
  if (from.has_key_ahead_ns()) kept.key_ahead_max = {from.key_ahead_ns()};
  if (from.has_answer_bytes_max()) kept.answer_bytes_max = from.answer_bytes_max();
  if (from.has_history_ns()) kept.history_time = {from.history_ns()};
  if (from.has_history_bytes()) kept.history_bytes = from.history_bytes();
  if (kept.time < Duration{} || kept.key_ahead_max < Duration{} || kept.free_form_max > kRememberedMax)
    return wrong("Command: invalid idempotency retention settings");
  return kept;
}

constexpr int kNumbersOfOrigin = 5;

void write_origins(const Command& from, proto::Command& to) {
  for (const Origin& it : from.origins) {
    for (const std::uint64_t number : {it.node.value, it.life, it.first_id}) to.add_origins(number);
    for (const std::uint32_t number : {it.position, it.count}) to.add_origins(number);
  }
}

std::expected<std::vector<Origin>, WireError> read_origins(const proto::Command& from,
                                                           std::uint64_t requests) {
  if (from.origins_size() % kNumbersOfOrigin != 0) return wrong("Command: expected five numbers per origin");
  std::vector<Origin> origins;
  std::uint64_t unnamed = 0;
  for (int at = 0; at < from.origins_size(); at += kNumbersOfOrigin) {
    const std::uint64_t first_id = from.origins(at + 2);
    const std::uint64_t position = from.origins(at + 3);
    const std::uint64_t count = from.origins(at + 4);
    if (first_id > kNumberMax) return wrong("Command: forwarded request ID is out of range");
    if (position < unnamed || position >= requests || count == 0 || count > requests - position)
      return wrong("Command: origin ranges overlap or are out of bounds");
    unnamed = position + count;
    origins.push_back({.node = {from.origins(at)},
                       .life = from.origins(at + 1),
                       .first_id = first_id,
                       .position = static_cast<std::uint32_t>(position),
                       .count = static_cast<std::uint32_t>(count)});
  }
  return origins;
}

void write_command(const Command& from, proto::Command& to) {
  to.set_now_ns(from.now.ns);
  to.set_wall_ns(from.wall.ns);
  to.set_logical(from.logical);
  write_rules(from, to);
  write_columns(from.requests, to);
  write_origins(from, to);
}

std::expected<Command, WireError> read_command(proto::Command& from) {
  auto requests = read_columns(from);
  if (!requests) return std::unexpected(std::move(requests.error()));
  if (const auto valid = requests->validate(); !valid)
    return wrong("Command: invalid request: " + valid.error().detail);
  requests->shrink_to_fit();
  const auto retention = read_retention(from);
  if (!retention) return std::unexpected(retention.error());
  const auto rules = read_rules(from);
  if (!rules) return std::unexpected(rules.error());
  if (from.outage_ns() != 0 &&
      (from.level() == kNoLevel || std::cmp_greater(from.outage_ns(), from.now_ns())))
    return wrong("Command.outage_ns: out of range");
  auto origins = read_origins(from, requests->size());
  if (!origins) return std::unexpected(std::move(origins.error()));
  return Command{.now = {from.now_ns()},
                 .wall = {from.wall_ns()},
                 .logical = from.logical(),
                 .retention = *retention,
                 .edition = machine::legacy::edition_of(from.counts_by_root(), from.timed_keys_max() != 0),
                 .is_one_clock = from.is_one_clock(),
                 .requests = *std::move(requests),
                 .origins = *std::move(origins),
                 .rules = *rules,
                 .outage = {static_cast<std::int64_t>(from.outage_ns())}};
}

}  // namespace

std::string encode_entry(const raft::Entry& entry) {
  proto::Entry to;
  to.set_term(entry.term.value);
  to.set_index(entry.index.value);
  to.set_bytes(entry.bytes);
  if (entry.command) write_command(*entry.command, *to.mutable_command());
  if (entry.members) write_members(*entry.members, *to.mutable_members());
  return to.SerializeAsString();
}

std::expected<raft::Entry, WireError> decode_entry(std::string_view bytes) {
  if (bytes.size() > kEntryBytesMax) return wrong("Entry: too large");
  proto::Entry from;
  if (!from.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return wrong("Entry: corrupt");
  if (from.term() == 0 || from.index() == 0) return wrong("Entry: no term or no index");
  raft::Entry entry{
      .term = {from.term()}, .index = {from.index()}, .bytes = from.bytes(), .command = nullptr};
  if (from.has_members()) {
    auto members = read_members(from.members());
    if (!members) return std::unexpected(members.error());
    entry.members = std::make_shared<const raft::Configuration>(*std::move(members));
  }
  if (!from.has_command()) return entry;
  auto command = read_command(*from.mutable_command());
  if (!command) return std::unexpected(command.error());
  entry.command = std::make_shared<const Command>(std::move(*command));
  return entry;
}

}  // namespace pawl::wire
