#include "core/wire/api.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "core/wire/operations.h"
#include "core/wire/utf8.h"
#include "tests/wire/arbitrary.h"
#include "tests/wire/same.h"

namespace pawl::wire {
namespace {

using test::same;

/// Calls travel as UTF-8; these do unchanged.
node::Ask any_api_ask() {
  switch (*rc::gen::inRange(0, 4)) {
    case 0: return machine::Query{machine::SequenceGet{test::any_name()}};
    case 3:
      if (test::any_bool()) return machine::Query{machine::LockAwait{test::any_name(), test::any_unsigned()}};
      if (test::any_bool())
        return machine::Query{machine::LockList{test::any_name(), test::any_name(), test::any_unsigned(),
                                                *rc::gen::inRange<std::uint64_t>(1, 2000)}};
      return machine::Query{machine::LockGet{test::any_name()}};
    case 1:
      return machine::Query{machine::SequenceList{.prefix = test::any_name(),
                                                  .after = test::maybe(test::any_name),
                                                  .limit = *rc::gen::inRange<std::uint64_t>(1, 2000)}};
    default: {
      machine::Request request = test::any_valid_request();
      // What leaders alone say.
      if (auto* renew = std::get_if<machine::LockRenew>(&request.operation)) renew->is_generous = false;
      if (auto* release = std::get_if<machine::LockRelease>(&request.operation))
        release->is_over = release->only_in_line = false;
      return request;
    }
  }
}

RC_GTEST_PROP(ApiProperty, CallsComeBackEqual, ()) {
  const node::Ask ask = any_api_ask();
  const auto when = test::any_bool() ? node::WhenNotLeader::Forward : node::WhenNotLeader::Refuse;
  auto read = read_call(write_call(ask, when));
  RC_ASSERT(read.has_value());
  RC_ASSERT(same(read->content, ask));
  RC_ASSERT(read->when_not_leader == when);
}

machine::Sequence any_api_sequence() {
  machine::Sequence sequence = test::any_sequence();
  sequence.name = test::any_name();
  return sequence;
}

RC_GTEST_PROP(ApiProperty, AnswersComeBackEqual, ()) {
  const machine::Reserved one{.first = 5,
                              .last = 5,
                              .count = 1,
                              .increment = 1,
                              .revision = test::any_unsigned(),
                              .incarnation = test::any_unsigned(),
                              .incarnation_ended = test::any_bool()};
  const machine::Reserved many{.first = test::any_signed(),
                               .last = test::any_signed(),
                               .count = test::any_signed(),
                               .increment = test::any_signed(),
                               .revision = test::any_unsigned(),
                               .incarnation = test::any_unsigned(),
                               .incarnation_ended = test::any_bool()};
  const std::vector<std::pair<ApiCall, machine::Answer>> answers{
      {ApiCall::Create, machine::Created{.sequence = any_api_sequence(), .is_new = test::any_bool()}},
      {ApiCall::Next, one},
      {ApiCall::Reserve, many},
      {ApiCall::Get, machine::Found{any_api_sequence()}},
      {ApiCall::Delete, machine::Deleted{.incarnation = test::any_unsigned()}},
      {ApiCall::List, machine::Listed{.sequences = test::some(any_api_sequence), .more = test::any_bool()}},
      {ApiCall::Acquire, machine::Locked{{.name = test::any_name(),
                                          .owner = test::any_name(),
                                          .token = test::any_unsigned(),
                                          .lease = milliseconds(*rc::gen::inRange(100, 1000)),
                                          .ends = {}}}},
      {ApiCall::Transact, machine::Transacted{{many, machine::Missing{}}, machine::Branch::Then}},
      {ApiCall::Transact, machine::Transacted{{}, machine::Branch::Else}},
      {ApiCall::Await, machine::InLine{test::any_unsigned()}},
      {ApiCall::ListLocks,
       machine::LocksListed{.claims = {{.lock = {.name = test::any_name(),
                                                 .owner = test::any_name(),
                                                 .token = test::any_unsigned(),
                                                 .lease = milliseconds(*rc::gen::inRange(100, 1000)),
                                                 .ends = {},
                                                 .holders_max = *rc::gen::inRange<std::uint64_t>(1, 1001)},
                                        .holds = test::any_bool()}},
                            .more = test::any_bool()}},
      {ApiCall::Release, machine::Released{test::any_unsigned()}},
  };
  for (const auto& [call, answer] : answers) {
    v1::Answer written;
    write_answer(call, answer, written);
    const auto read = read_answer(written);
    RC_ASSERT(read.has_value());
    RC_ASSERT((read->outcome == machine::Outcome(answer)));
  }
}

RC_GTEST_PROP(ApiProperty, ErrorsComeBackEqual, ()) {
  Error error = test::any_error();
  error.detail = test::any_name();
  const LeaderHint leader = test::any_bool() ? LeaderHint{.node = {3}, .address = "h:1"} : LeaderHint{};
  v1::Error written;
  write_error(error, leader, written);
  const auto read = decode_status_details(encode_status_details(14, written.detail(), written));
  RC_ASSERT(read.has_value());
  RC_ASSERT(read->error == error);
  RC_ASSERT(read->leader == leader);
}

RC_GTEST_PROP(ApiProperty, RandomDetailsNeverCrash, (const std::string& bytes)) {
  static_cast<void>(decode_status_details(bytes));
}

TEST(Api, WhatIsLeftOutHasItsDefault) {
  v1::CreateRequest create;
  create.set_name("orders");
  const ApiAsk ask = read_call(std::move(create));
  const auto& request = std::get<machine::Request>(ask.content);
  EXPECT_EQ(std::get<machine::SequenceCreate>(request.operation).parameters, machine::SequenceParameters{});
  EXPECT_FALSE(request.key.has_value());
  EXPECT_EQ(ask.when_not_leader, node::WhenNotLeader::Forward);
  const ApiAsk list = read_call(v1::ListRequest{});
  EXPECT_EQ(std::get<machine::SequenceList>(std::get<machine::Query>(list.content)).limit, 100U);
}

TEST(Api, AReserveLeavesItsCountToTheNode) {
  const ApiAsk ask = read_call(v1::ReserveRequest{});
  const auto& request = std::get<machine::Request>(ask.content);
  EXPECT_EQ(std::get<machine::SequenceReserve>(request.operation).count, 0);
  EXPECT_FALSE(machine::validate(request).has_value());
}

TEST(Api, MissingAndUnknownPartsAreErrors) {
  EXPECT_EQ(read_call(v1::Call{}).error().detail, "Call.request is missing or from a newer version");
  EXPECT_EQ(kind_of(v1::Call{}).error().detail, "Call.request is missing or from a newer version");
  EXPECT_EQ(read_answer(v1::Answer{}).error().detail, "Answer.result is missing or from a newer version");
  v1::Answer answer;
  answer.mutable_create();
  EXPECT_EQ(read_answer(answer).error().detail, "CreateReply.sequence is missing");
  answer.mutable_get();
  EXPECT_EQ(read_answer(answer).error().detail, "GetReply.sequence is missing");
  answer.mutable_error()->set_code(static_cast<v1::ErrorCode>(99));
  EXPECT_EQ(read_answer(answer).error().detail, "Error.code is missing or from a newer version");
  answer.mutable_error()->set_code(v1::NOT_FOUND);
  answer.mutable_error()->set_certainty(v1::MAY_HAVE_HAPPENED);
  EXPECT_EQ(read_answer(answer).error().detail, "Error.certainty does not match Error.code");
  EXPECT_EQ(decode_status_details("").error().detail, "status details: pawl.v1.Error is missing");
}

TEST(Api, ACompareSaysWhatAndHow) {
  v1::TransactRequest request;
  v1::Condition& condition = *request.add_conditions();
  const auto refusal = [&] {
    const auto read = read_call(v1::TransactRequest(request));
    return read ? "none" : read.error().detail;
  };
  condition.mutable_compare()->set_relation(v1::Compare::LESS);
  EXPECT_EQ(refusal(), "Compare.what is missing or from a newer version");
  condition.mutable_compare()->set_what(v1::Compare::VALUE);
  EXPECT_EQ(refusal(), "none");
  condition.set_revision(1);
  EXPECT_TRUE(refusal().ends_with("not both"));
  condition.clear_revision();
  condition.mutable_compare()->set_relation(static_cast<v1::Compare::Relation>(7));
  EXPECT_EQ(refusal(), "Compare.relation is missing or from a newer version");
  condition.clear_compare();
  request.mutable_else_branch()->add_calls()->mutable_transact();
  EXPECT_TRUE(refusal().starts_with("TransactRequest.calls: only"));
}

TEST(Api, TheAnswerToATransactionIsNoLongerThanItCounts) {
  const machine::Sequence longest{"n", {-1, -1, -1, -1, true, true}, -1, UINT64_MAX, UINT64_MAX};
  const std::vector<std::pair<machine::Step, machine::StepAnswer>> all{
      {machine::SequenceCreate{"n", {}}, machine::Created{longest, true}},
      {machine::SequenceGet{"n"}, machine::Found{longest}},
      {machine::SequenceReserve{"n"}, machine::Reserved{-1, -1, INT64_MAX, -1, UINT64_MAX, UINT64_MAX}},
      {machine::SequenceDelete{"n"}, machine::Missing{}}};
  for (const auto& [step, answer] : all) {
    v1::Answer written;
    write_answer(ApiCall::Transact, machine::Transacted{{100, answer}, machine::Branch::Else}, written);
    const machine::RequestLimits too_few{.transaction_answer_bytes_max = written.ByteSizeLong() - 1};
    EXPECT_FALSE(machine::validate({{}, machine::Transaction{{}, {100, step}}}, too_few).has_value())
        << step.index();
  }
}

TEST(Operations, APlainTransactionKeepsItsBytesAndAnotherHasAFieldOfItsOwn) {
  machine::Transaction transaction{{machine::SequenceStands{"a", 1, 2}}, {machine::SequenceGet{"b"}}};
  proto::Ask ask;
  write_ask(machine::Request{{}, transaction}, ask);
  EXPECT_EQ(ask.request().SerializeAsString(), "\x32\x10\n\7\n\1a\x10\1\x18\2\x12\5\x2a\3\n\1b");
  transaction.else_steps.emplace();
  write_ask(machine::Request{{}, transaction}, ask);
  EXPECT_TRUE(ask.request().has_comparing());
}

TEST(Utf8, KeepsWhatIsWellFormed) {
  for (const std::string text :
       {"", "orders", "\xC3\xBC", "\xE2\x82\xAC", "\xF0\x9F\x98\x80", "a\xC3\xBC z"}) {
    EXPECT_EQ(to_utf8(text), text);
  }
}

TEST(Utf8, ReplacesWhatIsNot) {
  const std::string bad = "\xEF\xBF\xBD";
  EXPECT_EQ(to_utf8("a\xFFz"), "a" + bad + "z");
  EXPECT_EQ(to_utf8("\xC3"), bad);
  EXPECT_EQ(to_utf8("\xC0\x80"), bad + bad);            // a long form
  EXPECT_EQ(to_utf8("\xED\xA0\x80"), bad + bad + bad);  // a surrogate
  EXPECT_EQ(to_utf8("\xF4\x90\x80\x80"), bad + bad + bad + bad);
  EXPECT_EQ(to_utf8("\xE2\x82"
                    "z"),
            bad + bad + "z");
}

}  // namespace
}  // namespace pawl::wire
