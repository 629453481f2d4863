#pragma once
// The byte stream under an HTTP connection. One read and one write may be pending at a time, and their
// callbacks must keep the transport alive.

#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "real/tls/stream.h"

namespace pawl::real::rest {

class Transport {
 public:
  virtual ~Transport() = default;
  /// `done` gets no bytes at the end of the stream or after an error.
  virtual void read(std::function<void(std::string_view)> done) = 0;
  virtual void write(std::string bytes, std::function<void(bool ok)> done) = 0;
  /// When the pending write began, or the socket last took some of its bytes.
  virtual Instant last_progress() const = 0;
  virtual void shutdown_send() = 0;
  /// Pending operations fail.
  virtual void close() = 0;
  /// The common name of the verified client certificate, if any.
  virtual const std::string& certificate_name() const = 0;
};

std::unique_ptr<Transport> tcp_transport(tls::Stream stream);

}  // namespace pawl::real::rest
