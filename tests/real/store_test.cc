// Goal: what was written is read back the same, also after the process went away without a word, and a store
// that is damaged anywhere refuses to boot instead of serving less. Method: the store alone, on a real disk;
// damage is bytes flipped in its files. (What a power cut and a bad disk can do to the log is tried whole in
// tests/journal.)

#include "real/disk/store.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <map>

#include "core/node/command.h"
#include "core/wire/members.h"
#include "core/wire/row.h"
#include "real/disk/row_writer.h"
#include "tests/real/some_rows.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

constexpr Identity kSelf{ClusterId{7}, NodeId{2}};

raft::Entry entry(std::uint64_t index, std::uint64_t term, const std::string& name = "orders") {
  auto command = std::make_shared<Command>();
  command->now = ClusterTime{static_cast<std::int64_t>(index)};
  command->requests.push_back({{}, machine::SequenceReserve{name, 1, machine::OnMissing::Create}});
  return {.term = Term{term}, .index = LogIndex{index}, .bytes = 64, .command = std::move(command)};
}

DiskWrite write_of(std::uint64_t seq, const std::vector<raft::Entry>& entries) {
  DiskWrite write;
  write.seq = PersistSeq{seq};
  write.must_sync = true;
  write.hard = raft::HardState{entries.empty() ? Term{1} : entries.back().term, NodeId{1}};
  for (const raft::Entry& each : entries) {
    write.append.push_back({.position = {each.term, each.index},
                            .bytes = std::make_shared<const std::string>(wire::encode_entry(each))});
  }
  return write;
}

/// One step of a chain of what must succeed.
bool add(Store& store, const node::RowsWrite& rows) {
  store.rows().add(rows);
  return true;
}

machine::RowChange sequence_row(const std::string& name, std::int64_t current) {
  machine::Sequence sequence{
      .name = name, .parameters = {}, .current = current, .revision = 1, .incarnation = 1};
  return {machine::SequenceRowKey{name}, machine::Row{sequence}};
}

std::expected<Store, Failure> open(const std::string& path) {
  auto folder = Folder::open(path, kSelf);
  if (!folder) return std::unexpected(folder.error());
  return Store::open(*folder, no_failure);
}

std::expected<void, Failure> write(Store& store, DiskWrite&& write) {
  const std::vector<DiskWrite> writes{std::move(write)};
  return store.log().write(writes);
}

/// Does something with a new store, and leaves in `path` what its files hold at that moment, as a kill would.
template <class Use>
void use_and_be_killed(const std::string& path, const Use& use) {
  const std::string alive = path + "-alive";
  auto store = open(alive);
  ASSERT_TRUE(store.has_value()) << store.error().what;
  ASSERT_TRUE(use(*store));
  std::filesystem::copy(alive, path, std::filesystem::copy_options::recursive);
}

/// Entries 1..count of term 1, each its own batch.
void make_killed(const std::string& path, std::uint64_t count) {
  use_and_be_killed(path, [&](Store& store) {
    for (std::uint64_t i = 1; i <= count; ++i) {
      if (!write(store, write_of(i, {entry(i, 1, "orders-" + std::to_string(i))}))) return false;
    }
    return true;
  });
}

/// The byte at that place of a file, flipped in one bit.
void flip(const std::string& path, std::streamoff at) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  char byte = 0;
  file.seekg(at).get(byte);
  file.seekp(at).put(static_cast<char>(byte ^ 4));
}

std::expected<node::Boot, Failure> first_of(std::expected<std::vector<node::Boot>, Failure> boots) {
  if (!boots) return std::unexpected(boots.error());
  return std::move(boots->front());
}

/// Opens and boots; the error of either.
std::expected<node::Boot, Failure> boot(const std::string& path) {
  auto store = open(path);
  if (!store) return std::unexpected(store.error());
  return first_of(store->boot(1));
}

std::vector<std::string> names_in(const machine::StoredState& state) {
  std::vector<std::string> names;
  for (const machine::Sequence& sequence : state.sequences.all()) names.push_back(sequence.name);
  return names;
}

void expect_refused(const std::string& path, const std::string& part) {
  const auto read = boot(path);
  ASSERT_FALSE(read.has_value());
  EXPECT_EQ(read.error().exit_code, kExitDisk);
  EXPECT_NE(read.error().what.find(part), std::string::npos) << read.error().what;
}

TEST(Store, IsEmptyAtFirst) {
  const TemporaryFolder temporary;
  for (const char* time : {"at first", "and when it was opened again"}) {
    const auto read = boot(temporary / "d");
    ASSERT_TRUE(read.has_value()) << time << ": " << read.error().what;
    EXPECT_TRUE(read->raft.log.empty());
    EXPECT_EQ(read->state, machine::StoredState{});
    EXPECT_EQ(read->raft.hard, raft::HardState{});
  }
}

TEST(Store, StartsLeaveNoFilesBehind) {
  const TemporaryFolder temporary;
  std::ptrdiff_t files = 0;
  for (int start = 0; start < 8; ++start) {
    ASSERT_TRUE(boot(temporary / "d").has_value());
    const auto after = std::distance(std::filesystem::recursive_directory_iterator(temporary / "d"),
                                     std::filesystem::recursive_directory_iterator());
    // The database keeps the last few of what it tells about itself.
    if (start >= 4) {
      EXPECT_EQ(after, files) << "start " << start;
    }
    files = after;
  }
}

TEST(Store, ReadsBackWhatItWrote) {
  const TemporaryFolder temporary;
  {
    auto store = open(temporary / "d");
    ASSERT_TRUE(store.has_value()) << store.error().what;
    std::vector<DiskWrite> writes{write_of(1, {entry(1, 1), entry(2, 1), entry(3, 1)})};
    writes.push_back(write_of(2, {entry(2, 3), entry(3, 3)}));
    writes.back().truncate_from = LogIndex{2};
    ASSERT_TRUE(store->log().write(writes).has_value());
    node::RowsWrite rows{.changes = {sequence_row("a", 5), sequence_row("b", 6)},
                         .applied = LogIndex{1},
                         .applied_time = ClusterTime{17},
                         .entry_bytes = 0};
    store->rows().add(rows);
    ASSERT_TRUE(store->rows().flush().has_value());
    rows = {.changes = {{machine::SequenceRowKey{"a"}, std::nullopt}},
            .applied = LogIndex{2},
            .applied_time = ClusterTime{18},
            .entry_bytes = 0};
    store->rows().add(rows);
  }
  const auto read = boot(temporary / "d");
  ASSERT_TRUE(read.has_value()) << read.error().what;
  EXPECT_EQ(read->raft.hard, (raft::HardState{Term{3}, NodeId{1}}));
  ASSERT_EQ(read->raft.log.size(), 3U);
  EXPECT_EQ(read->raft.log[0].term, Term{1});
  EXPECT_EQ(read->raft.log[1].term, Term{3});
  EXPECT_EQ(read->raft.log[2].command->requests, entry(3, 3).command->requests);
  EXPECT_EQ(read->raft.applied, LogIndex{2});
  EXPECT_EQ(read->applied_time, ClusterTime{18});
  ASSERT_EQ(read->state.sequences.count(), 1U);
  EXPECT_EQ(read->state.sequences.all()[0].name, "b");
}

TEST(Store, ForgottenRequestsLeaveTheirPages) {
  const TemporaryFolder temporary;
  const std::string path = temporary / "rows";
  const auto change = [](std::uint64_t from, std::uint64_t to, bool is_there) {
    machine::RowChanges changes;
    for (std::uint64_t order = from; order < to; ++order) {
      if (is_there) {
        changes.add(remembered(order));
      } else {
        changes.remove(machine::RequestRowKey{order});
      }
    }
    return node::RowsWrite{
        .changes = std::move(changes), .applied = LogIndex{to}, .applied_time = {}, .entry_bytes = 0};
  };
  {
    auto rows = RowStore::open(path, OpenMode::Create, no_failure);
    ASSERT_TRUE(rows.has_value());
    rows->add(change(1, 200, true));
    ASSERT_TRUE(rows->flush().has_value());
    rows->add(change(1, 100, false));
    rows->add(change(200, 210, true));
  }
  auto rows = RowStore::open(path, OpenMode::MustExist, no_failure);
  ASSERT_TRUE(rows.has_value());
  machine::StoredState state;
  ASSERT_TRUE(rows->read(state).has_value());
  EXPECT_EQ(state.requests.count(), 110U);
  EXPECT_EQ(state.requests.first_timed()->order, 100U);
}

/// Every file, and its bytes.
std::map<std::string, std::string> contents_of(const std::string& folder) {
  std::map<std::string, std::string> files;
  for (const auto& file : std::filesystem::recursive_directory_iterator(folder)) {
    if (!file.is_regular_file()) continue;
    std::ifstream in(file.path(), std::ios::binary);
    files[file.path()] = {std::istreambuf_iterator(in), {}};
  }
  return files;
}

TEST(Store, WhoOnlyLooksChangesNothing) {
  const TemporaryFolder temporary;
  make_killed(temporary / "d", 3);
  const auto before = contents_of(temporary / "d");
  const auto folder = Folder::look(temporary / "d");
  ASSERT_TRUE(folder.has_value()) << folder.error().what;
  ASSERT_TRUE(Store::look(*folder, 1).has_value());
  EXPECT_TRUE(contents_of(temporary / "d") == before);
}

TEST(Store, ItsLogIsDroppedBehindTheBase) {
  const TemporaryFolder temporary;
  constexpr std::uint64_t kCount = 100;
  std::uintmax_t files = 0;
  {
    auto store = open(temporary / "d");
    ASSERT_TRUE(store.has_value());
    // Each entry has a megabyte, a segment has eight.
    const std::string name(1U << 20U, 'n');
    for (std::uint64_t i = 1; i <= kCount; ++i) {
      DiskWrite next = write_of(i, {entry(i, 1, name)});
      if (i > 5) next.compact_to = raft::LogPosition{Term{1}, LogIndex{i - 5}};
      ASSERT_TRUE(write(*store, std::move(next)).has_value());
    }
    store->rows().add({.changes = {}, .applied = LogIndex{kCount}, .applied_time = {}, .entry_bytes = 0});
  }
  for (const auto& file : std::filesystem::directory_iterator(temporary / "d/log")) files += file.file_size();
  // At most two that count, one that just ceased to, and four to be written again.
  EXPECT_LE(files, 7U * (8U << 20U));
  auto store = open(temporary / "d");
  ASSERT_TRUE(store.has_value()) << store.error().what;
  const auto read = store->log().boot(1);
  // Names so long are no valid requests: what matters is which entry is the first.
  ASSERT_FALSE(read.has_value());
  EXPECT_NE(read.error().what.find("log entry 96 "), std::string::npos) << read.error().what;
}

TEST(Store, KeepsWhatWasWrittenBeforeAKill) {
  const TemporaryFolder temporary;
  make_killed(temporary / "d", 20);
  const auto read = boot(temporary / "d");
  ASSERT_TRUE(read.has_value()) << read.error().what;
  EXPECT_EQ(read->raft.log.size(), 20U);
}

TEST(Store, RowsOfAKilledProcessAreThoseOfTheLastFlush) {
  const TemporaryFolder temporary;
  use_and_be_killed(temporary / "d", [](Store& store) {
    const auto rows = [](std::uint64_t index) {
      return node::RowsWrite{.changes = {sequence_row("a", static_cast<std::int64_t>(index))},
                             .applied = LogIndex{index},
                             .applied_time = {},
                             .entry_bytes = 0};
    };
    return write(store, write_of(1, {entry(1, 1), entry(2, 1), entry(3, 1)})) && add(store, rows(1)) &&
           add(store, rows(2)) && store.rows().flush() && add(store, rows(3));
  });
  const auto read = boot(temporary / "d");
  ASSERT_TRUE(read.has_value()) << read.error().what;
  EXPECT_EQ(read->raft.applied, LogIndex{2});
  ASSERT_EQ(read->state.sequences.count(), 1U);
  EXPECT_EQ(read->state.sequences.all()[0].current, 2);
}

TEST(Store, FewRowsAreFlushedWhenTheyAreOld) {
  const TemporaryFolder temporary;
  use_and_be_killed(temporary / "d", [&](Store& store) {
    if (!write(store, write_of(1, {entry(1, 1)}))) return false;
    std::promise<LogIndex> flushed;
    auto applied_at = flushed.get_future();
    Room room(temporary / "d-alive", [](std::uint64_t) {});
    RowWriter writer(
        store.rows(), room, [&](node::RowsPersisted it) { flushed.set_value(it.applied); }, no_failure,
        std::chrono::milliseconds(20));
    writer.write(
        {.changes = {sequence_row("a", 5)}, .applied = LogIndex{1}, .applied_time = {}, .entry_bytes = 64},
        0);
    return applied_at.get() == LogIndex{1};
  });
  EXPECT_EQ(names_in(boot(temporary / "d").value().state), std::vector<std::string>{"a"});
}

TEST(Store, RefusesADamagedLogAndLeavesItAsItIs) {
  const TemporaryFolder temporary;
  make_killed(temporary / "d", 20);
  // The last of what was acknowledged: blocks of 4 KiB, of which the first two are a new log's own.
  const std::string segment = temporary / "d/log/000001.segment";
  for (const std::streamoff at : {0, 4096, 4100, 40'000, 21 * 4096, 21 * 4096 + 4, 22 * 4096 - 1}) {
    flip(segment, at);
    expect_refused(temporary / "d", "is corrupt: ");
    flip(segment, at);
  }
  EXPECT_TRUE(boot(temporary / "d").has_value());
}

TEST(Store, RefusesALogThatLacksItsNewestSegment) {
  const TemporaryFolder temporary;
  make_killed(temporary / "d", 20);
  std::filesystem::remove(temporary / "d/log/000001.segment");
  expect_refused(temporary / "d", "no journal segment has a valid header");
}

TEST(Store, RefusesMissingRows) {
  const TemporaryFolder temporary;
  make_killed(temporary / "d", 20);
  std::filesystem::remove_all(temporary / "d/rows");
  expect_refused(temporary / "d", "the checkpoint (rows/) is corrupt");
}

TEST(Store, RefusesRowsThatAreAheadOfTheLog) {
  const TemporaryFolder temporary;
  use_and_be_killed(temporary / "d", [](Store& store) {
    return write(store, write_of(1, {entry(1, 1)})) &&
           add(store, {.changes = {}, .applied = LogIndex{2}, .applied_time = {}, .entry_bytes = 0}) &&
           store.rows().flush();
  });
  expect_refused(temporary / "d", "checkpoint is at entry 2, but the journal covers entries 0 to 1");
}

machine::Row row(const std::string& name, std::int64_t current) { return *sequence_row(name, current).row; }

node::StateWrite state(bool is_new, std::vector<machine::Row> rows) {
  return {.is_new = is_new,
          .parts = {std::make_shared<const StatePart>(
              StatePart{.time = ClusterTime{70}, .rows = std::move(rows), .sum = {}})}};
}

/// Three entries of term 1, applied up to the second, and of a leader's state two parts.
bool write_with_half_a_state(Store& store) {
  return write(store, write_of(1, {entry(1, 1), entry(2, 1), entry(3, 1)})) &&
         add(store, {.changes = {sequence_row("old", 1), sequence_row("older", 2)},
                     .applied = LogIndex{2},
                     .applied_time = {},
                     .entry_bytes = 0}) &&
         store.rows().write(state(true, {row("a", 1)})) && store.rows().write(state(false, {row("b", 2)})) &&
         store.rows().flush();
}

constexpr raft::LogPosition kStateLast{Term{5}, LogIndex{100}};
const raft::Configuration kStateMembers{.voters = {{1}, {4}}, .outgoing = {}, .learners = {{5}}};

TEST(Store, AStateThatIsNotWholeIsNotThere) {
  const TemporaryFolder temporary;
  use_and_be_killed(temporary / "d", write_with_half_a_state);
  const auto read = boot(temporary / "d");
  ASSERT_TRUE(read.has_value()) << read.error().what;
  EXPECT_EQ(read->raft.applied, LogIndex{2});
  EXPECT_EQ(names_in(read->state), (std::vector<std::string>{"old", "older"}));
}

TEST(Store, AStartFinishesWhatAKillLeftBetweenRowsAndLog) {
  const TemporaryFolder temporary;
  use_and_be_killed(temporary / "d", [](Store& store) {
    DiskWrite term;
    term.hard = raft::HardState{Term{5}, NodeId{}};
    return write_with_half_a_state(store) && write(store, std::move(term)) &&
           store.rows().install(kStateLast, ClusterTime{70}, wire::encode_members(kStateMembers)) &&
           store.rows().flush();
  });
  // And once it did, the log goes on from there.
  for (std::uint64_t more = 0; more < 3; ++more) {
    auto store = open(temporary / "d");
    ASSERT_TRUE(store.has_value()) << store.error().what;
    const auto read = first_of(store->boot(1));
    ASSERT_TRUE(read.has_value()) << read.error().what;
    EXPECT_EQ(read->raft.base, kStateLast);
    EXPECT_EQ(read->raft.members, kStateMembers);
    EXPECT_EQ(read->raft.log.size(), more);
    EXPECT_EQ(read->raft.applied, kStateLast.index);
    EXPECT_EQ(read->applied_time, ClusterTime{70});
    EXPECT_EQ(names_in(read->state), (std::vector<std::string>{"a", "b"}));
    ASSERT_TRUE(write(*store, write_of(9 + more, {entry(101 + more, 5)})));
  }
}

TEST(Store, RowsAreReadAsTheyStoodWhateverIsWrittenMeanwhile) {
  const TemporaryFolder temporary;
  auto store = open(temporary / "d");
  ASSERT_TRUE(store.has_value()) << store.error().what;
  const auto write_rows = [&](std::int64_t current, std::uint64_t applied) {
    machine::RowChanges changes;
    for (const char* name : {"a", "b", "c"})
      changes.add(machine::SequenceView{name, machine::SequenceParameters{}, current, 1, 1});
    store->rows().add({.changes = std::move(changes),
                       .applied = LogIndex{applied},
                       .applied_time = ClusterTime{7},
                       .entry_bytes = 0});
  };
  write_rows(1, 10);
  for (std::uint64_t part = 0; part < 3; ++part) {
    const auto read = store->rows().read({.reader = NodeId{3}, .part = part, .bytes = 1});
    ASSERT_TRUE(read.has_value()) << read.error().what;
    EXPECT_EQ(read->applied, LogIndex{10});
    ASSERT_EQ(read->rows.size(), 1U);
    EXPECT_EQ(std::get<machine::Sequence>(read->rows[0]).current, 1);
    EXPECT_EQ(read->is_final, part == 2);
    write_rows(2, 11 + part);
  }
  // Who goes on where nothing is read any more is told of no state.
  const auto late = store->rows().read({.reader = NodeId{3}, .part = 3, .bytes = 1});
  ASSERT_TRUE(late.has_value());
  EXPECT_EQ(late->applied, LogIndex{});
}

}  // namespace
}  // namespace pawl::real
