// Goal: whatever one Redis or HTTP client makes a node hold is bounded and comes back, and nobody else is
// locked out by it. Method: a real process with small limits, and its own figures.

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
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
    ASSERT_TRUE(node_->log_comes_to_hold("leads term")) << node_->log();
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
  EXPECT_TRUE(large.ask({"EXEC"}).contains("stood still"));
  EXPECT_EQ(small.ask({"EXEC"}), "*1");
  EXPECT_EQ(small.line(), ":1");
  EXPECT_EQ(clients[2]->ask({"ECHO", long_text_}), long_text_);
}

TEST_F(GreedyClients, WhoAsksNothingIsClosed) {
  start({"--idle-seconds", "1"});
  EXPECT_EQ(RawClient(port_).rest(), "");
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

TEST_F(GreedyClients, AProbeGetsInBesideThoseWhoOnlyConnect) {
  start({});
  std::vector<std::unique_ptr<RawClient>> idle;
  for (int i = 0; i < 100; ++i) idle.push_back(std::make_unique<RawClient>(http_port_));
  EXPECT_TRUE(page("/livez").ends_with("alive\n"));
  EXPECT_TRUE(node_->log_comes_to_hold("HTTP clients are connected, which is the limit"));
}

}  // namespace
}  // namespace pawl::real
