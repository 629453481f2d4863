// Goal: an address that floods a port keeps no other out, and no other waits behind it.
// Method: real sockets and the kernel's real queues; the loop runs only when the test says so. So nothing is
// timed: who finds a queue full stays outside for as long as the test looks.

#include "real/net/acceptor.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fstream>
#include <optional>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "real/net/listener.h"

namespace pawl::real {
namespace {

using boost::asio::ip::make_address;

class FloodedPort {
 public:
  static constexpr std::size_t kBacklog = 128;
  static constexpr Door kDoor{.clients = "guests", .flag = "--guests", .backlog = kBacklog};

  /// False: this machine has no such address.
  bool open(const std::string& host) {
    auto socket = listen(loop_, {.host = host, .port = 0}, kDoor);
    if (!socket) return false;
    address_ = local_address(*socket);
    acceptor_.emplace(
        *std::move(socket), "guests", Log(LogLevel::Error, NodeId{1}),
        [this](const tcp::socket& it) { accepted_.push_back(sender_of(it.remote_endpoint().address())); });
    acceptor_->start();
    return true;
  }
  bool can_be_taken_again() { return listen(loop_, address_, kDoor).has_value(); }

  /// Begins so many connections, and waits for none.
  void knock(const std::string& from, std::size_t count) {
    const tcp::endpoint own(make_address(from), 0);
    const tcp::endpoint to(make_address(own.address().is_v4() ? "127.0.0.1" : "::1"), address_.port);
    for (std::size_t i = 0; i < count; ++i) {
      tcp::socket& socket = knocking_.emplace_back(loop_, own);
      socket.non_blocking(true);
      // Asio's would wait.
      std::ignore = ::connect(socket.native_handle(), to.data(), static_cast<socklen_t>(to.size()));
    }
  }
  /// Of the one that knocked last.
  bool gets_into_a_queue() {
    pollfd last{.fd = knocking_.back().native_handle(), .events = POLLOUT, .revents = 0};
    return ::poll(&last, 1, 10'000) == 1 && last.revents == POLLOUT;
  }
  /// The port works until it has taken so many of that address. Returns how many others came before the last.
  std::size_t take(const std::string& from, std::size_t count) {
    const Sender sender = sender_of(make_address(from));
    accepted_.clear();
    std::size_t others = 0;
    for (std::size_t i = 0; i - others < count; ++i) {
      while (accepted_.size() == i)
        if (loop_.run_one_for(std::chrono::seconds(20)) == 0) throw std::runtime_error("nobody comes");
      if (accepted_[i] != sender) ++others;
    }
    return others;
  }
  /// Fills the common queue, and the port takes them all.
  void burst(const std::string& from) {
    knock(from, kBacklog);
    take(from, kBacklog);
    // It finds every queue empty.
    while (loop_.run_one_for(std::chrono::milliseconds(200)) > 0) continue;
    knocking_.clear();
  }

 private:
  boost::asio::io_context loop_{1};
  Address address_;
  std::optional<Acceptor> acceptor_;
  std::vector<tcp::socket> knocking_;
  std::vector<Sender> accepted_;
};

void expect_that_it_passes_the_flood(FloodedPort& port, const std::string& loud, const std::string& modest) {
  port.burst(loud);
  port.knock(loud, 3 * FloodedPort::kBacklog);
  port.knock(modest, 1);
  ASSERT_TRUE(port.gets_into_a_queue());
  // The loop hears of one queue after another, and begins with what it has heard.
  EXPECT_LT(port.take(modest, 1), FloodedPort::kBacklog / 2);
}

TEST(Acceptor, AnAddressThatFloodsKeepsNoOtherOut) {
  FloodedPort port;
  ASSERT_TRUE(port.open("127.0.0.1"));
  expect_that_it_passes_the_flood(port, "127.0.0.2", "127.0.0.3");
}

TEST(Acceptor, NorDoSeveral) {
  FloodedPort port;
  ASSERT_TRUE(port.open("0.0.0.0"));
  port.burst("127.0.0.4");
  port.burst("127.0.0.2");
  port.burst("127.0.0.5");
  for (const char* loud : {"127.0.0.2", "127.0.0.4", "127.0.0.5"})
    port.knock(loud, FloodedPort::kBacklog + 10);
  port.knock("127.0.0.3", 1);
  EXPECT_TRUE(port.gets_into_a_queue());
}

TEST(Acceptor, KnowsAddressesOfBothVersionsAtOnePort) {
  // The kernel is asked, not the code under test. Containers often have no address of version 6.
  std::string addresses;
  std::getline(std::ifstream("/proc/net/if_inet6"), addresses, '\0');
  if (!addresses.contains("00000000000000000000000000000001")) GTEST_SKIP() << "this machine has no ::1";
  for (const auto& [loud, modest] : {std::pair{"::1", "127.0.0.3"}, std::pair{"127.0.0.2", "::1"}}) {
    FloodedPort port;
    ASSERT_TRUE(port.open("::"));
    expect_that_it_passes_the_flood(port, loud, modest);
  }
}

TEST(Acceptor, TheCommonQueueHasThreeTurnsOfFour) {
  FloodedPort port;
  ASSERT_TRUE(port.open("127.0.0.1"));
  port.burst("127.0.0.2");
  // Too few to be a crowd.
  port.knock("127.0.0.3", 60);
  port.knock("127.0.0.2", 3 * FloodedPort::kBacklog);
  const std::size_t of_the_crowd = port.take("127.0.0.3", 60);
  EXPECT_GT(of_the_crowd, 0);
  EXPECT_LE(of_the_crowd, 20);
}

TEST(Acceptor, ACrowdIsServedToo) {
  FloodedPort port;
  ASSERT_TRUE(port.open("127.0.0.1"));
  port.burst("127.0.0.2");
  for (int round = 0; round < 20; ++round) {
    port.knock("127.0.0.2", FloodedPort::kBacklog / Queues::kOfCrowds);
    EXPECT_EQ(port.take("127.0.0.2", FloodedPort::kBacklog / Queues::kOfCrowds), 0);
  }
}

TEST(Acceptor, WithoutFilesForTheCrowdsQueuesThePortStaysAsItWas) {
  boost::asio::io_context loop;
  Queues queues(listen(loop, {.host = "127.0.0.1", .port = 0}, FloodedPort::kDoor).value());
  rlimit usual{};
  ::getrlimit(RLIMIT_NOFILE, &usual);
  const int first_free = ::dup(0);
  ::close(first_free);
  const rlimit few{.rlim_cur = static_cast<rlim_t>(first_free) + 3, .rlim_max = usual.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &few);
  const auto error = queues.set_apart(std::vector<Sender>{1});
  ::setrlimit(RLIMIT_NOFILE, &usual);
  EXPECT_EQ(error, boost::asio::error::no_descriptors);
  EXPECT_EQ(queues.size(), 1);
  EXPECT_FALSE(queues.set_apart(std::vector<Sender>(Crowds::kCrowdsMax, 1)));
  EXPECT_EQ(queues.size(), 1 + Queues::kOfCrowds);
}

TEST(Acceptor, AddressesAreFoldedAsTheKernelFoldsThem) {
  EXPECT_EQ(sender_of(make_address("1.2.3.4")), 0x01020304U);
  EXPECT_EQ(sender_of(make_address("::ffff:1.2.3.4")), 0x01020304U);
  EXPECT_EQ(sender_of(make_address("2001:db8:1:2:30:40:500:600")),
            0x20010db8U ^ 0x10002U ^ 0x300040U ^ 0x5000600U);
}

TEST(Acceptor, ASecondNodeDoesNotGetThePortThatCrowdsShare) {
  FloodedPort port;
  ASSERT_TRUE(port.open("127.0.0.1"));
  port.burst("127.0.0.2");
  EXPECT_FALSE(port.can_be_taken_again());
}

}  // namespace
}  // namespace pawl::real
