// Bytes that this format version must keep: what one release wrote, every later one reads. After a deliberate
// change of format run this test with PAWL_REWRITE=1 and look at the difference.

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <functional>
#include <sstream>
#include <string>

#include "core/node/command.h"
#include "core/wire/api.h"
#include "core/wire/entry.h"
#include "core/wire/frame.h"
#include "core/wire/row.h"

namespace pawl::wire {
namespace {

/// Sixteen bytes a line, in hexadecimal digits.
std::string to_hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    const auto byte = static_cast<unsigned char>(bytes[at]);
    text.push_back(kDigits[byte >> 4U]);
    text.push_back(kDigits[byte & 15U]);
    text.push_back(at % 16 == 15 || at + 1 == bytes.size() ? '\n' : ' ');
  }
  return text;
}

void expect_golden(const std::string& name, std::string_view bytes) {
  const std::string path = std::string(PAWL_SOURCE_DIR) + "/tests/wire/golden/" + name + ".hex";
  if (std::getenv("PAWL_REWRITE") != nullptr) {
    std::ofstream(path) << to_hex(bytes);
    return;
  }
  std::ifstream file(path);
  ASSERT_TRUE(file.is_open()) << path << " is missing: run with PAWL_REWRITE=1 to write it";
  std::stringstream text;
  text << file.rdbuf();
  EXPECT_EQ(to_hex(bytes), text.str()) << path;
}

std::string golden(const std::string& name) {
  std::ifstream file(std::string(PAWL_SOURCE_DIR) + "/tests/wire/golden/" + name + ".hex");
  std::string bytes;
  for (std::string digits; file >> digits;)
    bytes.push_back(static_cast<char>(std::stoi(digits, nullptr, 16)));
  return bytes;
}

const machine::SequenceParameters kParameters{
    .initial = 1000, .increment = -5, .min = -20, .max = 5000, .cycle = true};
const machine::Sequence kSequence{
    .name = "orders", .parameters = kParameters, .current = 995, .revision = 3, .incarnation = 7};
const machine::Reserved kReserved{
    .first = 995, .last = 975, .count = 5, .increment = -5, .revision = 4, .incarnation = 7};

raft::Entry golden_entry() {
  using machine::Request;
  return {.term = {6},
          .index = {300},
          .bytes = 411,
          .command =
              std::make_shared<const Command>(
                  Command{.now = {1'000'000'007},
                          .wall = {1'700'000'000'000'000'000},
                          .retention = {.timed_max = 1'000'000},
                          .edition = machine::legacy::Edition::First,
                          .requests =
                              {
                                  Request{.key = std::nullopt,
                                          .operation = machine::SequenceCreate{.name = "orders",
                                                                               .parameters = kParameters}},
                                  Request{.key = "0190163d-8694-739b-aea5-966c26f8ad91",
                                          .operation =
                                              machine::SequenceReserve{.name = "orders",
                                                                       .count = 5,
                                                                       .on_missing =
                                                                           machine::OnMissing::Create}},
                                  Request{.key = std::nullopt,
                                          .operation = machine::SequenceReserve{.name = "invoices",
                                                                                .count = 1,
                                                                                .on_missing = machine::
                                                                                    OnMissing::Refuse}},
                                  Request{.key = "k", .operation = machine::SequenceDelete{"orders"}},
                              },
                          .rules = {.level = kNoLevel}})};
}

raft::Entry golden_entry_of_locks() {
  using machine::Request;
  return {
      .term = {6},
      .index = {301},
      .bytes = 300,
      .command = std::make_shared<const Command>(Command{
          .now = {1'000'000'008},
          .wall = {1'700'000'000'000'000'001},
          .retention = {.timed_max = 1'000'000},
          .edition = machine::legacy::Edition::First,
          .requests =
              {
                  Request{.key = "k",
                          .operation = machine::LockAcquire{"nightly", "worker-a", seconds(30), seconds(9)}},
                  Request{.key = std::nullopt, .operation = machine::LockRenew{"nightly", 8, seconds(5)}},
                  Request{.key = std::nullopt, .operation = machine::LockRelease{"nightly", 8}},
              },
          .rules = {.level = kNoLevel}})};
}

raft::Entry golden_entry_of_guards() {
  using machine::Request;
  return {.term = {6},
          .index = {302},
          .bytes = 200,
          .command = std::make_shared<const Command>(
              Command{.now = {1'000'000'009},
                      .wall = {1'700'000'000'000'000'002},
                      .retention = {.timed_max = 1'000'000},
                      .edition = machine::legacy::Edition::First,
                      .requests =
                          {
                              Request{.key = "k",
                                      .operation = machine::SequenceReserve{.name = "orders"},
                                      .guard = machine::Guard{"nightly", 8}},
                              Request{.key = std::nullopt,
                                      .operation = machine::LockAcquire{"pool", "", seconds(30), {}, 5}},
                          },
                      .rules = {.level = kNoLevel}})};
}

raft::Entry golden_entry_of_forwarded() {
  raft::Entry entry = golden_entry();
  Command command = *entry.command;
  command.origins = {{.node = {2}, .life = 0xabcdef, .first_id = 8, .position = 1, .count = 2}};
  entry.command = std::make_shared<const Command>(std::move(command));
  return entry;
}

TEST(Golden, Entry) {
  expect_golden("entry_forwarded", encode_entry(golden_entry_of_forwarded()));
  expect_golden("entry_guards", encode_entry(golden_entry_of_guards()));
  expect_golden("entry", encode_entry(golden_entry()));
  expect_golden("entry_locks", encode_entry(golden_entry_of_locks()));
  expect_golden("entry_noop", encode_entry({.term = {2}, .index = {1}, .bytes = 0, .command = nullptr}));
}

TEST(Golden, Frames) {
  const FrameOrigin origin{.cluster = {0x1122334455667788}, .sender = {3}};
  EntryCache cache(1U << 20U);
  const std::vector<node::PeerMessage> messages{
      raft::VoteRequest{.term = {9},
                        .round = raft::Round::PreVote,
                        .urgency = raft::Urgency::LeadershipTransfer,
                        .last = {.term = {8}, .index = {70}}},
      raft::VoteReply{.term = {9}, .round = raft::Round::Vote, .granted = true},
      raft::AppendRequest{.term = {9},
                          .previous = {.term = {5}, .index = {299}},
                          .entries = {golden_entry()},
                          .commit = {298},
                          .read = {12},
                          .everywhere = {250}},
      raft::AppendReply{.term = {9}, .match = {300}, .read = {12}},
      raft::AppendRefusal{.term = {9},
                          .refused = {.term = {5}, .index = {299}},
                          .hint = {.term = {4}, .index = {120}},
                          .read = {12}},
      raft::CampaignNow{.term = {9}},
      node::ForwardedRequest{
          .id = 4,
          .life = 0xabcdef,
          .term = {9},
          .content = machine::Query{machine::SequenceList{.prefix = "or", .after = "orders", .limit = 10}}},
      node::ForwardedRequest{
          .id = 5, .life = 0xabcdef, .term = {9}, .content = golden_entry().command->requests.unpack()[1]},
      node::ForwardedOutcome{.id = 4, .life = 0xabcdef, .outcome = kReserved},
      node::ForwardedOutcome{
          .id = 5, .life = 0xabcdef, .outcome = machine::Created{.sequence = kSequence, .is_new = true}},
      node::ForwardedOutcome{
          .id = 6, .life = 0xabcdef, .outcome = machine::Listed{.sequences = {kSequence}, .more = true}},
      node::ForwardedOutcome{
          .id = 7,
          .life = 0xabcdef,
          .outcome = machine::Outcome{std::unexpect, Error{ErrorCode::Exhausted, "nothing is left"}}},
      node::StateDigest{.index = {1024}, .digest = {.high = 0xfeed, .low = 0xbeef}},
      node::ClockReading{.wall = {1'700'000'000'000'000'000}},
  };
  const auto frames = encode_envelopes(origin, messages, cache);
  ASSERT_EQ(frames.size(), 1U);
  expect_golden("envelope", frames.front());
  const std::vector<node::PeerMessage> batched{
      node::ForwardedRequest{
          .id = 8, .life = 0xabcdef, .term = {9}, .content = golden_entry().command->requests.unpack()[0]},
      node::ForwardedRequest{
          .id = 9, .life = 0xabcdef, .term = {9}, .content = golden_entry().command->requests.unpack()[1]},
      node::ForwardedOutcome{.id = 8, .life = 0xabcdef, .outcome = kReserved},
      node::ForwardedOutcome{.id = 9, .life = 0xabcdef, .outcome = kReserved}};
  expect_golden("envelope_batches", encode_envelopes(origin, batched, cache).at(0));
}

TEST(Golden, Greetings) {
  const FrameOrigin origin{.cluster = {0x1122334455667788}, .sender = {2}};
  const Greeting greeting{.grpc_address = "127.0.0.1:7420",
                          .resp_address = "127.0.0.1:7422",
                          .birth = {.from = {.node = {2}, .number = 0xbeef},
                                    .to = 0xcafe,
                                    .list = {{1}, {2}},
                                    .record = {.version = 3,
                                               .stage = birth::Stage::Open,
                                               .founder = {},
                                               .ballot = 0,
                                               .members = {{{1}, 0xcafe}, {{2}, 0xbeef}}}},
                          .levels = {.supported = 6, .directory = 5, .required = 5}};
  expect_golden("greeting_with_levels", encode_greeting(origin, greeting));

  // A new node of release 0.4.0 uses this frame version, and leaves out the levels that it lacks.
  const std::string former = golden("greeting");
  FrameHeader header = decode_header(former.substr(0, kFrameHeaderBytes)).value();
  header.origin = origin;
  Greeting expected = greeting;
  expected.levels = {kNoLevel, kNoLevel, kNoLevel};
  EXPECT_EQ(decode_greeting(header, former.substr(kFrameHeaderBytes)).value(), expected);
}

TEST(Golden, Rows) {
  const std::vector<std::pair<std::string, machine::Row>> rows{
      {"row_sequence", kSequence},
      {"row_lock", machine::Lock{.name = "nightly",
                                 .owner = "worker-a",
                                 .token = 8,
                                 .lease = seconds(30),
                                 .ends = {32'875'000'008}}},
      {"row_remembered", machine::RememberedRequest{.order = 77,
                                                    .key = machine::request_key(
                                                        "orders", "017f22e2-79b0-7cc3-98c4-dc0c0c07398f"),
                                                    .fingerprint = 0x0123456789abcdef,
                                                    .at = {5'000'000'000},
                                                    .answer = kReserved}},
      {"row_root", machine::Root{"shop", 41}},
      {"row_head_with_floor",
       machine::MachineHead{
           .remembered = 0, .floor = 40, .calendar = {1'700'000'000'000'000'000}, .keys_ahead_to = {5}}},
      {"row_remembered_hashed",
       machine::RememberedRequest{.order = 77,
                                  .key = machine::request_key("orders", "worker-a-batch-1"),
                                  .fingerprint = 0x0123456789abcdef,
                                  .at = {5'000'000'000},
                                  .answer = machine::Deleted{3}}},
      {"row_head",
       machine::MachineHead{
           .next_incarnation = 8, .next_order = 78, .keys_expired_to = {INT64_MIN}, .remembered = 9}},
      {"row_head_without_count",
       machine::MachineHead{.next_incarnation = 8, .next_order = 78, .keys_expired_to = {INT64_MIN}}},
  };
  for (const auto& [name, row] : rows) {
    expect_golden(name + "_key", encode_row_key(machine::key_of(row)));
    expect_golden(name, encode_row(row));
  }
  // As format 6 had it.
  EXPECT_EQ(decode_row(golden("row_sequence_key"), golden("row_sequence_with_name")).value(), rows[0].second);
  // As format 4 had it, with the key's text.
  EXPECT_EQ(
      decode_row(encode_row_key(machine::RequestRowKey{77}), golden("row_remembered_free_form")).value(),
      std::ranges::find(rows, std::string("row_remembered_hashed"), [](const auto& it) {
        return std::string(it.first);
      })->second);
  expect_golden("applied", encode_applied({.index = {300}, .time = {5'000'000'000}}));
}

TEST(Golden, WhatAnEntrySaysOfItsRules) {
  const Command command{.now = {1},
                        .wall = {2},
                        .retention = {seconds(60), 7, 8, seconds(9), 512},
                        .rules = {.level = kNoLevel}};
  expect_golden(
      "entry_rules",
      encode_entry(
          {.term = {6}, .index = {303}, .bytes = 0, .command = std::make_shared<const Command>(command)}));
}

TEST(Golden, WhatFeatureLevel3Adds) {
  const Command command{.now = {5'000'000'000},
                        .wall = {2},
                        .rules = {.level = 3, .queue_time = seconds(3), .visits_max = 500},
                        .outage = seconds(4)};
  expect_golden(
      "entry_level_3",
      encode_entry(
          {.term = {6}, .index = {304}, .bytes = 0, .command = std::make_shared<const Command>(command)}));
  const auto decoded = decode_entry(golden("entry_level_3")).value().command;
  EXPECT_EQ(decoded->rules, command.rules);
  EXPECT_EQ(decoded->outage, command.outage);
  const machine::Row head =
      machine::MachineHead{.remembered = 0, .calendar = {1'700'000'000'000'000'000}, .lagging_clock = {5}};
  expect_golden("row_head_with_lagging_clock", encode_row(head));
  EXPECT_EQ(decode_row(golden("row_head_key"), golden("row_head_with_lagging_clock")).value(), head);
}

TEST(Golden, KeysOfRows) {
  expect_golden("row_key_under_a_root", encode_row_key(machine::SequenceRowKey{"shop/orders"}));
  EXPECT_EQ(decode_row_key(golden("row_sequence_key_without_slot")).value(),
            decode_row_key(golden("row_sequence_key")).value());
  EXPECT_EQ(decode_row_key(golden("row_lock_key_without_slot")).value(),
            decode_row_key(golden("row_lock_key")).value());
}

/// Until 2026-12 the row held the texts of name and key.
TEST(Golden, ARememberedRequestOfAnEarlierVersionIsRead) {
  const auto row =
      decode_row(encode_row_key(machine::RequestRowKey{77}), golden("row_remembered_with_texts"));
  ASSERT_TRUE(row.has_value()) << row.error().detail;
  EXPECT_EQ(std::get<machine::RememberedRequest>(*row),
            (machine::RememberedRequest{
                .order = 77,
                .key = machine::request_key("orders", "worker-a-batch-1"),
                .fingerprint = machine::with_root(0x0123456789abcdef, machine::kUnknownRoot),
                .at = {5'000'000'000},
                .answer = kReserved}));
}

TEST(Golden, Api) {
  expect_golden("api_call",
                write_call(golden_entry().command->requests.unpack()[0], node::WhenNotLeader::Forward)
                    .SerializeAsString());
  v1::Answer answer;
  answer.set_id(12);
  write_answer(ApiCall::Reserve, kReserved, answer);
  expect_golden("api_answer", answer.SerializeAsString());
  v1::Error error;
  write_error({ErrorCode::NotLeader, "ask node 2"}, {.node = {2}, .address = "127.0.0.1:7430"}, error);
  expect_golden("api_status_details", encode_status_details(9, error.detail(), error));
}

}  // namespace
}  // namespace pawl::wire
