// Goal: the bytes on the disk stay what docs/internals/storage.md says; and what a later version wrote is
// refused. Method: golden bytes, by their hash and in part.

#include <gtest/gtest.h>

#include "core/base/digest.h"
#include "core/wire/fixed_width.h"
#include "tests/journal/memory_files.h"

namespace pawl::journal {
namespace {

TEST(Format, OfARecord) {
  const std::string bytes = encode_header(entry(0x0102, 0x03, "hello")) + "hello";
  const std::string expected{
      "\x05\0\0\0\x04\0\0\0"
      "\0\0\0\0\0\0\0\0"
      "\x03\0\0\0\0\0\0\0"
      "\x02\x01\0\0\0\0\0\0hello",
      37};
  EXPECT_EQ(bytes, expected);
  EXPECT_EQ(decode_record(bytes), entry(0x0102, 0x03, "hello"));
}

TEST(Format, OfASegment) {
  MemoryFiles files;
  Journal journal(kSegmentBytes, {});
  journal.add(hard(2, 1));
  journal.add(entry(1, 2, std::string(600, 'x')));
  while (const auto write = journal.next_write()) files.write(*write);
  const std::string& file = files.files.at(SegmentId{1});
  // The head names the segment that comes next.
  EXPECT_EQ(wire::read_little(file, 4 + 16, 8), 2U);
  // The second batch: bytes of its records, the first record, the number at the end of its first sector.
  EXPECT_EQ(wire::read_little(file, kBlockBytes, 4), 32U + 32U + 600U);
  EXPECT_EQ(wire::read_little(file, kBlockBytes + 4 + 16, 8), 2U);
  EXPECT_EQ(wire::read_little(file, kBlockBytes + 500, 8), 2U);
  EXPECT_EQ(Hasher{}.add(std::string_view(file)).finish().low, 0xf9a36882d9b2d575U);
}

TEST(Format, OfALaterVersionIsRefused) {
  const std::string sound = encode_header(entry(1, 1, ""));
  std::string kind = sound;
  kind[4] = 7;
  EXPECT_EQ(decode_record(kind).error(), "unknown record type 7, written by a newer version");
}

TEST(Format, OfALaterVersionIsNotTakenForWhatADiskDid) {
  MemoryFiles files;
  Journal journal(kSegmentBytes, {});
  journal.add({.kind = static_cast<RecordKind>(7), .term = {}, .number = 0, .content = {}});
  while (const auto write = journal.next_write()) files.write(*write);
  EXPECT_TRUE(files.recover().error().is_of_later_version);
  files.files.at(SegmentId{1})[kBlockBytes + 40] ^= 1;
  EXPECT_FALSE(files.recover().error().is_of_later_version);
}

TEST(Format, CutOffRecordsAreRefused) {
  const std::string sound = encode_header(entry(1, 1, "hello")) + "hello";
  for (std::size_t bytes = 0; bytes < sound.size(); ++bytes) {
    EXPECT_FALSE(decode_record(std::string_view(sound).substr(0, bytes)).has_value()) << bytes;
  }
}

}  // namespace
}  // namespace pawl::journal
