// Goal: a member is heard although the loop has thousands of others to serve first, and nothing is heard
// twice or out of order for it. Method: a socket on loopback, and a loop that runs only when the test says.

#include "real/peers/peer_reader.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <vector>

#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"

namespace pawl::real {
namespace {

class PeerReading : public ::testing::Test {
 protected:
  void SetUp() override {
    boost::asio::ip::tcp::acceptor acceptor(loop_, {boost::asio::ip::address_v4::loopback(), 0});
    member_ = std::make_unique<RawClient>(acceptor.local_endpoint().port());
    auto socket = acceptor.accept();
    socket.non_blocking(true);
    const auto greeted = [this](NodeId, const wire::Greeting& greeting) -> std::expected<void, std::string> {
      lives_.push_back(greeting.life);
      return {};
    };
    const auto ended = [this](const std::string&, const std::string&) { ++end_count_; };
    reader_ = std::make_shared<PeerReader>(
        std::move(socket), kCluster,
        PeerReaderSink{.greeted = greeted, .received = {}, .is_receiving = {}, .ended = ended});
    reader_->start();
  }
  static std::string greeting_of(std::uint64_t life) {
    wire::Greeting greeting{};
    greeting.birth.from = {.node = NodeId{2}, .number = 7};
    greeting.birth.list = {NodeId{1}, NodeId{2}};
    greeting.life = life;
    return wire::encode_greeting({.cluster = kCluster, .sender = NodeId{2}}, greeting);
  }

  static constexpr ClusterId kCluster{1};
  boost::asio::io_context loop_;
  std::unique_ptr<RawClient> member_;
  std::shared_ptr<PeerReader> reader_;
  std::vector<std::uint64_t> lives_;
  int end_count_ = 0;
};

TEST_F(PeerReading, NeedsNoTurnOfTheLoopAndGoesOnInIt) {
  const std::string second = greeting_of(2);
  member_->send(greeting_of(1) + second.substr(0, 5));
  ASSERT_TRUE(comes_true([&] { return reader_->read_now(), !lives_.empty() || end_count_ > 0; }));
  ASSERT_EQ(end_count_, 0);
  loop_.poll();
  member_->send(second.substr(5) + greeting_of(3));
  ASSERT_TRUE(comes_true([&] { return loop_.poll(), lives_.size() == 3 || end_count_ > 0; }));
  EXPECT_EQ(lives_, (std::vector<std::uint64_t>{1, 2, 3}));
}

TEST_F(PeerReading, AnEndIsToldOnce) {
  member_.reset();
  ASSERT_TRUE(comes_true([&] { return reader_->read_now(), end_count_ > 0; }));
  loop_.run();
  reader_->read_now();
  EXPECT_EQ(end_count_, 1);
}

}  // namespace
}  // namespace pawl::real
