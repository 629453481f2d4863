// Goal: flags and file mean the same, a flag wins, and every wrong text gets a sentence that names it, with
// line and column where there are any.

#include "real/options/config.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <vector>

#include "real/options/changes.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

std::expected<Config, Failure> read(std::vector<const char*> flags) {
  flags.insert(flags.begin(), "pawld");
  return read_config(static_cast<int>(flags.size()), flags.data());
}

void expect_refused(const std::vector<const char*>& flags, int exit_code, const std::string& part) {
  const auto config = read(flags);
  ASSERT_FALSE(config.has_value()) << part;
  EXPECT_EQ(config.error().exit_code, exit_code) << config.error().what;
  EXPECT_NE(config.error().what.find(part), std::string::npos) << config.error().what;
}

TEST(Config, WithoutAnyIsASingleNodeOnLoopback) {
  const auto config = read({});
  ASSERT_TRUE(config.has_value()) << config.error().what;
  EXPECT_EQ(config->data, "./pawl-data");
  EXPECT_EQ(config->id, NodeId{1});
  EXPECT_EQ(config->peer, (Address{"127.0.0.1", 7421}));
  EXPECT_FALSE(config->is_peer_given);
  EXPECT_EQ(config->grpc, (Address{"127.0.0.1", 7420}));
  EXPECT_EQ(config->resp, (Address{"127.0.0.1", 7422}));
  EXPECT_TRUE(config->members.empty());
}

TEST(Config, ReadsLeadingZerosAsDecimal) {
  EXPECT_EQ(read({"--id", "010"})->id, NodeId{10});
  EXPECT_EQ(read({"--id", "09"})->id, NodeId{9});
}

TEST(Config, ServesRestBesideTheDefaultGrpcPort) {
  EXPECT_EQ(read({})->rest, (Address{"127.0.0.1", 7424}));
  EXPECT_EQ(read({"--rest", "off"})->rest, std::nullopt);
  EXPECT_EQ(read({"--grpc", "127.0.0.1:7430"})->rest, std::nullopt);
}

TEST(Config, SaysWhenOthersAreAskedWhetherTheFolderIsOld) {
  EXPECT_EQ(read({})->confirm, Confirm::Moved);
  EXPECT_EQ(read({"--confirm", "always"})->confirm, Confirm::Always);
  EXPECT_EQ(read({"--confirm", "never"})->confirm, Confirm::Never);
  expect_refused({"--confirm", "no"}, kExitUsage, "use moved, always or never");
}

TEST(Config, EachNumberIsAFlagAndAFieldWithinItsRangeAndIsInTheHelp) {
  std::string help = read({"--help"}).error().what;
  std::ranges::replace(help, '\n', ' ');
  help.erase(std::ranges::unique(help, [](char a, char b) { return a == ' ' && b == ' '; }).begin(),
             help.end());
  const TemporaryFolder folder;
  const std::string file = folder / "configuration";
  for (const NumberOption& option : kNumberOptions) {
    const std::string flag = fmt::format("--{}", option.name);
    const std::uint32_t usual = Numbers{}.*option.value;
    const std::uint32_t in_file = usual < option.max ? std::max(usual, option.min) + 1 : usual - 1;
    const std::uint32_t in_flag = in_file + 1;
    std::string field(option.name);
    std::ranges::replace(field, '-', '_');
    std::ofstream(file) << field << ": " << in_file;
    EXPECT_EQ(read({"--config", file.c_str()}).value().numbers.*option.value, in_file);
    EXPECT_EQ(
        read({"--config", file.c_str(), flag.c_str(), std::to_string(in_flag).c_str()}).value().numbers.*
            option.value,
        in_flag);
    for (const std::uint32_t beyond : {option.min - 1, option.max + 1})
      expect_refused({flag.c_str(), std::to_string(beyond).c_str()}, kExitUsage,
                     fmt::format("at least {} and at most {}", option.min, option.max));
    Config running = read({}).value();
    const Changes changes = take_changes(running, read({"--config", file.c_str()}).value());
    EXPECT_EQ(running.numbers.*option.value, changes.taken.empty() ? usual : in_file);
    const std::string line = fmt::format("{} ({} to {}{}) [{}]", option.about, option.min, option.max,
                                         changes.taken.empty() ? "" : ", reloads", usual);
    EXPECT_TRUE(help.contains(line)) << line;
  }
  expect_refused({"--heartbeat-ms", "101"}, kExitUsage, "at least three times --heartbeat-ms (101)");
}

TEST(Config, WhoHasANumberBeginsAloneOnlyIfItSaysSo) {
  EXPECT_TRUE(read({})->may_begin_alone);
  EXPECT_FALSE(read({"--id", "1"})->may_begin_alone);
  EXPECT_FALSE(read({"--peer", "10.0.0.1:7421"})->may_begin_alone);
  EXPECT_TRUE(read({"--peer", "127.0.0.1:7001"})->may_begin_alone);
  EXPECT_TRUE(read({"--id", "1", "--alone"})->may_begin_alone);
  expect_refused({"--alone", "--members", "1=a:1"}, kExitUsage, "cannot be combined");
  expect_refused({"--readmit", "no"}, kExitUsage, "use auto or manual");
}

TEST(Config, ReadsEveryFlag) {
  const auto config =
      read({"--data", "/d", "--id", "2", "--peer", "0.0.0.0:1", "--grpc", "[::1]:2", "--resp", "off",
            "--members", "1=a:1,2=b:2,3=c:3", "--log", "debug", "--cluster", "9", "--resp-mode", "cluster"});
  ASSERT_TRUE(config.has_value()) << config.error().what;
  EXPECT_EQ(config->data, "/d");
  EXPECT_EQ(config->id, NodeId{2});
  EXPECT_EQ(config->cluster, ClusterId{9});
  EXPECT_EQ(config->peer, (Address{"0.0.0.0", 1}));
  EXPECT_EQ(config->grpc, (Address{"::1", 2}));
  EXPECT_EQ(config->resp, std::nullopt);
  EXPECT_EQ(config->members.at(NodeId{3}), (Address{"c", 3}));
  EXPECT_EQ(config->log, LogLevel::Debug);
  EXPECT_EQ(config->resp_mode, RespMode::Cluster);
}

TEST(Config, ListensForPeersAtItsMemberAddressUnlessTold) {
  const auto config = read({"--id", "2", "--members", "1=a:1,2=b:2"});
  ASSERT_TRUE(config.has_value()) << config.error().what;
  EXPECT_EQ(config->peer, (Address{"b", 2}));
}

TEST(Config, ANewNodeMayAskSeveralMembersForTheirCluster) {
  const auto config = read({"--id", "4", "--peer", "d:4", "--join", "a:1,b:2"});
  ASSERT_TRUE(config.has_value()) << config.error().what;
  EXPECT_EQ(config->join, (std::vector<Address>{{"a", 1}, {"b", 2}}));
}

TEST(Config, AFlagWinsOverTheFile) {
  const TemporaryFolder folder;
  std::ofstream(folder / "c")
      << "# comment\ndata: \"/file\"\nid: 2\nmembers: \"1=a:1\"\nmembers: \"2=b:2\"\nresp: \"off\"\n";
  const auto config = read({"--config", (folder / "c").c_str(), "--data", "/flag"});
  ASSERT_TRUE(config.has_value()) << config.error().what;
  EXPECT_EQ(config->data, "/flag");
  EXPECT_EQ(config->id, NodeId{2});
  EXPECT_EQ(config->members.size(), 2U);
  EXPECT_EQ(config->resp, std::nullopt);
}

TEST(Config, RefusesWrongFlags) {
  expect_refused({"--nonsense"}, kExitUsage, "--nonsense");
  expect_refused({"extra"}, kExitUsage, "extra");
  expect_refused({"--id", "x"}, kExitUsage, "--id");
  expect_refused({"--id", "0"}, kExitUsage, "from 1 to");
  expect_refused({"--cluster", "0"}, kExitUsage, "from 1 to");
  expect_refused({"--resp-mode", "both"}, kExitUsage, "use proxy or cluster");
  expect_refused({"--peer", "localhost"}, kExitUsage, "the port is missing");
  expect_refused({"--peer", "localhost:"}, kExitUsage, "the port must be a number");
  expect_refused({"--peer", "localhost:65536"}, kExitUsage, "the port must be a number");
  expect_refused({"--peer", ":1"}, kExitUsage, "the host is missing");
  expect_refused({"--peer", "::1:1"}, kExitUsage, "brackets");
  expect_refused({"--grpc", "localhost"}, kExitUsage, "grpc: 'localhost' is not a valid address");
  expect_refused({"--resp", "localhost"}, kExitUsage, "resp: 'localhost' is not a valid address");
  expect_refused({"--members", "1=a"}, kExitUsage, "members: 'a' is not a valid address");
  expect_refused({"--members", "1=a:1,2=a:1"}, kExitUsage, "members 1 and 2 have the same address");
  expect_refused({"--quota-mb", "0"}, kExitUsage, "at least 1");
  expect_refused({"--quota-mb", "-1"}, kExitUsage, "--quota-mb");
  expect_refused({"--resp-create", "maybe"}, kExitUsage, "--resp-create");
  expect_refused({"--resp-create", ""}, kExitUsage, "use yes or no");
  expect_refused({"--groups", "0"}, kExitUsage, "groups: must be at least 1 and at most 16384");
  expect_refused({"--groups", "16385"}, kExitUsage, "groups: must be at least 1 and at most 16384");
  expect_refused({"--log-format", "xml"}, kExitUsage, "use text or json");
  expect_refused({"--log", "loud"}, kExitUsage, "debug, info, warn or error");
  expect_refused({"--data", ""}, kExitUsage, "empty");
  expect_refused({"--members", "a:1"}, kExitUsage, "ID=HOST:PORT");
  expect_refused({"--members", "1=a:1,1=b:2"}, kExitUsage, "listed twice");
  expect_refused({"--members", "1=a:0"}, kExitUsage, "must not be 0");
  expect_refused({"--id", "4", "--members", "1=a:1"}, kExitUsage, "not listed in --members");
  expect_refused({"--join", "a:1"}, kExitUsage, "--join requires --id");
  expect_refused({"--join", "a:1", "--id", "4"}, kExitUsage, "--join requires --peer");
  expect_refused({"--join", "a:0", "--id", "4", "--peer", "b:1"}, kExitUsage, "must not be 0");
  expect_refused({"--join", "a:1", "--id", "1", "--members", "1=a:1"}, kExitUsage, "use only one of them");
  expect_refused({"--members", "1=a:1,2=a:2,3=a:3,4=a:4,5=a:5,6=a:6,7=a:7,8=a:8,9=a:9,10=a:10"}, kExitUsage,
                 "the maximum is 9");
  expect_refused({"--config", "/nowhere"}, kExitData, "cannot open the configuration file /nowhere");
}

TEST(Config, NamesLineAndColumnOfADamagedFile) {
  const TemporaryFolder folder;
  const std::string path = folder / "c";
  std::ofstream(path) << "id: 1\n  colour: \"red\"\n";
  expect_refused({"--config", path.c_str()}, kExitData, path + ":2:");
  std::ofstream(path) << "id: \"one\"\n";
  expect_refused({"--config", path.c_str()}, kExitData, path + ":1:5: Expected integer");
  std::ofstream(path) << "resp_create: no\n";
  expect_refused({"--config", path.c_str()}, kExitData, "Use true or false");
  std::ofstream(path) << "data: \"unterminated\n";
  expect_refused({"--config", path.c_str()}, kExitData, path + ":1:");
  std::ofstream(path) << "peer: \"nowhere\"\n";
  expect_refused({"--config", path.c_str()}, kExitData, "the port is missing");
}

TEST(Config, AFolderIsNoConfiguration) {
  const TemporaryFolder folder;
  const std::string path = folder / "";
  expect_refused({"--config", path.c_str()}, kExitData, "Is a directory");
}

TEST(Config, HelpIsNoError) {
  const auto config = read({"--help"});
  ASSERT_FALSE(config.has_value());
  EXPECT_EQ(config.error().exit_code, 0);
  EXPECT_NE(config.error().what.find("--members"), std::string::npos);
}

}  // namespace
}  // namespace pawl::real
