#include "core/wire/row.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "core/machine/slot.h"
#include "core/wire/row.pb.h"
#include "core/wire/rows.h"
#include "tests/wire/arbitrary.h"

namespace pawl::wire {
namespace {

RC_GTEST_PROP(RowProperty, ComesBackEqual, ()) {
  const machine::Row row = test::any_row();
  const machine::RowKey key = machine::key_of(row);
  const std::string key_bytes = encode_row_key(key);
  RC_ASSERT(decode_row_key(key_bytes).value() == key);
  const std::string value = encode_row(row);
  const auto decoded = decode_row(key_bytes, value);
  RC_ASSERT(decoded.has_value());
  RC_ASSERT(*decoded == row);
  RC_ASSERT(encode_row(*decoded) == value);
}

RC_GTEST_PROP(RowProperty, SequencesThatLeaveByThousandsHaveTheSameBytes, ()) {
  const machine::Sequence sequence = test::any_sequence();
  const auto view = machine::SequenceView::of(sequence);
  std::string key = "before";
  std::string row = "before";
  append_row_key(view, key);
  append_row(view, row);
  RC_ASSERT(key == "before" + encode_row_key(machine::SequenceRowKey{sequence.name}));
  RC_ASSERT(row == "before" + encode_row(sequence));
}

/// As format 6 had it.
std::string with_name(const machine::Sequence& sequence) {
  proto::Row row;
  write_row(sequence, row);
  return row.SerializeAsString();
}

RC_GTEST_PROP(RowProperty, SequencesThatComeBackByMillionsAreWhatTheLibraryReads, (bool is_older)) {
  const machine::Sequence sequence = test::any_sequence();
  std::string key = encode_row_key(machine::SequenceRowKey{sequence.name});
  std::string value = is_older ? with_name(sequence) : encode_row(sequence);
  machine::SequenceParameters parameters;
  RC_ASSERT(view_row(key, value, parameters).value().copy() == sequence);
  std::string& damaged = test::any_bool() ? key : value;
  char& byte = damaged[test::any_unsigned() % damaged.size()];
  byte = static_cast<char>(static_cast<unsigned char>(byte) ^ 1U << test::any_unsigned() % 8);
  if (const auto viewed = view_row(key, value, parameters))
    RC_ASSERT(decode_row(key, value).value() == machine::Row(viewed->copy()));
}

RC_GTEST_PROP(RowProperty, KeysAreOrderedAsTheirRows, (std::uint64_t a, std::uint64_t b)) {
  using machine::RequestRowKey;
  RC_ASSERT((encode_row_key(RequestRowKey{a}) < encode_row_key(RequestRowKey{b})) == (a < b));
}

RC_GTEST_PROP(RowProperty, RandomBytesNeverCrash, (const std::string& key, const std::string& value)) {
  static_cast<void>(decode_row(key, value));
  static_cast<void>(decode_row("s" + key, value));
  static_cast<void>(decode_row(encode_slot(0) + key, value));
  static_cast<void>(decode_row("h", value));
  static_cast<void>(decode_applied(value));
}

// Rows on disks lie by it: however it is computed, it is this.
RC_GTEST_PROP(Row, SlotOfARootIsItsCrcBitByBit, (const std::vector<char>& bytes)) {
  std::uint32_t crc = 0;
  for (const char byte : bytes) {
    crc ^= std::uint32_t{static_cast<unsigned char>(byte)} << 8U;
    for (int bit = 0; bit < 8; ++bit) crc = (crc & 0x8000U) != 0 ? (crc << 1U) ^ 0x11021U : crc << 1U;
  }
  RC_ASSERT(machine::slot_of_root({bytes.data(), bytes.size()}) == crc % kSlots);
}

TEST(Row, WhatHasOneRootLiesTogetherInItsSlot) {
  // CLUSTER KEYSLOT of Redis says 12182 of "foo", and its specification 0x31c3 of the nine digits.
  EXPECT_EQ(machine::slot_of_root("123456789"), 0x31c3);
  const std::string together = encode_slot(12182) + std::string("foo\0", 4);
  for (const std::string name : {"foo", "foo/bar", "a/{foo}", "{foo}/{bar}"}) {
    EXPECT_TRUE(encode_row_key(machine::SequenceRowKey{name}).starts_with(together)) << name;
    EXPECT_TRUE(encode_row_key(machine::LockRowKey{name, 1}).starts_with(together)) << name;
  }
  EXPECT_LT(encode_row_key(machine::RequestRowKey{UINT64_MAX}), encode_slot(0));
  std::string misplaced = encode_row_key(machine::SequenceRowKey{"foo"});
  misplaced.replace(0, 2, encode_slot(1));
  EXPECT_EQ(decode_row_key(misplaced).error().detail, "row key: slot does not match the partition key");
  EXPECT_EQ(decode_row_key(encode_slot(1) + "foo").error().detail, "row key: unterminated partition key");
}

TEST(Row, KindsDoNotMix) {
  const machine::Sequence orders{.name = "orders", .incarnation = 1};
  EXPECT_EQ(decode_row("s", encode_row(orders)).error().detail, "Row: a sequence without a name");
  EXPECT_EQ(decode_row("h", encode_row(orders)).error().detail, "Row: content does not match its key");
  const std::string sequence = with_name(orders);
  EXPECT_TRUE(decode_row("sorders", sequence).has_value());
  EXPECT_EQ(decode_row("sother", sequence).error().detail, "Row: content does not match its key");
  EXPECT_EQ(decode_row("h", sequence).error().detail, "Row: content does not match its key");
  EXPECT_EQ(decode_row("", sequence).error().detail, "row key: empty");
  EXPECT_EQ(decode_row("hx", sequence).error().detail, "row key: unknown kind or wrong length");
  EXPECT_EQ(decode_row("k1234567", sequence).error().detail, "row key: unknown kind or wrong length");
  EXPECT_EQ(decode_row("sorders", "").error().detail, "Row.row is missing or from a newer version");
  EXPECT_EQ(decode_row("sorders", "\x0a\xff").error().detail, "Row: corrupt");
}

RC_GTEST_PROP(RowProperty, TheMarkComesBackEqual, ()) {
  const AppliedMark mark{.index = {test::any_unsigned()},
                         .time = {test::any_signed()},
                         .installed = {test::any_unsigned()},
                         .is_second_range = test::any_bool()};
  RC_ASSERT(decode_applied(encode_applied(mark)).value() == mark);
}

}  // namespace
}  // namespace pawl::wire
