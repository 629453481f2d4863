#pragma once
// The outgoing connection to one member: connects, greets, sends, and connects again when it broke. Belongs
// to the loop's thread. What cannot be sent is dropped: Raft repeats it.

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/address.h"
#include "core/base/ids.h"
#include "real/base/log.h"
#include "real/net/outbox.h"
#include "real/peers/name_lookup.h"

namespace pawl::real {

class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  /// `member` is kNobody as long as nobody knows who is there. What `greeting` returns is the first frame on
  /// every connection. `gone` is called when the member's machine says that nobody is there: it closed or
  /// reset the connection, or refused one.
  PeerLink(boost::asio::io_context& loop, NodeId member, Address address,
           std::function<std::string()> greeting, const Log& log, std::function<void()> gone,
           std::shared_ptr<tls::Credentials> tls = nullptr);

  void start() { connect(); }
  /// For good.
  void stop();

  void send(const std::vector<std::string>& frames);
  const Address& address() const { return address_; }
  bool is_connected() const { return is_connected_; }
  /// The last attempt to connect found the machine, and no process at the port.
  bool was_refused() const { return was_refused_; }
  std::size_t unsent_bytes() const { return outbox_.pending_bytes(); }

 private:
  using tcp = boost::asio::ip::tcp;

  void connect();
  void connect_to(const NameLookup::Endpoints& endpoints);
  void on_connected(const boost::system::error_code& error);
  void close_unless_connected_within(std::chrono::milliseconds timeout);
  void on_established();
  void on_held();
  void keep_ahead(const std::vector<std::string>& frames);
  void drop_ahead();
  void flush();
  void watch();
  void reconnect(const boost::system::error_code& error);
  void complain(const boost::system::error_code& error);

  /// For the log; 0 for a seed address, whose node ID is unknown.
  std::uint64_t who_;
  Address address_;
  std::function<std::string()> greeting_;
  Log log_;
  std::function<void()> gone_;
  NameLookup resolver_;
  std::shared_ptr<tls::Credentials> tls_;
  tls::Stream stream_;
  boost::asio::steady_timer timer_;
  Outbox outbox_;
  /// Frames for the connection that is on its way.
  std::vector<std::string> ahead_;
  std::size_t ahead_bytes_ = 0;
  std::array<char, 64> unwanted_;
  std::chrono::milliseconds backoff_;
  bool is_connected_ = false;
  bool is_held_ = false;      // connected, for long enough to count
  bool is_unwanted_ = false;  // the connection before was closed before it counted
  bool is_rejected_ = false;  // and so was the one before that
  bool is_waiting_for_room_ = false;
  bool is_stopped_ = false;
  bool was_refused_ = false;
  bool has_complained_ = false;
  boost::system::error_code logged_error_;
};

}  // namespace pawl::real
