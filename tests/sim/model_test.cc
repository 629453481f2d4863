// Goal: the model and core/machine, written apart from each other, say the same. Method: random logs of
// random requests under keys of every form, in new and old clusters, with times that expire keys and
// calendars that jump; every outcome is compared, and queries after the last entry.

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "core/machine/requests/request_key.h"
#include "core/machine/state_machine.h"
#include "sim/pawl/store/read_checks.h"
#include "sim/pawl/store/serial_order.h"
#include "sim/pawl/store/validity.h"

namespace pawl::sim {
namespace {

using machine::Request;
using machine::Retention;

constexpr Retention kShort{
    .time = nanoseconds(60), .timed_max = 6, .free_form_max = 6, .key_ahead_max = milliseconds(8)};

std::string name_of(int number) {
  static const char* const kNames[] = {"a", "a/b", "ab{a}", "b", "\xc3\xa4"};
  return kNames[number];
}

rc::Gen<std::int64_t> any_value() {
  return rc::gen::weightedOneOf<std::int64_t>(
      {{6, rc::gen::inRange<std::int64_t>(-9, 10)},
       {1, rc::gen::inRange<std::int64_t>(INT64_MAX - 9, INT64_MAX)},
       {1, rc::gen::inRange<std::int64_t>(INT64_MIN, INT64_MIN + 9)}});
}

machine::SequenceParameters any_parameters() {
  machine::SequenceParameters parameters;
  parameters.initial = *any_value();
  parameters.increment = *any_value();
  if (*rc::gen::inRange(0, 2) == 0) parameters.min = *any_value();
  if (*rc::gen::inRange(0, 2) == 0) parameters.max = *any_value();
  parameters.cycle = *rc::gen::inRange(0, 2) == 0;
  return parameters;
}

std::optional<std::string> any_key() {
  switch (*rc::gen::inRange(0, 4)) {
    case 0: return std::nullopt;
    case 1: return "free-" + std::to_string(*rc::gen::inRange(0, 6));
    case 2: return " ";
    default: {
      char key[64];
      const int milliseconds = *rc::gen::inRange(0, 14);
      std::snprintf(key, sizeof key, "00000000-%04X-7000-8%03x-000000000000",
                    static_cast<unsigned>(milliseconds), static_cast<unsigned>(*rc::gen::inRange(0, 2)));
      return *rc::gen::inRange(0, 4) == 0 ? machine::kPortKeyMark + std::string(key) : key;
    }
  }
}

std::string any_owner() { return *rc::gen::element<std::string>("", "", "me", "you", "a\nb"); }

Duration any_lease() {
  return *rc::gen::element(Duration{}, milliseconds(99), milliseconds(100), milliseconds(100),
                           milliseconds(130), seconds(1), seconds(86'400), seconds(86'400) + nanoseconds(1));
}

Duration any_wait() { return *rc::gen::inRange(0, 2) == 0 ? Duration{} : any_lease(); }

machine::Step any_step() {
  const std::string name = name_of(*rc::gen::inRange(0, 5));
  switch (*rc::gen::inRange(0, 6)) {
    case 0: return machine::SequenceCreate{name, {.max = 3}};
    case 1: return machine::SequenceDelete{name};
    case 2: return machine::SequenceGet{name};
    case 3: return machine::SequenceReserve{name, *rc::gen::inRange<std::int64_t>(0, 4)};
    default: return machine::SequenceReserve{name, 1, machine::OnMissing::Create};
  }
}

machine::Transaction any_transaction() {
  machine::Transaction transaction;
  for (int i = *rc::gen::inRange(0, 3); i > 0; --i) {
    transaction.conditions.emplace_back(
        machine::SequenceCompare{name_of(*rc::gen::inRange(0, 5)),
                                 *rc::gen::element(machine::Compared::Value, machine::Compared::Revision,
                                                   machine::Compared::Incarnation),
                                 static_cast<machine::Relation>(*rc::gen::inRange(0, 6)), *any_value()});
  }
  for (int i = *rc::gen::inRange(0, 4); i > 0; --i) transaction.steps.push_back(any_step());
  if (*rc::gen::inRange(0, 3) == 0) return transaction;
  transaction.else_steps.emplace();
  for (int i = *rc::gen::inRange(0, 4); i > 0; --i) transaction.else_steps->push_back(any_step());
  return transaction;
}

Request any_request() {
  const std::string name = name_of(*rc::gen::inRange(0, 5));
  Request request;
  request.key = any_key();
  if (*rc::gen::inRange(0, 4) == 0)
    request.guard = machine::Guard{name_of(*rc::gen::inRange(0, 5)), *rc::gen::inRange<std::uint64_t>(1, 12)};
  switch (*rc::gen::inRange(0, 19)) {
    case 15:
    case 16:
    case 17: request.operation = any_transaction(); break;
    case 18:
      request.operation = machine::SequenceReserve{
          name, INT64_MAX - *rc::gen::inRange(0, 9),
          *rc::gen::element(machine::OnMissing::Create, machine::OnMissing::CreateFollowingClock)};
      break;
    case 13:
      request.operation = machine::SequenceReserve{name, *rc::gen::inRange<std::int64_t>(1, 6),
                                                   machine::OnMissing::CreateFollowingClock};
      break;
    case 14: request.operation = machine::SequenceCreate{name, {.follows_clock = true}}; break;
    case 8:
    case 9:
    case 10:
      request.operation =
          machine::LockAcquire{name, any_owner(), any_lease(), any_wait(),
                               *rc::gen::element<std::uint64_t>(1, 1, 1, 2, 3, 1000, 0, 1001)};
      break;
    case 11:
      request.operation = machine::LockRenew{name, *rc::gen::inRange<std::uint64_t>(1, 12), any_lease(),
                                             *rc::gen::element<std::optional<std::string>>({}, "x", "\n")};
      break;
    case 12: request.operation = machine::LockRelease{name, *rc::gen::inRange<std::uint64_t>(1, 12)}; break;
    case 0:
    case 1: request.operation = machine::SequenceCreate{name, any_parameters()}; break;
    case 2: request.operation = machine::SequenceDelete{name}; break;
    case 3: request.operation = machine::SequenceReserve{name, 1, machine::OnMissing::Create}; break;
    case 4: request.operation = machine::SequenceReserve{name, 1'000'000'000}; break;
    default: request.operation = machine::SequenceReserve{name, *rc::gen::inRange<std::int64_t>(-1, 6)};
  }
  return request;
}

machine::Query any_query() {
  if (*rc::gen::inRange(0, 4) == 0)
    return machine::LockGet{name_of(*rc::gen::inRange(0, 5)),
                            *rc::gen::element<std::optional<machine::HolderSeen>>(
                                {}, machine::HolderSeen{3, "x"}, machine::HolderSeen{3, "\n"})};
  if (*rc::gen::inRange(0, 4) == 0)
    return machine::LockAwait{name_of(*rc::gen::inRange(0, 5)), *rc::gen::inRange<std::uint64_t>(1, 12)};
  if (*rc::gen::inRange(0, 4) == 0)
    return machine::LockList{.prefix = *rc::gen::element<std::string>("", "a", "ab"),
                             .after = *rc::gen::element<std::string>("", "a", "ab"),
                             .after_token = *rc::gen::inRange<std::uint64_t>(0, 12),
                             .limit = *rc::gen::inRange<std::uint64_t>(0, 4)};
  if (*rc::gen::inRange(0, 2) == 0) return machine::SequenceGet{name_of(*rc::gen::inRange(0, 5))};
  machine::SequenceList list;
  if (*rc::gen::inRange(0, 2) == 0) list.prefix = *rc::gen::element<std::string>("a", "ab", "x");
  if (*rc::gen::inRange(0, 2) == 0) list.after = name_of(*rc::gen::inRange(0, 5));
  list.limit = *rc::gen::inRange<std::uint64_t>(0, 4);
  return list;
}

Beginning any_beginning() {
  Beginning beginning;
  if (*rc::gen::inRange(0, 4) == 0) beginning.floor = INT64_MAX - *rc::gen::inRange<std::uint64_t>(0, 12);
  if (*rc::gen::inRange(0, 8) == 0)
    beginning.next_order = INT64_MAX - *rc::gen::inRange<std::uint64_t>(0, 12);
  return beginning;
}

RC_GTEST_PROP(Model, SaysWhatTheMachineSays, ()) {
  Findings findings;
  WriteChecks writes(kShort.answer_bytes_max, findings);
  SerialOrder order(node::Options{}, any_beginning(), writes, findings);
  ClusterTime now;
  WallTime wall{milliseconds(1).ns};
  const int entries = *rc::gen::inRange(1, 30);
  Retention kept = kShort;
  for (std::uint64_t index = 1; index <= static_cast<std::uint64_t>(entries); ++index) {
    // Keys are forgotten within nanoseconds here, and leases end after a tenth of a second.
    now = now + nanoseconds(*rc::gen::inRange<std::int64_t>(0, 30));
    if (*rc::gen::inRange(0, 3) == 0) now = now + milliseconds(*rc::gen::inRange<std::int64_t>(0, 150));
    wall = wall + nanoseconds(*rc::gen::inRange<std::int64_t>(-300'000, 800'000));
    // Leaders are not all told the same.
    if (*rc::gen::inRange(0, 5) == 0) {
      kept.timed_max = *rc::gen::inRange<std::uint64_t>(1, 12);
      kept.free_form_max = *rc::gen::inRange<std::uint64_t>(1, 12);
      kept.answer_bytes_max = *rc::gen::inRange<std::uint64_t>(16, 60);
    }
    std::vector<Request> requests;
    for (int i = *rc::gen::inRange(0, 4); i > 0; --i) {
      const Request request = any_request();
      RC_ASSERT(model::is_valid(request, machine::RequestLimits{}) == machine::validate(request).has_value());
      if (model::is_valid(request, machine::RequestLimits{})) requests.push_back(request);
    }
    for (const Request& request : requests) writes.received(request, order.state().serial());
    const Command command{.now = now, .wall = wall, .retention = kept, .requests = requests};
    order.apply(kFirstGroup, &command, [](const CommittedEntry&) {});
    if (!findings.is_clean()) RC_FAIL(findings.violation()->detail);
  }
  for (int i = 0; i < 12; ++i) {
    const machine::Query query = any_query();
    RC_ASSERT(model::is_valid(query, machine::RequestLimits{}) == machine::validate(query).has_value());
    if (!model::is_valid(query, machine::RequestLimits{})) continue;
    const machine::Outcome response = order.replay(kFirstGroup).machine().query(query);
    RC_ASSERT(check_read(order.state(), query, {order.state().serial()}, response) == "");
  }
}

RC_GTEST_PROP(Model, ReadsTheTimeInsideAKeyAsTheMachineDoes, ()) {
  std::string key = "01932C5A-89ab-7def-8123-456789abcdef";
  for (int i = *rc::gen::inRange(0, 3); i > 0; --i)
    key[*rc::gen::inRange<std::size_t>(0, key.size())] =
        *rc::gen::element('-', '7', '8', 'b', 'c', 'F', 'g', ' ');
  RC_ASSERT(model::time_inside(key) == machine::time_of(machine::request_key("s", key)));
}

TEST(Model, KnowsTheLimitsOfNamesKeysAndPages) {
  const auto is_valid = [](std::string key, std::string name) {
    const Request request{std::move(key), machine::SequenceReserve{std::move(name), 1}};
    EXPECT_EQ(model::is_valid(request, machine::RequestLimits{}), machine::validate(request).has_value());
    return model::is_valid(request, machine::RequestLimits{});
  };
  EXPECT_TRUE(is_valid(std::string(1024, 'k'), std::string(1024, 'n')));
  EXPECT_FALSE(is_valid(std::string(1025, 'k'), "n"));
  EXPECT_FALSE(is_valid("k", std::string(1025, 'n')));
  EXPECT_FALSE(is_valid("k", ""));
  EXPECT_FALSE(is_valid("", "n"));
  EXPECT_FALSE(is_valid("k\t", "n"));
  EXPECT_FALSE(is_valid("k", "n\x7f"));
  EXPECT_TRUE(is_valid("\xff", "\x80"));
  EXPECT_TRUE(model::is_valid(machine::SequenceList{"", std::nullopt, 1000}, machine::RequestLimits{}));
  EXPECT_FALSE(model::is_valid(machine::SequenceList{"", std::nullopt, 1001}, machine::RequestLimits{}));
  EXPECT_FALSE(model::is_valid(machine::SequenceList{std::string(1025, 'p')}, machine::RequestLimits{}));
  EXPECT_FALSE(model::is_valid(machine::SequenceList{"", std::string(1025, 'p')}, machine::RequestLimits{}));
}

TEST(Model, KnowsTheLimitsThatANodeWasGiven) {
  const machine::RequestLimits small{
      .name_bytes_max = 4, .key_bytes_max = 3, .reserve_count_max = 7, .list_page_max = 2};
  const auto both = [&](const auto& it) {
    EXPECT_EQ(model::is_valid(it, small), machine::validate(it, small).has_value());
    return model::is_valid(it, small);
  };
  const auto reserve = [](std::string key, std::string name, std::int64_t count) {
    return Request{std::move(key), machine::SequenceReserve{std::move(name), count}};
  };
  EXPECT_TRUE(both(reserve("kkk", "nnnn", 7)));
  EXPECT_FALSE(both(reserve("kkkk", "nnnn", 7)));
  EXPECT_FALSE(both(reserve("kkk", "nnnnn", 7)));
  EXPECT_FALSE(both(reserve("kkk", "nnnn", 8)));
  EXPECT_TRUE(both(machine::Query{machine::SequenceList{"pppp", "aaaa", 2}}));
  EXPECT_FALSE(both(machine::Query{machine::SequenceList{"ppppp", "aaaa", 2}}));
  EXPECT_FALSE(both(machine::Query{machine::SequenceList{"pppp", "aaaaa", 2}}));
  EXPECT_FALSE(both(machine::Query{machine::SequenceList{"pppp", "aaaa", 3}}));
  EXPECT_FALSE(both(machine::Query{machine::SequenceGet{"nnnnn"}}));
}

}  // namespace
}  // namespace pawl::sim
