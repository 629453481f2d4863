// Goal: a page holds what was put there last, whatever comes and goes in whatever order, and damage is told.
#include "core/wire/request_page.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <vector>

#include "core/wire/row.pb.h"
#include "core/wire/rows.h"
#include "tests/wire/arbitrary.h"

namespace pawl::wire {
namespace {

using Requests = std::map<std::uint64_t, machine::RememberedRequest>;

constexpr std::uint64_t kFirst = 7 * kPageOrders;

machine::RememberedRequest any_request(std::uint64_t order) {
  machine::RememberedRequest request{.order = order,
                                     .key = test::any_request_key(),
                                     .fingerprint = test::any_unsigned(),
                                     .at = {test::any_signed()},
                                     .answer = test::any_outcome()};
  // Most are numbers handed out under a UUIDv7.
  if (*rc::gen::inRange(0, 4) == 0) return request;
  request.key = machine::TimedKey{test::any_unsigned() | 0x7000U, test::any_unsigned(), test::any_unsigned()};
  const std::int64_t first = test::any_signed();
  request.answer =
      machine::Reserved{.first = first, .last = first, .count = 1, .increment = test::any_signed()};
  return request;
}

Requests read(std::string_view page) {
  Requests all;
  for (PageReader reader(kFirst, page); !reader.is_at_end();) {
    RC_ASSERT(reader.next().has_value());
    const machine::RememberedRequest request = reader.request();
    if (reader.numbers()) RC_ASSERT(machine::digest_of(*reader.numbers()) == machine::digest_of(request));
    all.emplace(request.order, request);
  }
  return all;
}

RC_GTEST_PROP(RequestPage, HoldsWhatWasPutThereLast, ()) {
  Requests wanted;
  std::string page;
  for (int round = *rc::gen::inRange(1, 5); round > 0; --round) {
    std::map<std::uint64_t, std::optional<std::string>> changed;
    for (int count = *rc::gen::inRange(1, 12); count > 0; --count) {
      const std::uint64_t order = kFirst + *rc::gen::inRange<std::uint64_t>(0, kPageOrders);
      wanted.erase(order);
      changed[order].reset();
      if (test::any_bool()) continue;
      const machine::RememberedRequest request = any_request(order);
      wanted.emplace(order, request);
      changed[order] = encode_request(request);
    }
    std::vector<PageChange> changes;
    for (const auto& [order, request] : changed) changes.push_back({order, request});
    page = change_page(page, changes).value();
    RC_ASSERT(read(page) == wanted);
    RC_ASSERT(page.empty() == wanted.empty());
  }
}

RC_GTEST_PROP(RequestPage, RequestsThatLeaveByThousandsHaveTheSameBytes, ()) {
  const machine::RememberedNumbers request{
      .order = test::any_unsigned(),
      .key = {test::any_unsigned() | 0x7000U, test::any_unsigned(), test::any_unsigned()},
      .fingerprint = test::any_unsigned(),
      .at = {test::any_signed()},
      .numbers = {.first = test::any_signed(),
                  .last = test::any_signed(),
                  .count = *rc::gen::inRange<std::int64_t>(1, INT64_MAX),
                  .increment = test::any_signed(),
                  .revision = test::any_unsigned(),
                  .incarnation = test::any_unsigned()}};
  std::string bytes = "before";
  append_request(request, bytes);
  RC_ASSERT(bytes == "before" + encode_request(request.whole()));
}

RC_GTEST_PROP(RequestPage, TheShortWayReadsWhatTheLibraryReadsOrLeavesItToIt, ()) {
  const machine::RememberedRequest request = any_request(kFirst);
  std::string bytes = encode_request(request);
  const bool is_damaged = test::any_bool();
  // Behind the order, by which a page files it.
  const std::size_t at = *rc::gen::inRange<std::size_t>(3, bytes.size());
  if (is_damaged && test::any_bool())
    bytes[at] = *rc::gen::arbitrary<char>();
  else if (is_damaged)
    bytes.resize(at);
  const std::string page = change_page({}, std::vector{PageChange{kFirst, bytes}}).value();
  PageReader reader(kFirst, page);
  const bool is_read = reader.next().has_value();
  RC_ASSERT(is_read || is_damaged);
  if (!is_read) return;
  proto::RememberedRequest message;
  RC_ASSERT(message.ParseFromString(bytes));
  RC_ASSERT(read_remembered(message).value() == reader.request());
}

RC_GTEST_PROP(RequestPage, DamageIsToldAndNeverCrashes, (const std::string& bytes)) {
  const std::string change = encode_request(any_request(kFirst));
  static_cast<void>(change_page(bytes, std::vector{PageChange{kFirst, change}}));
  for (PageReader reader(kFirst, bytes); !reader.is_at_end();)
    if (!reader.next()) break;
}

TEST(RequestPage, NothingStandsOnAnothersPage) {
  const machine::RememberedRequest request{
      .order = kFirst, .key = machine::TimedKey{0x7000U, 1, 2}, .answer = machine::Reserved{}};
  const std::string bytes = encode_request(request);
  const std::string page = change_page({}, std::vector{PageChange{kFirst, bytes}}).value();
  PageReader other(kFirst + kPageOrders, page);
  EXPECT_EQ(other.next().error().detail, "RequestPage: a record is out of order or on the wrong page");
  EXPECT_EQ(decode_page_key(encode_page_key(kFirst + 5)), kFirst);
  EXPECT_EQ(decode_page_key("k12345678"), std::nullopt);
}

}  // namespace
}  // namespace pawl::wire
