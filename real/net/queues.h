#pragma once
// The kernel's queues in front of one port. While a queue is full, the first packet of whoever would join it
// is dropped, and he tries again a second later: with a single queue, one host that floods it keeps everybody
// out. So crowds get listening sockets of their own on the same port, and a small program in the kernel sends
// them there (socket(7): SO_REUSEPORT, SO_ATTACH_REUSEPORT_CBPF). That takes no privileges.

#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <deque>
#include <span>

#include "real/net/crowds.h"

namespace pawl::real {

/// An IPv4 address, also one that is mapped into IPv6; else the exclusive or of the four words.
Sender sender_of(const boost::asio::ip::address& address);

class Queues {
 public:
  /// The number of the queue of all who are in no crowd.
  static constexpr std::size_t kCommon = 0;
  /// Together as long as the common one. A crowd is spread over them by chance: who must wait for room in
  /// one then holds up only an eighth of the others who have his address.
  static constexpr std::size_t kOfCrowds = 8;

  /// `common` listens.
  explicit Queues(boost::asio::ip::tcp::acceptor common);

  /// One, until there is a first crowd. Their sockets do not block, and stay where they are.
  std::size_t size() const { return sockets_.size(); }
  boost::asio::ip::tcp::acceptor& operator[](std::size_t number) { return sockets_[number]; }

  /// Connections that stand in a queue.
  std::size_t waiting(std::size_t number);

  /// From now on the connections of `crowds`, Crowds::kCrowdsMax at most, and no others queue apart. After an
  /// error all is as it was.
  boost::system::error_code set_apart(std::span<const Sender> crowds);

 private:
  boost::system::error_code add();
  boost::system::error_code steer(std::span<const Sender> crowds);

  std::deque<boost::asio::ip::tcp::acceptor> sockets_;
};

}  // namespace pawl::real
