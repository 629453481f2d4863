#pragma once
// A cluster of one for tests of what Redis clients are told.

#include <gtest/gtest.h>

#include <memory>

#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {

class RedisCommands : public ::testing::Test {
 protected:
  void SetUp() override {
    // No waiting: a cluster of one lets clients in when it leads.
    const std::vector<std::string> flags{"--data", folder_ / "d",
                                         "--peer", "127.0.0.1:" + std::to_string(free_port()),
                                         "--resp", "127.0.0.1:" + std::to_string(port_),
                                         "--grpc", "off"};
    node_ = std::make_unique<PawldProcess>(flags, folder_ / "log");
    ASSERT_TRUE(comes_true([&] { return RawClient(port_).is_connected(); })) << node_->log();
  }

  /// The answers to inline commands that are sent at once: so many lines, each ended by '|'.
  static std::string lines(RawClient& client, const std::vector<std::string>& commands, int count) {
    std::string bytes;
    for (const std::string& command : commands) bytes += command + "\r\n";
    EXPECT_TRUE(client.send(bytes));
    std::string all;
    for (int i = 0; i < count; ++i) all += client.line() + "|";
    return all;
  }

  TemporaryFolder folder_;
  std::uint16_t port_ = free_port();
  std::unique_ptr<PawldProcess> node_;
};

}  // namespace pawl::real
