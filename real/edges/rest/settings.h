#pragma once
// The address, limits and timeouts of the REST port.

#include <cstdint>
#include <memory>

#include "core/base/address.h"
#include "core/base/time.h"
#include "real/tls/options.h"

namespace pawl::real::rest {

struct Settings {
  Address address;
  std::size_t connections_max = 0;
  /// For the request bodies of all connections, and again for their unread responses.
  std::uint64_t held_bytes_max = 0;
  /// From the first byte of a request to its last.
  Duration request_timeout;
  /// For the client to read a response or event.
  Duration unread_timeout;
  Duration idle_timeout;
  Duration keepalive;
  /// Null: plain text only.
  std::shared_ptr<tls::Credentials> tls{};
};

}  // namespace pawl::real::rest
