// Goal: no number of clients locks others out or takes the node its files: the longest idle gives way, on
// either port, and the log says so. Method: a real process that may have few files, and more connections than
// it can have.

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <memory>
#include <vector>

#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

/// For this process and, what counts, the node that it starts.
void allow_files(rlim_t count) {
  const rlimit limit{.rlim_cur = count, .rlim_max = count};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &limit), 0);
}

TEST(Connections, TheLongestIdleGivesWay) {
  allow_files(1024);
  const TemporaryFolder folder;
  const std::uint16_t resp = free_port();
  const std::uint16_t grpc = free_port();
  PawldProcess node({"--data", folder / "d", "--peer", "127.0.0.1:" + std::to_string(free_port()), "--resp",
                     "127.0.0.1:" + std::to_string(resp), "--grpc", "127.0.0.1:" + std::to_string(grpc)},
                    folder / "log");
  ASSERT_TRUE(node.log_comes_to_hold("became leader")) << node.log();
  RawClient honest(resp);
  EXPECT_EQ(honest.ask({"INCR", "a"}), ":1");

  std::vector<std::unique_ptr<RawClient>> idle;
  for (int i = 0; i < 500; ++i) {
    idle.push_back(std::make_unique<RawClient>(resp));
    ASSERT_TRUE(idle.back()->is_connected()) << i;
    if (i % 50 == 0) {
      // Idleness counts from when the node accepts, which may be long after the kernel has.
      ASSERT_EQ(idle.back()->ask({"PING"}), "+PONG") << i;
      EXPECT_TRUE(honest.ask({"INCR", "a"}).starts_with(":")) << i;
    }
  }
  EXPECT_EQ(RawClient(resp).ask({"PING"}), "+PONG");
  EXPECT_EQ(idle.back()->ask({"PING"}), "+PONG");
  EXPECT_TRUE(idle.front()->rest().has_value());
  EXPECT_TRUE(node.log_comes_to_hold("Redis connection limit reached")) << node.log();

  idle.clear();
  for (int i = 0; i < 300; ++i) idle.push_back(std::make_unique<RawClient>(grpc));
  EXPECT_TRUE(node.log_comes_to_hold("gRPC connection limit reached")) << node.log();
  EXPECT_TRUE(honest.ask({"INCR", "a"}).starts_with(":"));
  EXPECT_TRUE(node.is_running());
}

}  // namespace
}  // namespace pawl::real
