// Goal: a disk that damages what lies on it is noticed, and whoever then does what the node says has lost
// nothing. Method: a real node, and bits flipped in its files, while it is down and while it runs.

#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <fstream>

#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

std::vector<std::string> flags(const std::string& data, std::uint16_t resp_port) {
  return {"--data",          data,  "--peer", "127.0.0.1:0",
          "--grpc",          "off", "--resp", "127.0.0.1:" + std::to_string(resp_port),
          "--scrub-seconds", "1"};
}

void flip(const std::string& path, std::streamoff at) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  char byte = 0;
  file.seekg(at).get(byte);
  file.seekp(at).put(static_cast<char>(byte ^ 4));
}

std::string text_of(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

/// The first file of the database that holds rows.
std::string table_in(const std::string& rows) {
  for (const auto& file : std::filesystem::directory_iterator(rows))
    if (file.path().extension() == ".sst") return file.path();
  return "";
}

class Damage : public ::testing::Test {
 protected:
  /// Runs the node while `use` wants it, and ends it with `signal`.
  template <class Use>
  void with_node(int signal, const Use& use, const std::string& confirm = "moved") {
    std::vector<std::string> given = flags(data_, port_);
    given.push_back("--confirm=" + confirm);
    PawldProcess node(given, folder_ / "log");
    ASSERT_TRUE(comes_true([&] {
      RawClient client(port_);
      return client.is_connected() && client.ask({"PING"}) == "+PONG";
    })) << node.log();
    RawClient client(port_);
    use(node, client);
    node.send_signal(signal);
    (void)node.wait();
  }

  /// The node refuses to start; with a copy of its disk it starts, as it says, and stands at `current`.
  void expect_advice_to_help(const std::string& file, std::streamoff at, const std::string& current) {
    const std::string copy = folder_ / "copy";
    std::filesystem::remove_all(copy);
    std::filesystem::copy(data_, copy, std::filesystem::copy_options::recursive);
    flip(file, at);
    const Ended refused = run_pawld(flags(data_, port_), folder_ / "refused");
    EXPECT_EQ(refused.exit_code, 74) << refused.log;
    EXPECT_NE(refused.log.find("restore a copy of the disk as it was when this node last ran"),
              std::string::npos)
        << refused.log;
    std::filesystem::remove_all(data_);
    std::filesystem::copy(copy, data_, std::filesystem::copy_options::recursive);
    const Ended doubted = run_pawld(flags(data_, port_), folder_ / "doubted");
    EXPECT_TRUE(doubted.log.contains("start once with --confirm never")) << doubted.log;
    with_node(
        SIGTERM, [&](PawldProcess&, RawClient& client) { EXPECT_EQ(client.ask({"GET", "a"}), current); },
        "never");
  }

  TemporaryFolder folder_;
  std::string data_ = folder_ / "data";
  std::uint16_t port_ = free_port();
};

TEST_F(Damage, OfTheLogStopsAStartAndACopyOfTheDiskHelps) {
  with_node(SIGKILL, [](PawldProcess&, RawClient& client) {
    for (int i = 1; i <= 50; ++i) EXPECT_EQ(client.ask({"INCR", "a"}), ":" + std::to_string(i));
  });
  // The last acknowledged number's own block.
  expect_advice_to_help(data_ + "/log/000001.segment", 53 * 4096 + 40, "50");
}

TEST_F(Damage, OfTheRowsStopsAStartAndACopyOfTheDiskHelps) {
  with_node(SIGTERM, [](PawldProcess&, RawClient& client) {
    // So many that their rows leave.
    const std::string name(1000, 'n');
    for (int i = 1; i <= 500; ++i) {
      (void)client.ask({"INCR", name});
      EXPECT_EQ(client.ask({"INCR", "a"}), ":" + std::to_string(i));
    }
  });
  const std::string table = table_in(data_ + "/rows");
  ASSERT_FALSE(table.empty());
  expect_advice_to_help(table, static_cast<std::streamoff>(std::filesystem::file_size(table) / 2), "500");
}

TEST_F(Damage, WhatCannotBeReadIsNotTakenForTheEndOfItsFile) {
  with_node(SIGKILL, [&](PawldProcess& node, RawClient&) {
    std::filesystem::resize_file(data_ + "/log/000004.segment", 65536);
    EXPECT_TRUE(node.log_comes_to_hold("000004.segment detail=\"unreadable from byte 65536\"")) << node.log();
  });
}

TEST_F(Damage, OfWhoANodeIsIsMendedWhileItRuns) {
  with_node(SIGTERM, [&](PawldProcess& node, RawClient& client) {
    EXPECT_EQ(client.ask({"INCR", "a"}), ":1");
    for (const std::string& file : {data_ + "/identity", data_ + "/members"}) {
      const std::string sound = text_of(file);
      flip(file, 20);
      EXPECT_TRUE(comes_true([&] { return text_of(file) == sound; }, std::chrono::seconds(120)))
          << node.log();
      EXPECT_TRUE(node.log_comes_to_hold("rewriting it from memory path=" + file)) << node.log();
    }
  });
  with_node(SIGTERM, [](PawldProcess&, RawClient& client) { EXPECT_EQ(client.ask({"GET", "a"}), "1"); });
}

TEST_F(Damage, OfTheListOfTablesIsFoundByARunningNode) {
  with_node(SIGKILL, [&](PawldProcess& node, RawClient&) {
    for (const auto& file : std::filesystem::directory_iterator(data_ + "/rows"))
      if (file.path().filename().string().starts_with("MANIFEST")) flip(file.path(), 10);
    EXPECT_TRUE(node.log_comes_to_hold("serving from memory path=" + data_ + "/rows detail=\"Corruption"))
        << node.log();
  });
}

TEST_F(Damage, FoundByARunningNodeIsWrittenOverAsItSays) {
  int last = 0;
  with_node(SIGKILL, [&](PawldProcess& node, RawClient& client) {
    EXPECT_EQ(client.ask({"INCR", "a"}), ":1");
    flip(data_ + "/log/000001.segment", 4096 + 40);
    ASSERT_TRUE(node.log_comes_to_hold("Do not stop this node until it logs that the file is intact again"))
        << node.log();
    const std::string name(1000, 'n');
    last = 1;
    ASSERT_TRUE(comes_true(
        [&] {
          std::string pipeline;
          for (int i = 0; i < 500; ++i) pipeline += command_bytes({"INCR", name + std::to_string(i)});
          if (!client.send(pipeline)) return false;
          for (int i = 0; i < 500; ++i) (void)client.line();
          EXPECT_EQ(client.ask({"INCR", "a"}), ":" + std::to_string(++last));
          return node.log().find("file is intact again path=" + data_ + "/log/000001.segment") !=
                 std::string::npos;
        },
        std::chrono::seconds(600)))
        << node.log();
  });
  with_node(SIGTERM, [&](PawldProcess&, RawClient& client) {
    EXPECT_EQ(client.ask({"GET", "a"}), std::to_string(last));
  });
}

}  // namespace
}  // namespace pawl::real
