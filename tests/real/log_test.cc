// The log's encodings, and its behaviour when the reader of stderr stalls.

#include "real/base/log.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

using Json = nlohmann::json;

Json as_json(const LogMessage& message) { return Json::parse("{" + message.json_members() + "}"); }

std::vector<Json> json_lines(const std::string& text) {
  std::vector<Json> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) lines.push_back(Json::parse(line));
  return lines;
}

/// Creates a named pipe and fills it with spaces. Returns a non-blocking descriptor for it.
int full_pipe(const std::string& path) {
  EXPECT_EQ(::mkfifo(path.c_str(), 0600), 0);
  const int pipe = ::open(path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC);
  while (::write(pipe, " ", 1) == 1) {
  }
  return pipe;
}

std::vector<std::string> node_flags(const TemporaryFolder& folder, std::uint16_t port) {
  return {"--data", folder / "data", "--peer", "127.0.0.1:0",
          "--grpc", "off",           "--resp", fmt::format("127.0.0.1:{}", port)};
}

TEST(LogMessage, SeparatesTheEventFromTypedFields) {
  const LogMessage message =
      log_message("{} vote term={} joint={} name={} hash={:x} hint=\"run {} {{}}\" empty={}", "granted", 7,
                  true, "12", 255, "it", "");
  EXPECT_EQ(message.text(), R"(granted vote term=7 joint=true name=12 hash=ff hint="run it {}" empty="")");
  EXPECT_EQ(as_json(message), (Json{{"event", "granted vote"},
                                    {"term", 7},
                                    {"joint", true},
                                    {"name", "12"},
                                    {"hash", "ff"},
                                    {"hint", "run it {}"},
                                    {"empty", ""}}));
}

TEST(LogMessage, ArgumentsCannotAddLinesOrFields) {
  const std::string input = "a\" b=1\n\x1b\\{}\u2028";
  EXPECT_EQ(log_message("closed reason={}", input).text(), R"(closed reason="a\" b=1\n\u001b\\{}\u2028")");
  EXPECT_EQ(log_message("{}", "a b=1\n").text(), R"(a b\u003d1\n)");
  EXPECT_EQ(as_json(log_message("{0} reason={0}", input)), (Json{{"event", input}, {"reason", input}}));
}

TEST(LogMessage, ReplacesInvalidUtf8AndTruncatesLongValues) {
  EXPECT_EQ(as_json(log_message("closed reason={}", "\xff"))["reason"], "\ufffd");
  EXPECT_LT(log_message("closed reason={}", std::string(100'000, 'x')).text().size(), 4096U);
}

TEST(Log, CountsEveryDroppedLineAndKeepsTheNewest) {
  constexpr int kLines = 10'000;
  const TemporaryFolder folder;
  const int pipe = full_pipe(folder / "pipe");
  const int saved = ::dup(STDERR_FILENO);
  ::dup2(pipe, STDERR_FILENO);
  const Log log(LogLevel::Info, NodeId{1}, LogFormat::Json);
  for (int i = 1; i < kLines; ++i) log.info("line");
  log.info("last");
  std::string text;
  EXPECT_TRUE(comes_true([&] {
    std::array<char, 4096> buffer{};
    for (ssize_t count = 0; (count = ::read(pipe, buffer.data(), buffer.size())) > 0;)
      text.append(buffer.data(), static_cast<std::size_t>(count));
    return text.contains("last");
  }));
  ::dup2(saved, STDERR_FILENO);
  ::close(saved);
  ::close(pipe);
  int written = 0;
  int dropped = 0;
  for (const Json& line : json_lines(text)) {
    dropped += line.value("count", 0);
    if (!line.contains("count")) ++written;
  }
  EXPECT_GT(dropped, 0);
  EXPECT_EQ(written + dropped, kLines);
}

TEST(Log, StalledReaderBlocksNeitherRequestsNorExit) {
  const TemporaryFolder folder;
  const int pipe = full_pipe(folder / "pipe");
  const std::uint16_t port = free_port();
  PawldProcess node(node_flags(folder, port), folder / "pipe");
  ASSERT_TRUE(comes_true([&] { return RawClient(port).is_connected(); }));
  EXPECT_EQ(RawClient(port).ask({"INCR", "a"}), ":1");
  EXPECT_EQ(PawldProcess(node_flags(folder, 0), folder / "pipe").wait(), 75);
  node.send_signal(SIGTERM);
  EXPECT_EQ(node.wait(), 0);
  ::close(pipe);
}

TEST(Log, EveryLineIsJsonUpToTheExit) {
  const TemporaryFolder folder;
  auto flags = node_flags(folder, 0);
  flags.emplace_back("--log-format=json");
  PawldProcess node(flags, folder / "log");
  ASSERT_TRUE(node.log_comes_to_hold(R"("node":1,"event":"became leader","group":0,"term":)")) << node.log();

  std::ofstream(folder / "config") << "log_format: \"json\"\n";
  flags.back() = "--config=" + folder / "config";
  const Ended refused = run_pawld(flags, folder / "refused");
  EXPECT_EQ(Json::parse(refused.log)["exit_code"], 75);

  node.send_signal(SIGTERM);
  EXPECT_EQ(node.wait(), 0);
  EXPECT_EQ(json_lines(node.log()).back()["event"], "shutdown complete");
}

}  // namespace
}  // namespace pawl::real
