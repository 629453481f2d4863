// Goal: after a power cut at any moment the log is what it was before the write under way, or after it, and
// never anything else; and the journal goes on from there. Method: random histories over small segments; each
// write may be the last one, of which the disk keeps a random part of the sectors; a plain list of entries
// for each group says what must be there. Of several groups one is busy, and the others are carried forward.

#include <gtest/gtest.h>

#include <random>

#include "tests/journal/memory_files.h"

namespace pawl::journal {
namespace {

/// What the journal was told, kept in the simplest way.
struct Told {
  StoredLog log;
  bool operator==(const Told&) const = default;

  void take(const Record& record) {
    const raft::LogPosition position{record.term, {record.number}};
    if (record.kind == RecordKind::HardState) log.hard = {record.term, {record.number}};
    if (record.kind == RecordKind::Entry) log.entries.push_back({position, std::string(record.content)});
    if (record.kind == RecordKind::Truncate)
      std::erase_if(log.entries, [&](const StoredEntry& it) { return it.position.index >= position.index; });
    if (record.kind == RecordKind::Reset) log.entries.clear();
    if (record.kind == RecordKind::Base || record.kind == RecordKind::Reset) {
      log.base = position;
      log.members = record.content;
      std::erase_if(log.entries, [&](const StoredEntry& it) { return it.position.index <= position.index; });
    }
  }
  LogIndex last() const { return log.entries.empty() ? log.base.index : log.entries.back().position.index; }
  Term last_term() const { return log.entries.empty() ? log.base.term : log.entries.back().position.term; }
};

using AllTold = std::map<GroupId, Told>;

class Crashes {
 public:
  Crashes(std::uint64_t seed, std::uint64_t groups) : random_(seed), groups_(groups) {}

  void run(int batches) {
    for (int i = 0; i < batches && !testing::Test::HasFailure(); ++i) {
      carry_idle_groups();
      if (groups_ > 1 && draw(4) == 0) write_for(GroupId{1 + draw(groups_ - 1)});
      write_for(kFirstGroup);
      if (draw(4) == 0) {
        write_and_crash();
      } else {
        while (const auto write = journal_.next_write()) files_.write(*write);
        durable_ = told_;
      }
    }
    expect_recovers();
  }

  std::size_t segments() const { return files_.files.size(); }
  std::uint64_t torn() const { return torn_; }
  std::uint64_t carried() const { return carried_; }

 private:
  std::uint64_t draw(std::uint64_t below) { return random_() % below; }

  void carry_idle_groups() {
    for (const GroupId group : journal_.pinning(3))
      if (group != kFirstGroup && journal_.carry(group, durable_.at(group).log.entries)) ++carried_;
  }

  void write_for(GroupId group) {
    const auto add = [&](Record record) {
      if (!journal_.has_room(record.content.size())) return false;
      record.group = group;
      journal_.add(record);
      told_[group].take(record);
      return true;
    };
    if (!told_.contains(group) && !add(hard(1, draw(4)))) return;
    const Told& told = told_[group];
    const StoredLog& log = told.log;
    if (log.hard.term == Term{} || draw(5) == 0) add(hard(log.hard.term.value + 1, draw(4)));
    if (draw(6) == 0 && !log.entries.empty())
      add(truncate(log.base.index.value + 1 + draw(log.entries.size())));
    // A state from elsewhere: the log begins anew, before or behind its end. A head holds two of the longer.
    const std::string members(group == kFirstGroup ? 10 : 1500, 'm');
    if (draw(15) == 0) add(reset(log.base.index.value + 1 + draw(12), log.hard.term.value, members));
    const std::uint64_t count = draw(4);
    for (std::uint64_t i = 0; i < count; ++i) {
      const std::string content(draw(8) == 0 ? draw(5000) : draw(300), static_cast<char>('a' + draw(26)));
      add(entry(told.last().value + 1, log.hard.term.value, content));
    }
    // What is dropped was durable in a write before.
    const std::size_t were = durable_.contains(group) ? durable_.at(group).log.entries.size() : 0;
    const std::size_t droppable = std::min(were, log.entries.size());
    if (draw(3) == 0 && droppable > 3) {
      const raft::LogPosition to = log.entries[droppable - 3].position;
      add(base(to.index.value, to.term.value));
    }
  }

  void write_and_crash() {
    while (const auto write = journal_.next_write()) {
      MemoryFiles before = files_;
      files_.write(*write);
      const bool is_last = draw(2) == 0;
      if (!is_last) continue;
      keep_some_sectors(before, *write);
      break;
    }
    expect_recovers();
  }

  void keep_some_sectors(const MemoryFiles& before, const Journal::Write& write) {
    // A segment is blank and durable before its first batch is written.
    MemoryFiles old = before;
    if (write.makes_segment) old.make(write.segment);
    const std::uint64_t kept_percent = draw(101);
    for (std::uint64_t at = 0; at < write.bytes.size(); at += kSectorBytes) {
      if (draw(100) < kept_percent) continue;
      const std::uint64_t place = write.offset + at;
      files_.files.at(write.segment)
          .replace(place, kSectorBytes, old.files.at(write.segment), place, kSectorBytes);
    }
  }

  void expect_recovers() {
    const auto found = files_.recover();
    // A process that died before its first batch was durable had told nobody anything.
    if (!found && durable_ == nothing()) return start_again();
    ASSERT_TRUE(found.has_value()) << found.error().what;
    AllTold there;
    for (const auto& [group, log] : found->logs) there[group].log = log;
    EXPECT_TRUE(there == durable_ || there == told_);
    told_ = durable_ = there;
    if (!found->torn.empty()) ++torn_;
    for (const TornArea& torn : found->torn) files_.blank(torn);
    journal_ = Journal(*found, kSegmentBytes);
  }

  void start_again() {
    files_ = {};
    told_ = nothing();
    journal_ = Journal(kSegmentBytes, {});
  }

  static AllTold nothing() { return {{kFirstGroup, {}}}; }

  std::mt19937_64 random_;
  std::uint64_t groups_;
  MemoryFiles files_;
  Journal journal_{kSegmentBytes, {}};
  AllTold told_ = nothing();
  AllTold durable_ = nothing();
  std::uint64_t torn_ = 0;
  std::uint64_t carried_ = 0;
};

TEST(Crash, LosesNothingThatWasDurable) {
  std::uint64_t torn = 0;
  for (std::uint64_t seed = 1; seed <= 2000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Crashes crashes(seed, 1);
    crashes.run(60);
    // Segments are used again.
    EXPECT_LT(crashes.segments(), 24U);
    torn += crashes.torn();
  }
  EXPECT_GT(torn, 2000U);
}

TEST(Crash, LosesNothingOfAnyGroup) {
  std::uint64_t carried = 0;
  for (std::uint64_t seed = 1; seed <= 500 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Crashes crashes(seed, 2 + seed % 8);
    crashes.run(150);
    carried += crashes.carried();
  }
  EXPECT_GT(carried, 5000U);
}

}  // namespace
}  // namespace pawl::journal
