// Goal: leases and elections over gRPC do what their words say: one leads at a time, the others are told when
// their turn comes, who watches hears of it, and who goes away leaves its place. Method: a real node, and
// clients with gRPC's own stubs.

#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <string>

#include "core/wire/pawl.grpc.pb.h"
#include "real/base/clock.h"
#include "real/clients/cpp/internal/lock_keeper.h"
#include "real/grpc/program_session.h"
#include "tests/real/pawld_process.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

constexpr std::int64_t kMinute = 60'000;

class Elections : public ::testing::Test {
 protected:
  void SetUp() override {
    const std::string& address = address_ = "127.0.0.1:" + std::to_string(free_port());
    node_ =
        std::make_unique<PawldProcess>(std::vector<std::string>{"--data", folder_ / "d", "--peer",
                                                                "127.0.0.1:" + std::to_string(free_port()),
                                                                "--resp", "off", "--grpc", address},
                                       folder_ / "log");
    ASSERT_TRUE(node_->log_comes_to_hold("node is ready")) << node_->log();
    const auto channel = grpc::CreateChannel(address, grpc::InsecureChannelCredentials());
    elections_ = v1::Elections::NewStub(channel);
    leases_ = v1::Leases::NewStub(channel);
    locks_ = v1::Locks::NewStub(channel);
  }

  /// Somebody who stands for election, or watches.
  struct Listener {
    grpc::ClientContext context;
    std::unique_ptr<grpc::ClientReader<v1::LockReply>> stream;
    v1::LockReply heard{};

    /// What comes next: "leads as OWNER", "in line", "nobody", or "over".
    std::string next() {
      if (!stream->Read(&heard)) return "over";
      if (heard.in_line()) return "in line";
      return heard.has_lock() ? "leads as " + heard.lock().owner() : "nobody";
    }
    std::uint64_t token() const { return heard.lock().token(); }
  };

  std::unique_ptr<Listener> campaign(const std::string& owner) {
    v1::AcquireRequest request;
    request.set_name("service");
    request.set_owner(owner);
    request.set_lease_ms(kMinute);
    auto listener = std::make_unique<Listener>();
    listener->stream = elections_->Campaign(&listener->context, request);
    return listener;
  }
  std::unique_ptr<Listener> observe() {
    v1::GetLockRequest request;
    request.set_name("service");
    auto listener = std::make_unique<Listener>();
    listener->stream = elections_->Observe(&listener->context, request);
    return listener;
  }
  bool resign(std::uint64_t token) {
    v1::ReleaseRequest request;
    request.set_name("service");
    request.set_token(token);
    grpc::ClientContext context;
    v1::ReleaseReply reply;
    return elections_->Resign(&context, request, &reply).ok();
  }

  TemporaryFolder folder_;
  std::string address_;
  std::unique_ptr<PawldProcess> node_;
  std::unique_ptr<v1::Elections::Stub> elections_;
  std::unique_ptr<v1::Leases::Stub> leases_;
  std::unique_ptr<v1::Locks::Stub> locks_;
};

TEST_F(Elections, WhoWaitsForALockOverAStreamLeavesTheLineWhenItCancels) {
  const auto wait = [&](const std::string& owner) {
    v1::AcquireRequest request;
    request.set_name("service");
    request.set_owner(owner);
    request.set_lease_ms(kMinute);
    auto listener = std::make_unique<Listener>();
    listener->stream = locks_->Wait(&listener->context, request);
    return listener;
  };
  const auto first = wait("a");
  EXPECT_EQ(first->next(), "leads as a");
  const auto second = wait("b");
  EXPECT_EQ(second->next(), "in line");
  const auto third = wait("c");
  EXPECT_EQ(third->next(), "in line");
  second->context.TryCancel();
  EXPECT_TRUE(resign(first->token()));
  EXPECT_EQ(third->next(), "leads as c");
}

TEST_F(Elections, AKeptLockRenewsItselfAndTellsWhenItIsLost) {
  api::Session session({.endpoints = {address_}});
  const Instant asked = read_lease_clock();
  const machine::Outcome taken = api::call_and_wait(
      session, {.content = machine::Request{{}, machine::LockAcquire{"service", "", seconds(3)}},
                .deadline = seconds(30)});
  ASSERT_TRUE(taken);
  std::promise<void> lost;
  const client::LockKeeper kept(std::make_shared<client::Transport>(session, seconds(30)),
                                {std::get<machine::Locked>(*taken).lock, asked},
                                client::LockKeeper::Loss::Final);
  const std::stop_callback on_loss(kept.lost(), [&] { lost.set_value(); });
  while (kept.held_until() == asked + seconds(3)) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_TRUE(resign(kept.grant().lock.token)) << "by force";
  lost.get_future().wait();
  EXPECT_FALSE(kept.is_held());
}

TEST_F(Elections, OneLeadsTheNextOneIsToldAndAllCanWatch) {
  const auto watcher = observe();
  EXPECT_EQ(watcher->next(), "nobody");
  const auto first = campaign("a");
  EXPECT_EQ(first->next(), "leads as a");
  EXPECT_EQ(watcher->next(), "leads as a");
  const std::uint64_t token = first->token();
  EXPECT_EQ(first->next(), "over");
  EXPECT_TRUE(first->stream->Finish().ok());

  const auto second = campaign("b");
  EXPECT_EQ(second->next(), "in line");
  v1::RenewRequest news;
  news.set_name("service");
  news.set_token(token);
  news.set_lease_ms(kMinute);
  news.set_owner("a, at port 80");
  grpc::ClientContext context;
  v1::LockReply reply;
  EXPECT_TRUE(elections_->Proclaim(&context, news, &reply).ok());
  EXPECT_EQ(watcher->next(), "leads as a, at port 80");

  EXPECT_TRUE(resign(token));
  EXPECT_EQ(second->next(), "leads as b");
  EXPECT_GT(second->token(), token);
  EXPECT_EQ(watcher->next(), "leads as b");
  watcher->context.TryCancel();
}

TEST_F(Elections, WhoGoesAwayBeforeItLeadsLeavesItsPlace) {
  const auto first = campaign("a");
  EXPECT_EQ(first->next(), "leads as a");
  const auto gone = campaign("gone");
  EXPECT_EQ(gone->next(), "in line");
  const auto last = campaign("c");
  EXPECT_EQ(last->next(), "in line");
  gone->context.TryCancel();
  const auto count_claims = [&] {
    grpc::ClientContext context;
    v1::ListLocksReply claims;
    return locks_->List(&context, {}, &claims).ok() ? claims.claims_size() : 0;
  };
  EXPECT_TRUE(comes_true([&] { return count_claims() == 2; }));
  EXPECT_TRUE(resign(first->token()));
  EXPECT_EQ(last->next(), "leads as c");
}

TEST_F(Elections, AnElectionThatCannotBeIsRefused) {
  v1::AcquireRequest request;
  Listener nobody;
  nobody.stream = elections_->Campaign(&nobody.context, request);
  EXPECT_EQ(nobody.next(), "over");
  EXPECT_EQ(nobody.stream->Finish().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  Listener blind;
  blind.stream = elections_->Observe(&blind.context, {});
  EXPECT_EQ(blind.next(), "over");
  EXPECT_EQ(blind.stream->Finish().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
}

TEST_F(Elections, ANodeThatLeavesEndsTheStreamsAtOnce) {
  const auto watcher = observe();
  EXPECT_EQ(watcher->next(), "nobody");
  const auto began = std::chrono::steady_clock::now();
  node_->send_signal(SIGTERM);
  EXPECT_EQ(watcher->next(), "over");
  EXPECT_EQ(watcher->stream->Finish().error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_EQ(node_->wait(), 0);
  EXPECT_LT(std::chrono::steady_clock::now() - began, std::chrono::seconds(30));
}

TEST_F(Elections, LeasesAreKeptAliveTogether) {
  std::vector<std::uint64_t> tokens;
  for (const char* name : {"a", "b"}) {
    v1::AcquireRequest request;
    request.set_name(name);
    request.set_lease_ms(1000);
    grpc::ClientContext context;
    v1::LockReply reply;
    ASSERT_TRUE(leases_->Grant(&context, request, &reply).ok());
    tokens.push_back(reply.lock().token());
  }
  grpc::ClientContext context;
  const auto stream = leases_->KeepAlive(&context);
  v1::ExchangeRequest request;
  for (const char* name : {"a", "b"}) {
    v1::Call& call = *request.add_calls();
    call.set_id(tokens[static_cast<std::size_t>(name[0] - 'a')]);
    call.mutable_renew()->set_name(name);
    call.mutable_renew()->set_token(call.id());
    call.mutable_renew()->set_lease_ms(kMinute);
  }
  ASSERT_TRUE(stream->Write(request));
  int kept = 0;
  for (v1::ExchangeReply reply; kept < 2 && stream->Read(&reply);)
    for (const v1::Answer& answer : reply.answers()) kept += answer.has_lock() ? 1 : 0;
  EXPECT_EQ(kept, 2);
  stream->WritesDone();
  EXPECT_TRUE(stream->Finish().ok());

  v1::GetLockRequest get;
  get.set_name("b");
  grpc::ClientContext second;
  v1::LockReply reply;
  EXPECT_TRUE(leases_->TimeToLive(&second, get, &reply).ok());
  EXPECT_GT(reply.lock().left_ms(), kMinute / 2);
  v1::ReleaseRequest revoke;
  revoke.set_name("b");
  revoke.set_token(tokens[1]);
  grpc::ClientContext third;
  v1::ReleaseReply revoked;
  EXPECT_TRUE(leases_->Revoke(&third, revoke, &revoked).ok());
  grpc::ClientContext fourth;
  EXPECT_EQ(leases_->TimeToLive(&fourth, get, &reply).error_code(), grpc::StatusCode::NOT_FOUND);
}

}  // namespace
}  // namespace pawl::real
