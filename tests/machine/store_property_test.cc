// Compares one space with a plain map, and its history with a copy of that map for each revision.

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "tests/machine/store_story.h"

namespace pawl::store {
namespace {

using Entries = std::map<std::string, KeyValue>;

std::uint64_t below(std::uint64_t end) {
  return *rc::gen::resize(100, rc::gen::inRange<std::uint64_t>(0, end));
}
std::string one_of(const std::vector<std::string>& all) { return all[below(all.size())]; }
std::string any_key() { return one_of({"a", {"a\0", 2}, "a/b", "a\xff", "b", "\xff"}); }
std::string any_bound() { return below(2) == 0 ? "" : any_key(); }
Bytes any_value() { return Bytes(one_of({"", "1", "7", "x"})); }

bool selects(const auto& range, const std::string& key) {
  return key.starts_with(range.prefix) && key >= range.start && (range.end.empty() || key < range.end);
}

struct PlainMap {
  Entries entries;
  /// In milliseconds; 0 for a permanent key.
  std::map<std::string, std::uint64_t> deadlines;
  std::uint64_t now = 0;
  /// Of the current request.
  std::uint64_t revision = 0;
  std::uint64_t timestamp = 0;
  std::size_t events = 0;

  std::string value_of(const std::string& key, const char* otherwise) const {
    return entries.contains(key) ? std::string(entries.at(key).value.view()) : otherwise;
  }
  bool matches(const auto& it) const {
    return (!it.if_value || value_of(it.key, "missing") == it.if_value->view()) &&
           (!it.if_revision ||
            *it.if_revision == (entries.contains(it.key) ? entries.at(it.key).revision : 0));
  }
  int put(const std::string& key, std::string_view value) {
    KeyValue& entry =
        entries.try_emplace(key, KeyValue{.key = key, .create_revision = revision}).first->second;
    entry.value = Bytes(value);
    entry.size = value.size();
    entry.revision = revision;
    entry.timestamp = timestamp;
    ++entry.version;
    ++events;
    return 1;
  }
  int erase_where(const auto& is_selected) {
    const std::size_t count = std::erase_if(entries, [&](const auto& it) { return is_selected(it.first); });
    std::erase_if(deadlines, [&](const auto& it) { return !entries.contains(it.first); });
    events += count;
    return static_cast<int>(count);
  }

  // Each returns the number of changed keys, or -1 for an error.
  int apply(const SetKeyRequest& it) {
    const bool exists = entries.contains(it.key);
    if ((exists ? it.if_absent : it.if_present) || !matches(it)) return 0;
    if (it.keep_value && !exists) return -1;
    if (!it.keep_ttl) deadlines[it.key] = it.ttl_ms == 0 ? 0 : now + it.ttl_ms;
    return put(it.key, it.keep_value ? value_of(it.key, "") : std::string(it.value.view()));
  }
  int apply(const DeleteKeyRequest& it) {
    return matches(it) ? erase_where([&](const std::string& key) { return key == it.key; }) : 0;
  }
  int apply(const DeleteRangeRequest& it) {
    return erase_where([&](const std::string& key) { return selects(it, key); });
  }
  int apply(const ExtendKeyRequest& it) {
    if (!entries.contains(it.key) || (deadlines[it.key] == 0 ? it.if_ttl : it.if_no_ttl)) return 0;
    deadlines[it.key] = it.persist ? 0 : now + it.ttl_ms;
    return put(it.key, value_of(it.key, ""));
  }
  int apply(const IncrementKeyRequest& it) {
    const std::string value = value_of(it.key, "0");
    if (value.empty() || value.find_first_not_of("0123456789") != std::string::npos) return -1;
    return put(it.key, std::to_string(std::stoll(value) + std::stoll(it.delta)));
  }
  int apply(const AppendKeyRequest& it) {
    std::string value = value_of(it.key, "");
    if (it.offset && it.value.empty()) return 0;
    const std::size_t at = it.offset.value_or(value.size());
    value.resize(std::max(value.size(), at + it.value.size()));
    std::ranges::copy(it.value.view(), value.data() + at);
    return put(it.key, value);
  }
  int apply(const auto&) { return -1; }
};

int changed_keys(const auto& answer) {
  const auto* write = reply_as<WriteReply>(answer);
  return write != nullptr ? int{write->applied}
                          : static_cast<int>(reply_as<DeleteRangeReply>(answer)->deleted);
}

class Comparison {
 public:
  Comparison() {
    if (is_bounded_) story_.retention.history_bytes = below(4000);
  }

  void step() {
    switch (below(10)) {
      case 0: expire(); break;
      case 1: compact(); break;
      case 2: RC_ASSERT(story_.restart()); break;
      case 3:
      case 4:
      case 5: transact(); break;
      default: write();
    }
    const SpaceReply space = story_.reply(GetSpaceRequest{space_});
    RC_ASSERT(space.revision == past_.rbegin()->first);
    RC_ASSERT(space.keys == map_.entries.size());
    RC_ASSERT(space.history_bytes <= story_.retention.history_bytes);
    RC_ASSERT((is_bounded_ ? space.first_revision >= compacted_ : space.first_revision == compacted_));
    check_key(any_key());
    check_scan({.space = space_, .count = true}, map_.entries);
    check_past(any_revision(), space.first_revision);
  }

 private:
  std::uint64_t any_revision() const {
    return std::next(past_.begin(), static_cast<int>(below(past_.size())))->first;
  }

  template <class Request>
  Step with_condition(Request it) const {
    if (below(4) == 0) it.if_value = any_value();
    if (below(4) == 0) it.if_revision = below(3) == 0 ? 0 : any_revision();
    return {it};
  }

  Step any_write() const {
    const std::string key = any_key();
    const std::uint64_t ttl = below(3);
    switch (below(10)) {
      case 0: return with_condition(DeleteKeyRequest{space_, key});
      case 1: return {DeleteRangeRequest{space_, any_bound(), any_key(), any_bound()}};
      case 2:
        return {ExtendKeyRequest{.space = space_,
                                 .key = key,
                                 .ttl_ms = ttl,
                                 .persist = ttl == 0,
                                 .if_no_ttl = below(3) == 0,
                                 .if_ttl = below(3) == 0}};
      case 3: return {IncrementKeyRequest{space_, key, "1"}};
      case 4:
        return {AppendKeyRequest{space_, key, any_value(),
                                 below(2) == 0 ? std::nullopt : std::optional(3 * below(2))}};
      case 5: return {SetKeyRequest{.space = space_, .key = key, .ttl_ms = ttl, .keep_value = true}};
      case 6: return {SetKeyRequest{.space = space_, .key = key, .value = any_value(), .if_absent = true}};
      case 7:
        return {SetKeyRequest{
            .space = space_, .key = key, .value = any_value(), .if_present = true, .keep_ttl = true}};
      default:
        return with_condition(
            SetKeyRequest{.space = space_, .key = key, .value = any_value(), .ttl_ms = ttl});
    }
  }

  PlainMap begin() const {
    PlainMap next = map_;
    next.timestamp = std::max(map_.timestamp + 1, static_cast<std::uint64_t>(story_.wall.ns / 1000));
    next.revision = space_.empty() ? next.timestamp : past_.rbegin()->first + 1;
    return next;
  }
  void commit(const PlainMap& next) {
    if (next.events != map_.events) past_[next.revision] = map_ = next;
  }
  static int predict(PlainMap& map, const Step& step) {
    return std::visit([&](const auto& it) { return map.apply(it); }, step.value);
  }

  void write() {
    const Step step = any_write();
    PlainMap next = begin();
    const int expected = predict(next, step);
    const std::string idempotency_key = std::to_string(story_.index.value);
    const machine::Outcome outcome = story_.submit(operation(step), idempotency_key);
    RC_ASSERT((outcome ? changed_keys(*outcome) : -1) == expected);
    RC_ASSERT(status_of(story_.submit(operation(step), idempotency_key)) == status_of(outcome));
    commit(next);
  }

  void transact() {
    const KeyCompare compare{.space = space_,
                             .key = any_key(),
                             .target = Target::Version,
                             .relation = Relation::Less,
                             .number = 2};
    const bool holds = !map_.entries.contains(compare.key) || map_.entries.at(compare.key).version < 2;
    machine::Transaction transaction;
    transaction.conditions.emplace_back(condition(compare));
    transaction.else_steps.emplace();
    PlainMap next = begin();
    std::vector<int> expected;
    for (std::uint64_t left = 1 + below(8); left > 0; --left) {
      const Step step = any_write();
      const bool is_then = transaction.steps.empty() || below(2) == 0;
      (is_then ? transaction.steps : *transaction.else_steps).emplace_back(operation(step));
      if (is_then == holds) expected.push_back(predict(next, step));
    }
    const machine::Outcome outcome = story_.submit(transaction);
    RC_ASSERT(outcome.has_value() == (std::ranges::count(expected, -1) == 0));
    if (!outcome) return;
    std::vector<int> actual;
    for (const auto& answer : std::get<machine::Transacted>(*outcome).answers)
      actual.push_back(changed_keys(answer));
    RC_ASSERT(actual == expected);
    commit(next);
  }

  void expire() {
    story_.pass(milliseconds(1));
    ++map_.now;
    PlainMap next = begin();
    next.erase_where([&](const std::string& key) { return next.deadlines[key] == next.now; });
    story_.reply(DeleteKeyRequest{space_, "unused"});
    commit(next);
  }

  void compact() {
    if (space_.empty()) return;
    const std::uint64_t revision = any_revision();
    const bool is_new = revision > story_.reply(GetSpaceRequest{space_}).first_revision;
    RC_ASSERT(status_of(story_.run({CompactRequest{space_, revision}})) == (is_new ? "ok" : "compacted"));
    if (is_new) compacted_ = revision;
  }

  void check_key(const std::string& key) {
    std::optional<KeyValue> expected;
    if (map_.entries.contains(key)) expected = map_.entries.at(key);
    if (expected && map_.deadlines[key] != 0) expected->ttl_ms = map_.deadlines[key] - map_.now;
    RC_ASSERT(story_.reply(GetKeyRequest{space_, key}).entry == expected);
    RC_ASSERT(story_.reply(KeyExistsRequest{space_, key}).exists == expected.has_value());
  }

  void check_scan(ScanKeysRequest scan, const Entries& entries) {
    std::vector<KeyValue> expected;
    for (const auto& [key, entry] : entries)
      if (selects(scan, key)) expected.push_back(entry);
    std::vector<KeyValue> actual;
    do {
      const ScanKeysReply page = story_.reply(scan);
      RC_ASSERT(page.count == expected.size() - actual.size());
      std::ranges::copy(page.entries, std::back_inserter(actual));
      scan.start = page.next;
    } while (!scan.start.empty());
    for (KeyValue& entry : actual) entry.ttl_ms = 0;
    RC_ASSERT(actual == expected);
  }

  void check_past(std::uint64_t revision, std::uint64_t first) {
    RC_ASSERT(status_of(story_.run({GetKeyRequest{space_, "a", revision}})) ==
              (revision < first ? "compacted" : "ok"));
    if (revision < first) return;
    PlainMap then = past_.at(revision);
    check_scan({.space = space_,
                .prefix = any_bound(),
                .start = any_bound(),
                .end = any_bound(),
                .limit = 2,
                .revision = revision,
                .count = true},
               then.entries);
    if (then.timestamp != 0)
      check_scan({.space = space_, .as_of = then.timestamp, .count = true}, then.entries);
    // The later events lead from that state to the current one.
    const auto page =
        story_.reply(ReadEventsRequest{.space = space_, .revision = revision + 1, .with_previous = true});
    RC_ASSERT(page.events.size() == map_.events - then.events);
    for (const Event& event : page.events) {
      const auto before = then.entries.extract(event.entry->key);
      RC_ASSERT(event.previous == (before ? std::optional(before.mapped()) : std::nullopt));
      if (!event.deleted) then.entries[event.entry->key] = *event.entry;
    }
    RC_ASSERT(then.entries == map_.entries);
  }

  std::string space_ = one_of({"", "named"});
  bool is_bounded_ = below(2) == 0;
  StoreStory story_;
  PlainMap map_;
  std::map<std::uint64_t, PlainMap> past_{{1, {}}};
  std::uint64_t compacted_ = 0;
};

TEST(StoreProperty, BehavesLikeAMapWithHistory) {
  EXPECT_TRUE(rc::check([] {
    Comparison comparison;
    for (std::uint64_t left = below(80); left > 0; --left) comparison.step();
  }));
}

}  // namespace
}  // namespace pawl::store
