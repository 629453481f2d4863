// Goal: what clients of the gRPC API see: every call's answer, every error's status and details, and that
// nothing they send harms the server. Method: a real server on a free port before an edge without a node.

#include "real/edges/grpc/server.h"

#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <thread>

#include "core/wire/pawl.grpc.pb.h"
#include "real/base/clock.h"
#include "real/edges/grpc/status.h"
#include "tests/real/grpc/fake_edge.h"

namespace pawl::real::api {
namespace {

using test::answer_of;
using test::FakeEdge;
using test::refusal_of;

const machine::Sequence kSequence{
    .name = "orders",
    .parameters = {.initial = 10, .increment = -2, .min = -100, .max = 50, .cycle = true},
    .current = 8,
    .revision = 1,
    .incarnation = 7};
const machine::Reserved kReserved{
    .first = 2, .last = 6, .count = 5, .increment = 1, .revision = 2, .incarnation = 7};

/// What a node would answer.
Answered plausible(const node::Ask& ask, node::WhenNotLeader) {
  if (const auto* query = std::get_if<machine::Query>(&ask)) {
    if (std::holds_alternative<machine::SequenceGet>(*query)) return answer_of(machine::Found{kSequence});
    return answer_of(machine::Listed{.sequences = {kSequence}, .more = true});
  }
  const machine::Operation& operation = std::get<machine::Request>(ask).operation;
  if (std::holds_alternative<machine::SequenceCreate>(operation)) {
    return answer_of(machine::Created{.sequence = kSequence, .is_new = true});
  }
  if (std::holds_alternative<machine::SequenceDelete>(operation)) {
    return answer_of(machine::Deleted{.incarnation = 7});
  }
  if (std::holds_alternative<machine::SequenceAlter>(operation)) return answer_of(machine::Found{kSequence});
  if (std::holds_alternative<machine::Transaction>(operation)) {
    machine::Transacted done;
    done.answers = {machine::Found{kSequence}, kReserved};
    return answer_of(done);
  }
  return answer_of(kReserved);
}

class GrpcServer : public ::testing::Test {
 protected:
  void SetUp() override {
    auto server = Server::listen({.http = {.address = {.host = "127.0.0.1", .port = 0}}},
                                 Log(LogLevel::Error, NodeId{1}));
    ASSERT_TRUE(server.has_value()) << server.error().what;
    server_ = *std::move(server);
    stub_ = v1::Sequencer::NewStub(channel());
  }
  void TearDown() override { server_->stop(); }

  std::shared_ptr<grpc::Channel> channel() const {
    return grpc::CreateChannel(text_of(server_->address()), grpc::InsecureChannelCredentials());
  }

  FakeEdge edge_{plausible};
  std::unique_ptr<Server> server_;
  std::unique_ptr<v1::Sequencer::Stub> stub_;
};

TEST_F(GrpcServer, AnswersEveryCall) {
  server_->serve(edge_);
  v1::CreateReply created;
  EXPECT_TRUE(stub_->Create(std::make_unique<grpc::ClientContext>().get(), {}, &created).ok());
  EXPECT_EQ(created.sequence().name(), "orders");
  EXPECT_EQ(created.sequence().min(), -100);
  EXPECT_TRUE(created.is_new());
  v1::NextReply next;
  EXPECT_TRUE(stub_->Next(std::make_unique<grpc::ClientContext>().get(), {}, &next).ok());
  EXPECT_EQ(next.value(), 6);
  v1::ReserveReply reserved;
  EXPECT_TRUE(stub_->Reserve(std::make_unique<grpc::ClientContext>().get(), {}, &reserved).ok());
  EXPECT_EQ(reserved.first(), 2);
  EXPECT_EQ(reserved.count(), 5);
  v1::GetReply got;
  EXPECT_TRUE(stub_->Get(std::make_unique<grpc::ClientContext>().get(), {}, &got).ok());
  EXPECT_EQ(got.sequence().current(), 8);
  v1::DeleteReply deleted;
  EXPECT_TRUE(stub_->Delete(std::make_unique<grpc::ClientContext>().get(), {}, &deleted).ok());
  EXPECT_EQ(deleted.incarnation(), 7U);
  v1::ListReply listed;
  EXPECT_TRUE(stub_->List(std::make_unique<grpc::ClientContext>().get(), {}, &listed).ok());
  EXPECT_EQ(listed.sequences_size(), 1);
  EXPECT_TRUE(listed.more());
  v1::AlterReply altered;
  EXPECT_TRUE(stub_->Alter(std::make_unique<grpc::ClientContext>().get(), {}, &altered).ok());
  EXPECT_EQ(altered.sequence().increment(), -2);
  v1::TransactRequest steps;
  steps.add_calls()->mutable_get();
  steps.add_calls()->mutable_next();
  v1::TransactReply done;
  EXPECT_TRUE(stub_->Transact(std::make_unique<grpc::ClientContext>().get(), steps, &done).ok());
  ASSERT_EQ(done.answers_size(), 2);
  EXPECT_EQ(done.answers(0).get().sequence().current(), 8);
  EXPECT_EQ(done.answers(1).reserve().last(), 6);
}

TEST_F(GrpcServer, BringsComparesAndBothBranchesAndSaysWhichRan) {
  const machine::Transaction meant{
      {machine::SequenceCompare{"orders", machine::Compared::Revision, machine::Relation::LessOrEqual, -3}},
      {},
      std::vector<machine::Step>{machine::SequenceGet{"orders"}}};
  FakeEdge edge([&](const node::Ask& ask, node::WhenNotLeader) {
    if (std::get<machine::Request>(ask).operation != machine::Operation(meant))
      return refusal_of(ErrorCode::Conflict);
    return answer_of(machine::Transacted{{machine::Found{kSequence}}, machine::Branch::Else});
  });
  server_->serve(edge);
  v1::TransactRequest request;
  v1::Condition& condition = *request.add_conditions();
  condition.set_name("orders");
  condition.mutable_compare()->set_what(v1::Compare::REVISION);
  condition.mutable_compare()->set_number(-3);
  request.mutable_else_branch()->add_calls()->mutable_get()->set_name("orders");
  v1::TransactReply reply;
  const auto transact = [&] {
    return stub_->Transact(std::make_unique<grpc::ClientContext>().get(), request, &reply);
  };
  EXPECT_EQ(transact().error_code(), grpc::StatusCode::INVALID_ARGUMENT) << "it has no relation";
  condition.mutable_compare()->set_relation(v1::Compare::LESS_OR_EQUAL);
  EXPECT_TRUE(transact().ok());
  server_->stop();
  EXPECT_TRUE(reply.took_else());
  ASSERT_EQ(reply.answers_size(), 1);
  EXPECT_EQ(reply.answers(0).get().sequence().current(), 8);
}

TEST_F(GrpcServer, RefusesBeforeTheNodeIsThere) {
  v1::NextReply reply;
  grpc::ClientContext context;
  const grpc::Status status = stub_->Next(&context, {}, &reply);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_EQ(wire::decode_status_details(status.error_details())->error.code, ErrorCode::NotLeader);
}

std::size_t trailer_bytes(const http::GrpcStatus& status) {
  constexpr std::size_t kResponseHeaderBytes = 175;
  std::size_t bytes = kResponseHeaderBytes;
  for (const auto& [name, value] : http::grpc_trailers(status)) bytes += 32 + name.size() + value.size();
  return bytes;
}

TEST(GrpcStatus, AnyErrorFitsInThreeKibibytesWithItsDetails) {
  const wire::LeaderHint leader{.node = {9}, .address = std::string(260, 'h'), .groups = 16384};
  for (const std::string unit : {"x", "%", "失", "😀", "\x80"}) {
    for (const int count : {10, 300, 700, 1024, 100'000}) {
      std::string text;
      for (int i = 0; i < count; ++i) text += unit;
      const http::GrpcStatus status = status_of({ErrorCode::ScriptFailed, text}, leader);
      EXPECT_TRUE(http::fits_in_trailers(status)) << unit << count;
      EXPECT_LT(trailer_bytes(status), 3072U) << unit << count;
      v1::StatusDetails details;
      ASSERT_TRUE(details.ParseFromString(status.details)) << unit << count;
      EXPECT_EQ(details.message(), status.message);
      const std::string kept = wire::decode_status_details(status.details)->error.detail;
      if (unit != "\x80" && text.size() <= 1024) EXPECT_EQ(kept, text);
      // As from etcd's adapter, or relayed from an older node.
      EXPECT_LT(trailer_bytes({http::GrpcCode::Unknown, text, text}), 3072U) << unit << count;
    }
  }
}

TEST_F(GrpcServer, EveryErrorHasItsStatusAndDetails) {
  for (int code = 0; code < kErrorCodeCount; ++code) {
    const auto error = static_cast<ErrorCode>(code);
    FakeEdge refusing([error](const node::Ask&, node::WhenNotLeader) {
      Answered answered = refusal_of(error);
      answered.leader = {3};
      answered.leader_addresses.grpc = "127.0.0.1:7";
      return answered;
    });
    server_->serve(refusing);
    v1::NextReply reply;
    grpc::ClientContext context;
    const grpc::Status status = stub_->Next(&context, {}, &reply);
    EXPECT_EQ(status.error_code(), static_cast<grpc::StatusCode>(grpc_code(error)));
    EXPECT_EQ(status.error_message(), std::string(name(error)) + ": so the test says");
    const auto details = wire::decode_status_details(status.error_details());
    ASSERT_TRUE(details.has_value());
    EXPECT_EQ(details->error.code, error);
    EXPECT_EQ(details->leader.address, "127.0.0.1:7");
    // gRPC's own retries repeat what is UNAVAILABLE.
    if (status.error_code() == grpc::StatusCode::UNAVAILABLE) {
      EXPECT_EQ(certainty(error), Certainty::DidNotHappen);
    }
  }
}

TEST_F(GrpcServer, ExchangeAnswersManyCallsAndTellsDamagedOnesApart) {
  server_->serve(edge_);
  grpc::ClientContext context;
  const auto stream = stub_->Exchange(&context);
  v1::ExchangeRequest request;
  for (std::uint64_t id = 1; id <= 100; ++id) {
    v1::Call& call = *request.add_calls();
    call.set_id(id);
    if (id != 50) call.mutable_next()->set_name("orders");
  }
  ASSERT_TRUE(stream->Write(request));
  std::set<std::uint64_t> answered;
  v1::ExchangeReply reply;
  while (answered.size() < 100 && stream->Read(&reply)) {
    for (const v1::Answer& answer : reply.answers()) {
      answered.insert(answer.id());
      EXPECT_EQ(answer.has_error(), answer.id() == 50);
      if (answer.has_error()) {
        EXPECT_EQ(answer.error().code(), v1::INVALID_ARGUMENT);
      }
    }
  }
  EXPECT_EQ(answered.size(), 100U);
  stream->WritesDone();
  EXPECT_FALSE(stream->Read(&reply));
  EXPECT_TRUE(stream->Finish().ok());
}

TEST_F(GrpcServer, AnswersOfATurnLeaveAfterIt) {
  edge_.is_silent = true;
  server_->serve(edge_);
  grpc::ClientContext context;
  const auto stream = stub_->Exchange(&context);
  v1::ExchangeRequest request;
  for (std::uint64_t id = 1; id <= 10; ++id) {
    request.add_calls()->set_id(id);
    request.mutable_calls()->rbegin()->mutable_next();
  }
  ASSERT_TRUE(stream->Write(request));
  while (edge_.unanswered_count() < 10) std::this_thread::yield();
  edge_.answer_all(answer_of(kReserved));
  server_->after_step({});
  v1::ExchangeReply reply;
  ASSERT_TRUE(stream->Read(&reply));
  EXPECT_EQ(reply.answers_size(), 10);
  context.TryCancel();
}

TEST_F(GrpcServer, AClientThatGoesAwayHarmsNobody) {
  edge_.is_silent = true;
  server_->serve(edge_);
  {
    grpc::ClientContext context;
    const auto stream = stub_->Exchange(&context);
    v1::ExchangeRequest request;
    request.add_calls()->mutable_next();
    ASSERT_TRUE(stream->Write(request));
    while (edge_.unanswered_count() < 1) std::this_thread::yield();
    context.TryCancel();
    static_cast<void>(stream->Finish());
  }
  edge_.answer_all(answer_of(kReserved));
  server_->after_step({});
  edge_.is_silent = false;
  v1::NextReply reply;
  grpc::ClientContext context;
  EXPECT_TRUE(stub_->Next(&context, {}, &reply).ok());
}

TEST_F(GrpcServer, StopEndsStreamsAfterTheirAnswers) {
  server_->serve(edge_);
  grpc::ClientContext context;
  const auto stream = stub_->Exchange(&context);
  v1::ExchangeRequest request;
  request.add_calls()->mutable_next();
  ASSERT_TRUE(stream->Write(request));
  v1::ExchangeReply reply;
  ASSERT_TRUE(stream->Read(&reply));
  server_->stop();
  EXPECT_FALSE(stream->Read(&reply));
  EXPECT_EQ(stream->Finish().error_code(), grpc::StatusCode::UNAVAILABLE);
}

TEST_F(GrpcServer, TwoServersNeverShareAPort) {
  const auto second =
      Server::listen({.http = {.address = server_->address()}}, Log(LogLevel::Error, NodeId{1}));
  ASSERT_FALSE(second.has_value());
  EXPECT_EQ(second.error().exit_code, kExitUnavailable);
  EXPECT_NE(second.error().what.find("stop the program that is using the port"), std::string::npos);
}

TEST_F(GrpcServer, StatusTellsWhatTheNodeKnows) {
  edge_.status_to_tell.self = {2};
  edge_.status_to_tell.cluster = {77};
  edge_.status_to_tell.node.raft.role = raft::Role::Leader;
  edge_.status_to_tell.node.raft.term = {5};
  edge_.status_to_tell.node.applied = {12};
  edge_.status_to_tell.members.push_back({.id = {2},
                                          .peer_address = "a:1",
                                          .client_addresses = {.grpc = "a:2", .resp = "a:3"},
                                          .is_connected = true});
  server_->serve(edge_);
  const auto stub = v1::Cluster::NewStub(channel());
  grpc::ClientContext context;
  v1::StatusReply reply;
  ASSERT_TRUE(stub->Status(&context, {}, &reply).ok());
  EXPECT_EQ(reply.role(), v1::LEADER);
  EXPECT_EQ(reply.term(), 5U);
  EXPECT_EQ(reply.applied_index(), 12U);
  EXPECT_EQ(reply.digest().size(), 32U);
  ASSERT_EQ(reply.members_size(), 1);
  EXPECT_EQ(reply.members(0).grpc_address(), "a:2");
}

/// What all Exchange streams hold.
std::uint64_t held_by(const Server& server) {
  std::vector<Fill> fills;
  server.add_fills(fills);
  return std::ranges::find(fills, "grpc_bytes", &Fill::name)->used;
}

v1::ExchangeRequest many_calls(int count) {
  v1::ExchangeRequest request;
  for (int i = 0; i < count; ++i) request.add_calls()->mutable_next()->set_name("a");
  return request;
}

TEST_F(GrpcServer, StreamsThatStandStillHoldOnlySoMuchAndGiveItBack) {
  server_ =
      Server::listen({.http = {.address = {.host = "127.0.0.1", .port = 0}, .response_bytes_max = 1U << 20U}},
                     Log(LogLevel::Error, NodeId{1}))
          .value();
  stub_ = v1::Sequencer::NewStub(channel());
  edge_.is_silent = true;
  server_->serve(edge_);
  grpc::ClientContext greedy_context;
  const auto greedy = stub_->Exchange(&greedy_context);
  ASSERT_TRUE(greedy->Write(many_calls(10'000)));
  while (edge_.unanswered_count() < 10'000) std::this_thread::yield();
  EXPECT_GT(held_by(*server_), 1U << 20U);

  v1::ExchangeReply reply;
  grpc::ClientContext second_context;
  const auto second = stub_->Exchange(&second_context);
  second->Write(many_calls(10'000));
  EXPECT_FALSE(second->Read(&reply));
  EXPECT_EQ(second->Finish().error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_EQ(edge_.unanswered_count(), 10'000U);

  edge_.is_silent = false;
  grpc::ClientContext modest_context;
  const auto modest = stub_->Exchange(&modest_context);
  ASSERT_TRUE(modest->Write(many_calls(10)));
  ASSERT_TRUE(modest->Read(&reply));
  EXPECT_TRUE(reply.answers(0).has_next());

  edge_.answer_all(answer_of(kReserved));
  server_->after_step({});
  ASSERT_TRUE(greedy->Read(&reply));
  while (held_by(*server_) > 0) std::this_thread::yield();
}

TEST_F(GrpcServer, AStreamThatNobodyReadsIsCancelled) {
  server_->change({.http = {.address = {}, .unread_timeout = seconds(1)}});
  server_->serve(edge_);
  grpc::ClientContext context;
  const auto stream = stub_->Exchange(&context);
  v1::ExchangeRequest damaged;
  for (int i = 0; i < 1000; ++i) damaged.add_calls();
  // Until all buffers between the two are full, and the server gives up.
  while (stream->Write(damaged)) EXPECT_LT(held_by(*server_), 8U << 20U);
  while (held_by(*server_) > 0) std::this_thread::yield();
}

TEST_F(GrpcServer, TakesCompressedRequestsUpToTheMessageLimit) {
  server_->serve(edge_);
  for (const auto algorithm : {GRPC_COMPRESS_GZIP, GRPC_COMPRESS_DEFLATE}) {
    const auto send = [&](std::size_t name_bytes) {
      grpc::ClientContext context;
      context.set_compression_algorithm(algorithm);
      v1::NextRequest request;
      request.set_name(std::string(name_bytes, 'n'));
      v1::NextReply reply;
      return stub_->Next(&context, request, &reply).error_code();
    };
    EXPECT_EQ(send(200'000), grpc::StatusCode::OK);
    EXPECT_EQ(send(5'000'000), grpc::StatusCode::RESOURCE_EXHAUSTED);
  }
}

TEST_F(GrpcServer, PassesTheDeadlineToTheNode) {
  server_->serve(edge_);
  v1::NextReply reply;
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::hours(1));
  ASSERT_TRUE(stub_->Next(&context, {}, &reply).ok());
  EXPECT_NEAR(static_cast<double>((edge_.last_deadline.load() - read_monotonic()).ns) / 1e9, 3600, 600);
  ASSERT_TRUE(stub_->Next(std::make_unique<grpc::ClientContext>().get(), {}, &reply).ok());
  EXPECT_EQ(edge_.last_deadline.load(), kNever);
}

TEST_F(GrpcServer, AMessageOfTooManyCallsIsRefusedWhole) {
  edge_.is_silent = true;
  server_->serve(edge_);
  grpc::ClientContext context;
  const auto stream = stub_->Exchange(&context);
  stream->Write(many_calls(260'000));
  v1::ExchangeReply reply;
  EXPECT_FALSE(stream->Read(&reply));
  EXPECT_EQ(stream->Finish().error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_EQ(edge_.unanswered_count(), 0U);
}

TEST_F(GrpcServer, ACampaignRenewsItsPlaceUntilThatIsDone) {
  // An old place under its key; then an election; then all is well.
  std::string asked;
  FakeEdge edge([&](const node::Ask& ask, node::WhenNotLeader) {
    const auto* request = std::get_if<machine::Request>(&ask);
    asked += request == nullptr                                               ? "await "
             : std::holds_alternative<machine::LockRenew>(request->operation) ? "renew "
                                                                              : "acquire ";
    if (asked == "acquire renew ") return refusal_of(ErrorCode::NotLeader);
    return request == nullptr ? refusal_of(ErrorCode::Fenced) : answer_of(machine::InLine{7});
  });
  server_->serve(edge);
  v1::AcquireRequest request;
  request.set_idempotency_key("k");
  grpc::ClientContext context;
  const auto elections = v1::Elections::NewStub(channel());
  const auto stream = elections->Campaign(&context, request);
  for (v1::LockReply reply; stream->Read(&reply);) continue;
  EXPECT_FALSE(stream->Finish().ok());
  server_->stop();
  EXPECT_EQ(asked, "acquire renew renew await ");
}

}  // namespace
}  // namespace pawl::real::api
