// Goal: whatever one Redis or HTTP client makes a node hold is bounded and comes back, and nobody else is
// locked out by it. Method: a real process with small limits, and its own figures.

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

class GreedyClients : public ::testing::Test {
 protected:
  void start(std::vector<std::string> flags) {
    flags.insert(flags.end(),
                 {"--data", folder_ / "d", "--peer", "127.0.0.1:" + std::to_string(free_port()), "--resp",
                  "127.0.0.1:" + std::to_string(port_), "--grpc", "off", "--http",
                  "127.0.0.1:" + std::to_string(http_port_), "--client-mb", "4", "--clients-mb", "4"});
    node_ = std::make_unique<PawldProcess>(flags, folder_ / "log");
    ASSERT_TRUE(node_->log_comes_to_hold("became leader")) << node_->log();
  }
  std::string page(const std::string& path) const {
    RawClient client(http_port_);
    client.send("GET " + path + " HTTP/1.0\r\n\r\n");
    return client.rest().value_or("");
  }
  std::uint64_t held_bytes() const {
    const std::string text = page("/metrics");
    const std::string name = "pawl_limit_used{limit=\"resp_bytes\"} ";
    return std::stoull(text.substr(text.find(name) + name.size()));
  }
  /// Until ten questions in a row were all that the node took.
  void wait_until_nothing_is_taken() const {
    RawClient client(port_);
    const auto taken = [&] {
      const std::string text = client.ask({"INFO", "stats"});
      const std::string name = "total_commands_processed:";
      return std::stoull(text.substr(text.find(name) + name.size()));
    };
    std::uint64_t before = 0;
    int still = 0;
    EXPECT_TRUE(comes_true([&] {
      const std::uint64_t now = taken();
      still = now == std::exchange(before, now) + 1 ? still + 1 : 0;
      return still == 10;
    }));
  }
  std::vector<std::unique_ptr<RawClient>> connect(int count) const {
    std::vector<std::unique_ptr<RawClient>> clients;
    for (int i = 0; i < count; ++i) {
      clients.push_back(std::make_unique<RawClient>(port_));
      EXPECT_EQ(clients.back()->ask({"PING"}), "+PONG");
    }
    return clients;
  }

  const std::string long_text_ = std::string(60'000, 'x');
  TemporaryFolder folder_;
  std::uint16_t port_ = free_port();
  std::uint16_t http_port_ = free_port();
  std::unique_ptr<PawldProcess> node_;
};

TEST_F(GreedyClients, EchoesInAMultiCount) {
  start({});
  RawClient client(port_);
  EXPECT_EQ(client.ask({"MULTI"}), "+OK");
  int queued = 0;
  while (queued < 1000 && client.ask({"ECHO", long_text_}) == "+QUEUED") ++queued;
  EXPECT_LT(queued, 75);
  // Nor is anything kept of one that is spoilt.
  for (int i = 0; i < 100; ++i) EXPECT_EQ(client.ask({"ECHO", long_text_}), "+QUEUED");
  EXPECT_LT(held_bytes(), 1U << 20U);
  EXPECT_TRUE(client.ask({"EXEC"}).starts_with("-EXECABORT"));
}

TEST_F(GreedyClients, WhatIdleOnesHoldComesBack) {
  start({"--unread-seconds", "3"});
  const auto clients = connect(8);
  for (const auto& client : clients) EXPECT_EQ(client->ask({"ECHO", long_text_}), long_text_);
  RawClient& large = *clients[0];
  RawClient& small = *clients[1];
  for (RawClient* client : {&large, &small}) {
    EXPECT_EQ(client->ask({"MULTI"}), "+OK");
    EXPECT_EQ(client->ask({"INCR", "a"}), "+QUEUED");
  }
  for (int i = 0; i < 10; ++i) EXPECT_EQ(large.ask({"ECHO", long_text_}), "+QUEUED");
  EXPECT_TRUE(comes_true([&] { return held_bytes() < 40'000; })) << held_bytes();
  EXPECT_TRUE(large.ask({"EXEC"}).contains("idle timeout"));
  EXPECT_EQ(small.ask({"EXEC"}), "*1");
  EXPECT_EQ(small.line(), ":1");
  EXPECT_EQ(clients[2]->ask({"ECHO", long_text_}), long_text_);
}

TEST_F(GreedyClients, WhoAsksNothingIsClosed) {
  start({"--idle-seconds", "1"});
  EXPECT_EQ(RawClient(port_).rest(), "");
  // More than one turn looks at.
  for (const auto& client : connect(600)) ASSERT_EQ(client->rest(), "");
}

TEST_F(GreedyClients, TheKernelHoldsLittleForWhoDoesNotRead) {
  start({});
  RawClient deaf(port_);
  std::string commands;
  for (int i = 0; i < 50; ++i) commands += command_bytes({"ECHO", long_text_});
  ASSERT_TRUE(deaf.send(commands + "INCR a\r\n"));
  ASSERT_TRUE(comes_true([&] { return RawClient(port_).ask({"GET", "a"}) == "1"; }));
  // Of three megabytes of answers most are where the budget counts them.
  EXPECT_GT(held_bytes(), 2'000'000U);
}

TEST_F(GreedyClients, ALongPipelineGetsOnBesideWhoAsksWithoutPause) {
  start({});
  const std::jthread modest([&](const std::stop_token& stop) {
    for (RawClient client(port_); !stop.stop_requested();) EXPECT_EQ(client.ask({"PING"}), "+PONG");
  });
  RawClient client(port_);
  std::string commands;
  for (int i = 0; i < 20'000; ++i) commands += "INCR a\r\n";
  ASSERT_TRUE(client.send(commands));
  for (int i = 1; i <= 20'000; ++i) ASSERT_EQ(client.line(), ":" + std::to_string(i));
}

TEST_F(GreedyClients, ListsOfManyClientsComeInOrderAndAfterOthers) {
  start({});
  const auto clients = connect(300);
  std::string commands;
  for (int i = 0; i < 50; ++i) commands += "INCR a\r\nCLIENT KILL ID 99999\r\nCLIENT LIST TYPE PUBSUB\r\n";
  ASSERT_TRUE(clients[0]->send(commands));
  for (int i = 1; i <= 50; ++i)
    ASSERT_EQ(clients[0]->receive(13 + std::to_string(i).size()),
              ":" + std::to_string(i) + "\r\n:0\r\n$0\r\n\r\n");
  const std::string list = clients[0]->ask({"CLIENT", "LIST"});
  EXPECT_EQ(std::ranges::count(list, '\n'), 300);
}

TEST_F(GreedyClients, ListsThatNobodyReadsStayWithinTheBudget) {
  start({});
  const auto clients = connect(300);
  std::string commands;
  for (int i = 0; i < 100; ++i) commands += "CLIENT LIST\r\n";
  for (std::size_t i = 0; i < 4; ++i) ASSERT_TRUE(clients[i]->send(commands + commands + commands));
  EXPECT_TRUE(comes_true([&] { return held_bytes() >= 4U << 20U; }));
  for (std::size_t i = 4; i < 100; ++i) ASSERT_TRUE(clients[i]->send(commands));
  EXPECT_EQ(clients.back()->ask({"INCR", "a"}), ":1");
  EXPECT_LT(held_bytes(), 7U << 20U);
}

TEST_F(GreedyClients, PagesThatNobodyReadsStayWithinTheBudget) {
  start({});
  const auto clients = connect(60);
  std::string names;
  for (int i = 0; i < 100; ++i) names += "INCR " + std::string(1000, 'n') + std::to_string(i) + "\r\n";
  ASSERT_TRUE(clients[0]->send(names));
  clients[0]->receive(400);
  // Each asks for 30 MB.
  std::string commands;
  for (int i = 0; i < 300; ++i) commands += "SEQ.LIST\r\n";
  for (std::size_t i = 1; i < clients.size(); ++i) ASSERT_TRUE(clients[i]->send(commands));
  wait_until_nothing_is_taken();
  EXPECT_GE(held_bytes(), 4U << 20U);
  EXPECT_LT(held_bytes(), (4U << 20U) + clients.size() * 128'000) << "beyond it one page for each";
  EXPECT_EQ(clients[0]->ask({"INCR", "a"}), ":1");
}

TEST_F(GreedyClients, BeyondItsBufferNothingIsTakenAndNothingLost) {
  start({});
  constexpr int kCount = 1000;
  RawClient late(port_);
  const std::jthread writer([&] {
    for (int i = 0; i < kCount; ++i) late.send(command_bytes({"ECHO", long_text_}) + "INCR a\r\n");
  });
  // It stops near its limit, and the kernel may take some of that afterwards.
  EXPECT_TRUE(comes_true([&] { return held_bytes() >= 1U << 20U; }));
  wait_until_nothing_is_taken();
  // What the node may hold, and the kernel.
  EXPECT_LT(std::stoi(RawClient(port_).ask({"GET", "a"})), kCount / 2);
  for (int i = 1; i <= kCount; ++i) {
    late.receive(long_text_.size() + 10);
    ASSERT_EQ(late.line(), ":" + std::to_string(i));
  }
}

TEST_F(GreedyClients, ALargeCommandThatFindsNoRoomIsRefusedAndItsConnectionGoesOn) {
  start({});
  RawClient client(port_);
  std::vector<std::string> words(2000, std::string(1000, 'n'));
  words[0] = "DEL";
  EXPECT_EQ(client.ask(words), ":0");
  EXPECT_TRUE(comes_true([&] { return client.ask({"PING"}) == "+PONG" && held_bytes() < 200'000; }));
  RawClient hoarder(port_);
  EXPECT_EQ(hoarder.ask({"MULTI"}), "+OK");
  for (int i = 0; i < 60; ++i) EXPECT_EQ(hoarder.ask({"ECHO", long_text_}), "+QUEUED");
  EXPECT_TRUE(client.ask(words).starts_with("-ERR this node's client buffers are full"));
  EXPECT_EQ(client.ask({"INCR", "a"}), ":1");
}

TEST_F(GreedyClients, WhoHasSomethingToLoseDoesNotGiveWay) {
  start({"--resp-connections", "16"});
  RawClient late(port_);
  std::string commands;
  for (int i = 0; i < 60; ++i) commands += command_bytes({"ECHO", long_text_});
  for (int i = 0; i < 1000; ++i) commands += "INCR a\r\n";
  ASSERT_TRUE(late.send(commands));
  RawClient waiter(port_);
  const std::string held = waiter.ask({"LOCK.ACQUIRE", "l", "600000"}).substr(1);
  const std::string place = waiter.ask({"LOCK.ACQUIRE", "l", "600000", "QUEUE", "600000"}).substr(1);
  EXPECT_TRUE(comes_true([&] { return waiter.ask({"GET", "a"}) == "1000"; }));
  const auto others = connect(40);
  EXPECT_EQ(others.front()->rest(), "");
  ASSERT_TRUE(late.send("PING\r\n"));
  late.receive(60 * (long_text_.size() + 10));
  for (int i = 1; i <= 1000; ++i) ASSERT_EQ(late.line(), ":" + std::to_string(i));
  EXPECT_EQ(late.line(), "+PONG");
  EXPECT_EQ(waiter.ask({"LOCK.RELEASE", "l", held}), "+OK");
  EXPECT_EQ(waiter.ask({"LOCK.AWAIT", "l", place}), ":1");
}

TEST_F(GreedyClients, ThoseWhoNeverReadLockNobodyOut) {
  start({"--resp-connections", "16"});
  RawClient honest(port_);
  // More than the kernel takes for a client that does not read.
  std::string echoes;
  for (int i = 0; i < 100; ++i) echoes += command_bytes({"ECHO", std::string(3000, 'x')});
  std::vector<std::unique_ptr<RawClient>> deaf;
  for (int i = 1; i <= 60; ++i) {
    deaf.push_back(std::make_unique<RawClient>(port_));
    ASSERT_TRUE(deaf.back()->send(echoes + "INCR deaf\r\n"));
    ASSERT_TRUE(comes_true([&] { return honest.ask({"GET", "deaf"}) == std::to_string(i); })) << i;
  }
  EXPECT_EQ(RawClient(port_).ask({"PING"}), "+PONG");
  // The first are spared whatever comes, and the last have their time to read.
  for (const std::size_t i : {0U, 57U}) {
    deaf[i]->receive(100 * 3009);
    EXPECT_EQ(deaf[i]->line(), ":" + std::to_string(i + 1));
  }
}

TEST_F(GreedyClients, AProbeGetsInBesideThoseWhoOnlyConnect) {
  start({});
  std::vector<std::unique_ptr<RawClient>> idle;
  for (int i = 0; i < 100; ++i) idle.push_back(std::make_unique<RawClient>(http_port_));
  EXPECT_TRUE(page("/livez").ends_with("alive\n"));
  EXPECT_TRUE(node_->log_comes_to_hold("HTTP connection limit reached"));
}

}  // namespace
}  // namespace pawl::real
