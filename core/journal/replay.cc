#include "core/journal/replay.h"

#include <algorithm>
#include <utility>

namespace pawl::journal {
namespace {

std::string text_of(raft::LogPosition position) {
  return "entry " + std::to_string(position.index.value) + " of term " + std::to_string(position.term.value);
}

std::unexpected<std::string> does_not_follow(raft::LogPosition entry, raft::LogPosition before) {
  return std::unexpected(text_of(entry) + " follows " + text_of(before));
}

}  // namespace

std::expected<void, std::string> Replay::take(const Record& record) {
  switch (record.kind) {
    case RecordKind::HardState:
      if (record.term < log_.hard.term) return std::unexpected("the term decreases");
      log_.hard = {.term = record.term, .voted_for = {record.number}};
      return {};
    case RecordKind::Base:
      if (record.number < log_.base.index.value) return std::unexpected("the log's base index decreases");
      log_.base = {.term = record.term, .index = {record.number}};
      log_.members = record.content;
      return {};
    case RecordKind::Truncate: return truncate(LogIndex{record.number});
    case RecordKind::Reset:
      if (record.number < log_.base.index.value) return std::unexpected("the log's base index decreases");
      log_.entries.clear();
      log_.base = {.term = record.term, .index = {record.number}};
      log_.members = record.content;
      last_ = log_.base.index;
      return {};
    case RecordKind::Entry: return take_entry(record);
    case RecordKind::Segment: return {};
  }
  return {};
}

std::expected<void, std::string> Replay::take_entry(const Record& record) {
  const raft::LogPosition position{.term = record.term, .index = {record.number}};
  if (last_ && position.index != last_->next()) {
    return std::unexpected(text_of(position) + " follows index " + std::to_string(last_->value));
  }
  if (!log_.entries.empty() && position.term < log_.entries.back().position.term) {
    return does_not_follow(position, log_.entries.back().position);
  }
  log_.entries.push_back({.position = position, .bytes = std::string(record.content)});
  last_ = position.index;
  return {};
}

std::expected<void, std::string> Replay::truncate(LogIndex from) {
  if (from.value == 0 || (last_ && from > last_->next())) {
    return std::unexpected("the log is truncated at index " + std::to_string(from.value) +
                           ", which is out of range");
  }
  while (!log_.entries.empty() && log_.entries.back().position.index >= from) log_.entries.pop_back();
  last_ = from.previous();
  return {};
}

std::expected<StoredLog, std::string> Replay::finish() {
  const auto begin = std::ranges::find_if(
      log_.entries, [&](const StoredEntry& entry) { return entry.position.index > log_.base.index; });
  log_.entries.erase(log_.entries.begin(), begin);
  raft::LogPosition before = log_.base;
  for (const StoredEntry& entry : log_.entries) {
    if (entry.position.index != before.index.next() || entry.position.term < before.term) {
      return does_not_follow(entry.position, before);
    }
    before = entry.position;
  }
  if (before.index < last()) return std::unexpected("entries after " + text_of(before) + " are missing");
  if (before.term > log_.hard.term) {
    return std::unexpected("the log's last term " + std::to_string(before.term.value) +
                           " is newer than the node's term " + std::to_string(log_.hard.term.value));
  }
  return std::move(log_);
}

}  // namespace pawl::journal
