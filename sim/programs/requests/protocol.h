// Readers of the two byte streams of a connection. Programs may send anything, so none of them trusts its
// input. What they record does not depend on how the bytes are split.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "sim/programs/requests/other_protocol.h"
#include "sim/programs/requests/transcript.h"

namespace pawl::sim::external {

/// The client is the end that has connected.
enum class Side : std::uint8_t { Client, Server };

class Protocol {
 public:
  virtual ~Protocol() = default;

  /// Reads a message, or a part of one, from the start of `bytes`. Returns how many it has used; 0 if it
  /// needs more. Throws OtherProtocol.
  virtual std::size_t read(Side side, std::string_view bytes, Transcript& transcript) = 0;
  /// That side sends nothing more.
  virtual void end(Side, Transcript&) {}
};

/// Whether a connection of a protocol begins with some bytes.
enum class Match : std::uint8_t { No, NeedsMore, Yes };

/// Matches the bytes that begin with `start`.
inline Match match_start(std::string_view bytes, std::string_view start) {
  return bytes.starts_with(start) ? Match::Yes : start.starts_with(bytes) ? Match::NeedsMore : Match::No;
}

Match match_http(Side side, std::string_view bytes);
Match match_http2(Side side, std::string_view bytes);
Match match_postgres(Side side, std::string_view bytes);
Match match_mysql(Side side, std::string_view bytes);
Match match_redis(Side side, std::string_view bytes);
Match match_amqp(Side side, std::string_view bytes);
Match match_tls(Side side, std::string_view bytes);

std::unique_ptr<Protocol> make_http();
std::unique_ptr<Protocol> make_http2();
/// The request that has upgraded the connection is answered on stream 1.
std::unique_ptr<Protocol> make_upgraded_http2(std::shared_ptr<Exchange> request);
std::unique_ptr<Protocol> make_postgres();
std::unique_ptr<Protocol> make_mysql();
std::unique_ptr<Protocol> make_redis();
std::unique_ptr<Protocol> make_amqp();
/// For all other traffic: a request is what the client sends until the server sends something.
std::unique_ptr<Protocol> make_turns();

}  // namespace pawl::sim::external
