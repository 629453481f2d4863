#pragma once
// Terminates TLS in front of gRPC, which adopts plain descriptors only. Its own TLS listener has no
// connection limit and cannot share a port with plain text. One thread copies between each stream and a
// socket pair.

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <future>

#include "real/tls/stream.h"

namespace pawl::real::tls {

class Tunnels {
 public:
  Tunnels();
  /// Waits briefly for the last responses to leave.
  ~Tunnels();

  /// Returns the plain end, which is non-blocking and the caller's to close, or -1.
  int open(Stream stream);

 private:
  boost::asio::io_context loop_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> guard_{loop_.get_executor()};
  std::future<void> running_;
};

}  // namespace pawl::real::tls
