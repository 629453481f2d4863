#include "core/wire/frame.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

#include "core/base/limits.h"
#include "core/node/command.h"
#include "core/raft/raft.h"
#include "core/wire/birth.h"
#include "core/wire/crc32c.h"
#include "core/wire/peer.pb.h"
#include "tests/wire/arbitrary.h"
#include "tests/wire/same.h"

namespace pawl::wire {
namespace {

using test::same;

constexpr FrameOrigin kOrigin{.cluster = {77}, .sender = {2}};

/// A founder's proposal.
const birth::Word kWord{.from = {.node = {2}, .number = 0xbeef},
                        .to = 0xcafe,
                        .list = {{2}, {3}},
                        .record = {.version = 4,
                                   .stage = birth::Stage::Accepted,
                                   .founder = {.node = {2}, .number = 0xbeef},
                                   .ballot = 1,
                                   .members = {{{2}, 0xbeef}, {{3}, 0xcafe}}}};

struct Parts {
  std::string_view header;
  std::string_view payload;
};
Parts parts_of(const std::string& frame) {
  const std::string_view whole = frame;
  return {whole.substr(0, kFrameHeaderBytes), whole.substr(std::min(whole.size(), kFrameHeaderBytes))};
}

std::string error_of(ClusterId cluster, const std::string& frame) {
  const auto [header, payload] = parts_of(frame);
  const auto checked = check_frame(cluster, header, payload);
  return checked ? "no error" : checked.error().detail;
}

/// Reads a frame as a host does.
std::expected<ReceivedEnvelope, WireError> receive(const std::string& frame) {
  const auto [header, payload] = parts_of(frame);
  const auto decoded = decode_header(header);
  if (!decoded) return std::unexpected(decoded.error());
  if (auto checked = check_frame(kOrigin.cluster, header, payload); !checked) {
    return std::unexpected(checked.error());
  }
  return decode_envelope(*decoded, payload);
}

RC_GTEST_PROP(FrameProperty, MessagesComeBackEqual, ()) {
  const auto messages = test::some(test::any_message);
  EntryCache cache(1U << 20U);
  const auto frames = encode_envelopes(kOrigin, messages, cache);
  RC_ASSERT(frames.size() == (messages.empty() ? 0U : 1U));
  if (frames.empty()) return;
  const auto received = receive(frames.front());
  RC_ASSERT(received.has_value());
  RC_ASSERT(received->input.from == kOrigin.sender);
  RC_ASSERT(same(received->input.messages, messages));
}

/// Mostly one behind the other, as a node sends them; now and then something ends the run.
std::vector<node::PeerMessage> any_forwarded() {
  const auto seldom = [] { return *rc::gen::resize(100, rc::gen::inRange(0, 12)) == 0 ? 1U : 0U; };
  const bool are_answers = test::any_bool();
  std::uint64_t id = test::any_unsigned();
  std::uint64_t life = 7;
  Term term{3};
  std::vector<node::PeerMessage> messages;
  for (int i = 0; i < 20; ++i) {
    id += 1 + seldom();
    life += seldom();
    term.value += seldom();
    const machine::Reserved numbers{test::any_signed(), test::any_signed(),   test::any_signed(),
                                    test::any_signed(), test::any_unsigned(), test::any_unsigned(),
                                    seldom() != 0};
    if (are_answers)
      messages.emplace_back(node::ForwardedOutcome{id, life, seldom() ? test::any_outcome() : numbers});
    else
      messages.emplace_back(node::ForwardedRequest{id, life, term, test::any_valid_request()});
    if (seldom()) messages.push_back(test::any_message());
  }
  return messages;
}

RC_GTEST_PROP(FrameProperty, BatchesComeBackAsTheMessagesThatTheyWereMadeOf, ()) {
  const auto messages = any_forwarded();
  EntryCache cache(1U << 20U);
  const auto received = receive(encode_envelopes(kOrigin, messages, cache).at(0));
  RC_ASSERT(received.has_value());
  RC_ASSERT(same(received->input.messages, messages));
}

TEST(Frame, ForwardedRequestsCostAFewBytesEachHoweverManyTheyAre) {
  std::vector<node::PeerMessage> messages;
  for (std::uint64_t id = 1; id <= 10'000; ++id)
    messages.emplace_back(
        node::ForwardedRequest{id, 7, {3}, machine::Request{{}, machine::SequenceReserve{"orders"}}});
  EntryCache cache(1U << 20U);
  const std::string frame = encode_envelopes(kOrigin, messages, cache).at(0);
  EXPECT_LT(frame.size(), 3 * messages.size());
  EXPECT_TRUE(same(receive(frame).value().input.messages, messages));
}

TEST(Frame, AFewBytesDoNotStandForGigabytes) {
  std::vector<node::PeerMessage> messages;
  const machine::Request request{{}, machine::SequenceReserve{std::string(kNameBytesMax, 'n')}};
  for (std::uint64_t id = 1; id <= 20'000; ++id)
    messages.emplace_back(node::ForwardedRequest{id, 7, {3}, request});
  EntryCache cache(1U << 20U);
  // Two envelopes, one behind the other, read as one.
  std::string joined;
  for (const std::string& frame : encode_envelopes(kOrigin, messages, cache)) {
    EXPECT_TRUE(receive(frame).has_value());
    joined += parts_of(frame).payload;
  }
  const auto received = decode_envelope({.origin = kOrigin}, joined);
  ASSERT_FALSE(received.has_value());
  EXPECT_EQ(received.error().detail, "Envelope: decoded batches exceed the frame size limit");
}

TEST(Frame, AFewBytesOfEntriesDoNotEither) {
  // A megabyte by what it says, three thousand bytes on the wire.
  Command command;
  command.requests =
      std::vector<machine::Request>(960, {{}, machine::SequenceReserve{std::string(kNameBytesMax, 'n')}});
  const auto shared = std::make_shared<const Command>(command);
  const auto send = [&](std::size_t messages, std::uint64_t entries) {
    raft::AppendRequest append;
    append.term = Term{1};
    for (std::uint64_t index = 1; index <= entries; ++index)
      append.entries.push_back({.term = {1}, .index = {index}, .bytes = 0, .command = shared});
    EntryCache cache(1U << 20U);
    const std::vector<node::PeerMessage> all(messages, raft::Message{append});
    return receive(encode_envelopes(kOrigin, all, cache).at(0));
  };
  // All that a leader may have under way.
  EXPECT_TRUE(send((raft::Options{}.inflight_bytes_max + kEntryBytesMax) >> 20U, 1).has_value());
  for (const auto& received : {send(1, 100), send(100, 1)}) {
    ASSERT_FALSE(received.has_value());
    EXPECT_EQ(received.error().detail, "AppendRequest.entries: decoded entries exceed the frame size limit");
  }
}

TEST(Frame, ManyGroupsWithMuchUnderWayAreReadEachUnderItsNumber) {
  Command command;
  command.requests =
      std::vector<machine::Request>(960, {{}, machine::SequenceReserve{std::string(kNameBytesMax, 'n')}});
  raft::AppendRequest append;
  append.term = Term{1};
  append.entries.push_back(
      {.term = {1}, .index = {1}, .bytes = 1U << 20U, .command = std::make_shared<const Command>(command)});
  std::vector<node::PeerMessage> messages;
  for (GroupId group{1}; group.value <= 20; group = group.next()) {
    messages.emplace_back(node::About{group});
    messages.emplace_back(raft::Message{append});
  }
  EntryCache cache(1U << 20U);
  std::vector<node::PeerMessage> read;
  for (const std::string& frame : encode_envelopes(kOrigin, messages, cache)) {
    const auto received = receive(frame);
    ASSERT_TRUE(received.has_value()) << received.error().detail;
    EXPECT_EQ(received->entries.front().group.value, read.size() / 2 + 1);
    std::ranges::copy(received->input.messages, std::back_inserter(read));
  }
  EXPECT_TRUE(same(read, messages));
}

RC_GTEST_PROP(FrameProperty, HandsBackTheBytesOfEveryEntry, ()) {
  const raft::AppendRequest append = test::any_append();
  const std::vector<node::PeerMessage> messages{append};
  EntryCache cache(1U << 20U);
  const auto received = receive(encode_envelopes(kOrigin, messages, cache).at(0));
  RC_ASSERT(received.has_value());
  RC_ASSERT(received->entries.size() == append.entries.size());
  for (std::size_t i = 0; i < append.entries.size(); ++i) {
    RC_ASSERT(*received->entries[i].encoded == encode_entry(append.entries[i]));
    RC_ASSERT(received->entries[i].entry.index == append.entries[i].index);
    RC_ASSERT(received->entries[i].entry.term == append.entries[i].term);
  }
}

RC_GTEST_PROP(FrameProperty, EveryFlippedBitIsSeen, ()) {
  const std::vector<node::PeerMessage> messages{test::any_message()};
  EntryCache cache(1U << 20U);
  std::string frame = encode_envelopes(kOrigin, messages, cache).at(0);
  const std::size_t at = *rc::gen::inRange<std::size_t>(0, frame.size());
  frame[at] = static_cast<char>(frame[at] ^ (1 << *rc::gen::inRange(0, 8)));
  RC_ASSERT(!receive(frame).has_value());
}

RC_GTEST_PROP(FrameProperty, RandomBytesNeverCrash, (const std::string& bytes)) {
  const FrameHeader header{.origin = kOrigin, .kind = FrameKind::Envelope, .payload_bytes = 0, .checksum = 0};
  static_cast<void>(decode_envelope(header, bytes));
  static_cast<void>(decode_greeting(header, bytes));
  static_cast<void>(decode_header(bytes));
  std::string padded = bytes;
  padded.resize(kFrameHeaderBytes);
  static_cast<void>(decode_header(padded));
}

TEST(Frame, GreetingComesBack) {
  const raft::Configuration members{
      .voters = {{1}}, .outgoing = {}, .learners = {{2}}, .addresses = {{.node = {1}, .address = "a:1"}}};
  const Greeting greeting{.grpc_address = "127.0.0.1:7420",
                          .resp_address = "",
                          .birth = kWord,
                          .life = 77,
                          .peer_address = "b:2",
                          .is_joining = true,
                          .was_member = true,
                          .members = {{.since = {9}, .members = members}}};
  const std::string frame = encode_greeting(kOrigin, greeting);
  const auto [header, payload] = parts_of(frame);
  EXPECT_EQ(decode_header(header)->kind, FrameKind::Greeting);
  EXPECT_EQ(decode_header(header)->origin, kOrigin);
  EXPECT_TRUE(check_frame(kOrigin.cluster, header, payload).has_value());
  EXPECT_EQ(*decode_greeting(*decode_header(header), payload), greeting);
  EXPECT_EQ(decode_envelope(*decode_header(header), payload).error().detail, "frame: not an envelope");
}

TEST(Frame, AGreetingThatCannotBeTrueIsRefused) {
  const auto error = [](birth::Word word) {
    const std::string frame =
        encode_greeting(kOrigin, {.grpc_address = {}, .resp_address = {}, .birth = word});
    const auto greeting = decode_greeting(*decode_header(parts_of(frame).header), parts_of(frame).payload);
    return greeting ? "no error" : greeting.error().detail;
  };
  EXPECT_EQ(error(kWord), "no error");
  birth::Word word = kWord;
  word.from.node = {3};
  EXPECT_EQ(error(word), "handshake: node ID does not match the sender");
  word = kWord;
  word.from.number = 0;
  EXPECT_EQ(error(word), "bootstrap: node ID or storage ID is missing");
  word = kWord;
  word.list = {{3}, {2}};
  EXPECT_EQ(error(word), "bootstrap: invalid initial node list");
  word.list.clear();
  for (std::uint64_t id = 1; id <= kMembersMax + 1; ++id) word.list.push_back({id});
  EXPECT_EQ(error(word), "bootstrap: invalid initial node list");
  word = kWord;
  word.record.members = {{{2}, 0xbeef}, {{2}, 0xcafe}};
  EXPECT_EQ(error(word), "bootstrap: invalid member list");
  word = kWord;
  word.record.stage = birth::Stage::Open;
  EXPECT_EQ(error(word), "bootstrap: record does not match its stage");
  word = kWord;
  word.record.ballot = UINT64_MAX;
  EXPECT_EQ(error(word), "bootstrap: a number is too large");
  word = kWord;
  word.list.push_back({1ULL << 32U});
  EXPECT_EQ(error(word), "bootstrap: a number is too large");
  word = kWord;
  word.record.members.push_back({{1ULL << 32U}, 0xcafe});
  EXPECT_EQ(error(word), "bootstrap: a number is too large");
}

TEST(Frame, AGreetingTellsOfMembersThatCanBe) {
  const auto error = [](std::uint64_t since, std::vector<raft::MemberAddress> addresses) {
    const raft::Configuration members{
        .voters = {{1}}, .outgoing = {}, .learners = {}, .addresses = std::move(addresses)};
    const std::string frame = encode_greeting(kOrigin, {.grpc_address = {},
                                                        .resp_address = {},
                                                        .birth = kWord,
                                                        .members = {{.since = {since}, .members = members}}});
    const auto greeting = decode_greeting(*decode_header(parts_of(frame).header), parts_of(frame).payload);
    return greeting ? "no error" : greeting.error().detail;
  };
  const std::string longest(kAddressBytesMax, 'a');
  EXPECT_EQ(error(kNumberMax, {{{1}, longest}, {{2}, ""}}), "no error");
  EXPECT_EQ(error(kNumberMax + 1, {}), "handshake: log index is out of range");
  EXPECT_EQ(error(1, {{{1}, longest + "a"}}), "Configuration.addresses: an address is too long");
  EXPECT_EQ(error(1, {{{2}, "a"}, {{1}, "b"}}), "Configuration.addresses: duplicate or unsorted nodes");
  EXPECT_EQ(error(1, {{{2}, "a"}, {{2}, "b"}}), "Configuration.addresses: duplicate or unsorted nodes");
  EXPECT_EQ(error(1, {{{0}, "a"}}), "Configuration.addresses: duplicate or unsorted nodes");
}

TEST(Frame, SaysWhatIsWrongWithIt) {
  const std::string good =
      encode_greeting(kOrigin, {.grpc_address = "a:1", .resp_address = "b:2", .birth = kWord});
  EXPECT_EQ(error_of({77}, good), "no error");
  EXPECT_EQ(error_of({78}, good), "frame: from cluster 77, this is cluster 78");
  std::string bad = good;
  bad[0] = 'P';
  EXPECT_EQ(error_of({77}, bad), "frame: bad magic number; is the peer a pawl node?");
  bad = good;
  bad[12] = 9;
  EXPECT_EQ(error_of({77}, bad), "frame: version 9, this node supports 7");
  bad[12] = 7;
  bad[14] = 9;
  EXPECT_EQ(error_of({77}, bad), "frame: unknown kind 9");
  bad = good;
  bad.back() = static_cast<char>(bad.back() + 1);
  EXPECT_EQ(error_of({77}, bad), "frame: checksum mismatch");
  EXPECT_EQ(error_of({77}, good + "x"), "frame: truncated payload");
  EXPECT_EQ(error_of({77}, good.substr(0, 20)), "frame: truncated header");
}

TEST(Frame, AtMostSoManyBytes) {
  std::string header = encode_greeting(kOrigin, {.grpc_address = {}, .resp_address = {}, .birth = kWord})
                           .substr(0, kFrameHeaderBytes);
  const auto with_payload_bytes = [&](std::uint64_t bytes) {
    for (std::size_t i = 0; i < 4; ++i) header[8 + i] = static_cast<char>(bytes >> (8 * i));
    return decode_header(header);
  };
  EXPECT_TRUE(with_payload_bytes(kFrameBytesMax).has_value());
  EXPECT_EQ(with_payload_bytes(kFrameBytesMax + 1).error().detail, "frame: 16777217 bytes, at most 16777216");
}

TEST(Frame, ManyMessagesBecomeSeveralFrames) {
  const node::ForwardedOutcome large{
      .id = 1,
      .life = 1,
      .outcome = machine::Outcome{std::unexpect, Error{ErrorCode::TimedOut, std::string(6U << 20U, 'x')}}};
  const std::vector<node::PeerMessage> messages(5, large);
  EntryCache cache(1U << 20U);
  const auto frames = encode_envelopes(kOrigin, messages, cache);
  ASSERT_EQ(frames.size(), 3U);
  std::size_t count = 0;
  for (const std::string& frame : frames) {
    EXPECT_LE(frame.size(), kFrameHeaderBytes + kFrameBytesMax);
    count += receive(frame)->input.messages.size();
  }
  EXPECT_EQ(count, messages.size());
}

TEST(Frame, AMessageThatNoFrameCanHoldIsLeftOut) {
  const node::ForwardedOutcome large{
      .id = 1,
      .life = 1,
      .outcome =
          machine::Outcome{std::unexpect, Error{ErrorCode::TimedOut, std::string(kFrameBytesMax, 'x')}}};
  const std::vector<node::PeerMessage> messages{large, raft::CampaignNow{.term = {3}}};
  EntryCache cache(1U << 20U);
  const auto frames = encode_envelopes(kOrigin, messages, cache);
  ASSERT_EQ(frames.size(), 1U);
  EXPECT_EQ(receive(frames.front())->input.messages.size(), 1U);
}

std::string error_of(const proto::PeerMessage& message) {
  proto::Envelope envelope;
  *envelope.add_messages() = message;
  const FrameHeader header{.origin = kOrigin, .kind = FrameKind::Envelope, .payload_bytes = 0, .checksum = 0};
  const auto received = decode_envelope(header, envelope.SerializeAsString());
  return received ? "no error" : received.error().detail;
}

TEST(Message, MissingAndUnknownPartsAreErrors) {
  proto::PeerMessage message;
  EXPECT_EQ(error_of(message), "PeerMessage.message is missing or from a newer version");
  message.mutable_vote_request();
  EXPECT_EQ(error_of(message), "round is missing or from a newer version");
  message.mutable_vote_request()->set_round(static_cast<proto::Round>(9));
  EXPECT_EQ(error_of(message), "round is missing or from a newer version");
  message.mutable_vote_request()->set_round(proto::ROUND_VOTE);
  EXPECT_EQ(error_of(message), "urgency is missing or from a newer version");
  message.mutable_vote_request()->set_urgency(proto::URGENCY_PATIENT);
  EXPECT_EQ(error_of(message), "VoteRequest.last is missing");
  message.mutable_vote_request()->mutable_last();
  EXPECT_EQ(error_of(message), "no error");
  message.mutable_append_request();
  EXPECT_EQ(error_of(message), "AppendRequest.previous is missing");
  message.mutable_append_refusal();
  EXPECT_EQ(error_of(message), "AppendRefusal: a position is missing");
  message.mutable_forwarded_request();
  EXPECT_EQ(error_of(message), "ForwardedRequest.content is missing");
  message.mutable_forwarded_request()->mutable_content();
  EXPECT_EQ(error_of(message), "Ask.ask is missing or from a newer version");
  message.mutable_forwarded_request()->mutable_content()->mutable_request();
  EXPECT_EQ(error_of(message), "Request.operation is missing or from a newer version");
  message.mutable_forwarded_request()->mutable_content()->mutable_query();
  EXPECT_EQ(error_of(message), "Query.query is missing or from a newer version");
  message.mutable_forwarded_outcome();
  EXPECT_EQ(error_of(message), "ForwardedOutcome.outcome is missing");
  message.mutable_forwarded_outcome()->mutable_outcome();
  EXPECT_EQ(error_of(message), "Outcome.outcome is missing or from a newer version");
  message.mutable_forwarded_outcome()->mutable_outcome()->mutable_error();
  EXPECT_EQ(error_of(message), "Error.code is missing or from a newer version");
  message.mutable_forwarded_outcome()->mutable_outcome()->mutable_found();
  EXPECT_EQ(error_of(message), "Found.sequence is missing");
  message.mutable_forwarded_outcome()->mutable_outcome()->mutable_found()->mutable_sequence();
  EXPECT_EQ(error_of(message), "Sequence.parameters is missing");
}

TEST(Message, BatchesThatDoNotFitAndOtherGroupsAreErrors) {
  proto::PeerMessage message;
  message.mutable_forwarded_numbers()->add_numbers(1);
  EXPECT_EQ(error_of(message), "ForwardedNumbers: expected six numbers per response");
  message.mutable_forwarded_numbers()->mutable_numbers()->Resize(6 * 4097, 1);
  EXPECT_EQ(error_of(message), "ForwardedNumbers: too many responses");
  proto::Command& requests = *message.mutable_forwarded_requests()->mutable_requests();
  requests.add_text_bytes(1'000'000);
  EXPECT_EQ(error_of(message), "Command.text_bytes: too long");
  requests.add_kinds(proto::OPERATION_KIND_RESERVE);
  EXPECT_EQ(error_of(message), "Command.names: expected one per request");
  requests.mutable_kinds()->Resize(4097, proto::OPERATION_KIND_RESERVE);
  EXPECT_EQ(error_of(message), "ForwardedRequests: too many requests");
  message.mutable_campaign_now();
  message.set_group(16384);
  EXPECT_EQ(error_of(message), "PeerMessage.group: out of range");
}

TEST(Message, EntriesOfAnAppendAreConsecutiveAndNotOfALaterTerm) {
  proto::PeerMessage message;
  proto::AppendRequest& append = *message.mutable_append_request();
  append.set_term(5);
  append.mutable_previous()->set_index(10);
  const auto add = [&](std::uint64_t term, std::uint64_t index) {
    append.add_entries(encode_entry({.term = {term}, .index = {index}, .bytes = 0, .command = nullptr}));
  };
  add(5, 11);
  EXPECT_EQ(error_of(message), "no error");
  add(5, 13);
  EXPECT_EQ(error_of(message), "AppendRequest.entries: not consecutive after `previous`");
  append.clear_entries();
  add(6, 11);
  EXPECT_EQ(error_of(message), "AppendRequest.entries: term is later than the leader's");
  append.clear_entries();
  append.add_entries("nonsense");
  EXPECT_EQ(error_of(message), "Entry: corrupt");
}

}  // namespace
}  // namespace pawl::wire
