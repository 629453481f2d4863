#pragma once
// The byte stream under an HTTP connection. One read and one write may be pending at a time, and their
// callbacks must keep the transport alive.

#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace pawl::real::rest {

class Transport {
 public:
  virtual ~Transport() = default;
  /// `done` gets no bytes at the end of the stream or after an error.
  virtual void read(std::function<void(std::string_view)> done) = 0;
  virtual void write(std::string bytes, std::function<void(bool ok)> done) = 0;
  virtual void shutdown_send() = 0;
  /// Pending operations fail.
  virtual void close() = 0;
};

std::unique_ptr<Transport> tcp_transport(boost::asio::ip::tcp::socket socket);

}  // namespace pawl::real::rest
