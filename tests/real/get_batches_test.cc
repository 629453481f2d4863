// GET commands that share a request, and the allocations of GET and SET.

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/counted_heap.h"
#include "tests/real/conversation.h"

namespace pawl::real::resp {
namespace {

TEST(GetBatches, ResponsesAreThoseOfSingleReads) {
  for (const std::size_t groups : {1U, 4U}) {
    for (const bool shares_reads : {false, true}) {
      Conversation conversation(groups);
      conversation.shares_reads = shares_reads;
      conversation.talk("SET a 1\r\nSET empty \"\"\r\nINCRBY counter 41\r\nSET b 22\r\n");
      EXPECT_EQ(conversation.talk(
                    "GET a\r\nGET none\r\nGET empty\r\nSTRLEN b\r\nGET counter\r\nGET b\r\nGET a\r\n"),
                "$1\r\n1\r\n$-1\r\n$0\r\n\r\n:2\r\n$2\r\n41\r\n$2\r\n22\r\n$1\r\n1\r\n");
      conversation.refusal = ErrorCode::Overloaded;
      EXPECT_EQ(conversation.talk("GET a\r\nGET b\r\n"), "-OVERLOADED no\r\n-OVERLOADED no\r\n");
    }
  }
}

TEST(GetBatches, ValuesThatHaveGrownAreReadOneByOne) {
  Conversation conversation(1);
  const std::string value(1'200'000, 'v');
  const std::string bulk = fmt::format("${}\r\n{}\r\n", value.size(), value);
  conversation.talk("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n" + bulk);
  for (int i = 0; i < 10; ++i) conversation.talk("GET other\r\n");
  conversation.send("GET k\r\nGET k\r\nGET k\r\n");
  EXPECT_EQ(conversation.asked.size(), 1U);
  EXPECT_TRUE(conversation.talk("") == bulk + bulk + bulk);
}

TEST(GetBatches, AConnectionHasOneSharedRequestPendingOrOnlyItsOwn) {
  std::string many;
  for (int i = 0; i < 1000; ++i) many += "GET a\r\n";
  const std::vector<std::vector<std::string>> pipelines{{"GET a\r\n", "GET a\r\n"},
                                                        {"GET a\r\nSTRLEN a\r\nGET a\r\n"},
                                                        {"STRLEN a\r\n", "GET a\r\nGET b\r\n"},
                                                        {many.substr(0, 7 * 300)},
                                                        {many, many},
                                                        {many + "TTL a\r\n" + many}};
  for (const bool shares_reads : {false, true}) {
    for (const auto& pieces : pipelines) {
      Conversation conversation(1);
      conversation.shares_reads = shares_reads;
      for (const std::string& piece : pieces) conversation.send(piece);
      const auto is_own = [](const auto& it) { return it.pipeline > node::kNoPipeline; };
      EXPECT_TRUE(conversation.asked.size() == 1 || std::ranges::all_of(conversation.asked, is_own));
      conversation.talk("");
      EXPECT_EQ(conversation.unread(), "");
    }
  }
}

TEST(GetBatches, BatchesBehindOneThatIsReadAgainAreReadAgainToo) {
  Conversation conversation(1);
  conversation.talk("SET a old\r\n");
  std::string reads;
  for (int i = 0; i < 700; ++i) reads += "GET a\r\n";
  conversation.send(reads);
  ASSERT_EQ(conversation.asked.size(), 3U);
  const Waiter first = conversation.asked.front().waiter;
  conversation.asked.erase(conversation.asked.begin());
  first.asker->answered(first.token, std::unexpected(Error{ErrorCode::Exhausted, ""}), kNobody);
  const Waiter second = conversation.asked.front().waiter;
  conversation.asked.erase(conversation.asked.begin());
  second.asker->answered(second.token, std::unexpected(Error{ErrorCode::Overloaded, "stale"}), kNobody);
  EXPECT_EQ(conversation.talk("").size(), 700 * std::string("$3\r\nold\r\n").size());
}

TEST(GetBatches, ASingleReadAllocatesNothing) {
  constexpr std::size_t kReads = 2048;
  Conversation conversation(4);
  std::string reads;
  for (std::size_t n = 0; n < kReads; ++n) {
    conversation.talk(fmt::format("SET a-rather-long-key-{} {:0100}\r\n", n, n));
    reads += fmt::format("GET a-rather-long-key-{}\r\n", n);
  }
  const std::string expected = conversation.talk(reads);
  const std::size_t before = counted_heap::allocations();
  EXPECT_EQ(conversation.talk(reads), expected);
  // What is left belongs to the batches and to growing buffers.
  EXPECT_LT(counted_heap::allocations() - before, kReads / 8);
  EXPECT_EQ(expected.size(), kReads * 108);
}

TEST(PlainSet, ThePortAllocatesOnlyTheRequest) {
  constexpr std::size_t kWrites = 512;
  Conversation conversation(1);
  std::string writes;
  for (std::size_t n = 0; n < kWrites; ++n) writes += fmt::format("SET key:{:012} xxx\r\n", n);
  conversation.talk(writes);
  const std::size_t before = counted_heap::allocations();
  conversation.send(writes);
  // The step, its key and its value, and the name that routes it.
  EXPECT_LT(counted_heap::allocations() - before, 4 * kWrites + kWrites / 8);
  EXPECT_EQ(conversation.talk("").size(), kWrites * std::string("+OK\r\n").size());
}

}  // namespace
}  // namespace pawl::real::resp
