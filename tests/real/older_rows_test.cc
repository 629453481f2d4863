// Goal: a start reads what earlier versions wrote, and what a kill left in the middle of bringing it up to
// date, and loses no row. Method: a database is filled by hand, under the keys of those versions.

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <map>
#include <memory>
#include <string>

#include "core/machine/state_machine.h"
#include "core/wire/rows.h"
#include "real/disk/open_database.h"
#include "real/disk/row_keys.h"
#include "real/disk/row_store.h"
#include "real/disk/store_options.h"
#include "tests/real/some_rows.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

using Bytes = std::map<std::string, std::string>;

constexpr std::uint64_t kRequests = 20'050;
const wire::AppliedMark kApplied{.index = {300}, .time = {7}, .is_second_range = true};

struct OldRows {
  Bytes bytes;
  machine::StoredState state;
  void add(const std::string& key, const machine::Row& row) {
    // With the name of a sequence in it.
    wire::proto::Row whole;
    wire::write_row(row, whole);
    bytes["s" + key] = whole.SerializeAsString();
    state.add(row);
  }
};

/// As format 2 had them. Format 3 had the same, but for pages.
OldRows old_rows() {
  OldRows rows;
  rows.bytes["m"] = wire::encode_applied(kApplied);
  rows.add("h", machine::MachineHead{.next_incarnation = 9, .next_order = kRequests + 1});
  for (std::uint64_t order = 1; order <= kRequests; ++order)
    rows.add(wire::encode_row_key(machine::RequestRowKey{order}), remembered(order));
  rows.add(std::string("lshop/door\0\0\0\0\0\0\0\0\x08", 19),
           machine::Lock{.name = "shop/door", .owner = "me", .token = 8, .lease = seconds(1), .ends = {9}});
  // "foo" lies in the second half of the slots, which another thread reads.
  for (const std::string name : {"foo", "orders", "shop", "shop/orders", "{shop}refunds"})
    rows.add("s" + name, machine::Sequence{.name = name, .current = 5, .incarnation = 1});
  return rows;
}

void make(const std::string& path, const Bytes& bytes) {
  ASSERT_TRUE(RowStore::open(path, OpenMode::Create, no_failure).has_value());
  const auto database = open_rocksdb(store_options(no_failure), path, DatabaseAccess::ReadWrite).value();
  rocksdb::WriteBatch batch;
  for (const auto& [key, value] : bytes) ASSERT_TRUE(batch.Put(key, value).ok());
  ASSERT_TRUE(database->Write(rocksdb::WriteOptions(), &batch).ok());
}

Bytes bytes_in(const std::string& path) {
  const auto database = open_rocksdb(store_options(no_failure), path, DatabaseAccess::ReadOnly).value();
  const std::unique_ptr<rocksdb::Iterator> row(database->NewIterator(rocksdb::ReadOptions()));
  Bytes bytes;
  for (row->SeekToFirst(); row->Valid(); row->Next()) bytes[row->key().ToString()] = row->value().ToString();
  return bytes;
}

Digest digest_of(machine::StoredState state) { return machine::StateMachine(std::move(state)).digest(); }

/// Starts twice, and gives what lies there then.
Bytes start(const Bytes& found, const machine::StoredState& expected) {
  const TemporaryFolder temporary;
  const std::string path = temporary / "rows";
  make(path, found);
  for (const char* start : {"the first", "the next"}) {
    auto rows = RowStore::open(path, OpenMode::MustExist, no_failure).value();
    machine::StoredState state;
    EXPECT_EQ(rows.read(state).value(), kApplied) << start;
    EXPECT_EQ(digest_of(state), digest_of(expected)) << start;
    EXPECT_TRUE(rows.make_current() && rows.flush()) << start;
  }
  return bytes_in(path);
}

TEST(OlderRows, GetPagesGroupsAndSlots) {
  const OldRows old = old_rows();
  const Bytes now = start(old.bytes, old.state);
  EXPECT_EQ(now.size(), 8 + kRequests / 32 + 1) << "all requests are on pages";
  for (const auto& [key, value] : now) EXPECT_TRUE(key.starts_with(row_keys::in_group(kFirstGroup, {})));
}

TEST(OlderRows, AStartGoesOnWhereTheLastOneWasKilled) {
  const OldRows old = old_rows();
  const Bytes whole = start(old.bytes, old.state);
  // The mark, the head, and some requests: what comes first is moved first.
  for (const int moved : {1, 2, 10'000}) {
    Bytes mixed = old.bytes;
    for (int count = 0; count < moved; ++count) {
      auto row = mixed.extract(mixed.lower_bound("m"));
      row.key() = row_keys::in_group(kFirstGroup, row.key());
      mixed.insert(std::move(row));
    }
    EXPECT_TRUE(start(mixed, old.state) == whole) << moved;
  }
}

TEST(OlderRows, PagesOfFormat3StayAsTheyAre) {
  const OldRows old = old_rows();
  const Bytes whole = start(old.bytes, old.state);
  Bytes third = old.bytes;
  std::erase_if(third, [](const auto& row) { return row.first.starts_with("sk"); });
  for (const auto& [key, value] : whole)
    if (const auto rest = row_keys::split_key(key).second; rest.starts_with("sj"))
      third[std::string(rest)] = value;
  EXPECT_TRUE(start(third, old.state) == whole);
}

}  // namespace
}  // namespace pawl::real
