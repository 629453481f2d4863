#pragma once
// Readers of the two byte streams of a connection. Programs may send anything, so none of them trusts its
// input.

#include <cstdint>
#include <memory>
#include <string_view>

#include "sim/programs/requests/transcript.h"

namespace pawl::sim::external {

/// The client is the end that has connected.
enum class Side : std::uint8_t { Client, Server };

/// The bytes do not belong to the protocol, or it has changed to another, such as TLS.
struct OtherProtocol {};

class Protocol {
 public:
  virtual ~Protocol() = default;
  /// Reads a message, or a part of one, from the start of `bytes`. Returns how many it has used; 0 if it
  /// needs more. Throws OtherProtocol.
  virtual std::size_t read(Side side, std::string_view bytes, Transcript& transcript) = 0;
};

// Each returns null unless a connection of its protocol may begin with these bytes.
std::unique_ptr<Protocol> recognise_http(Side side, std::string_view bytes);
std::unique_ptr<Protocol> recognise_postgres(Side side, std::string_view bytes);
std::unique_ptr<Protocol> recognise_mysql(Side side, std::string_view bytes);
std::unique_ptr<Protocol> recognise_redis(Side side, std::string_view bytes);

/// For all other traffic: a request is what the client sends until the server sends something.
std::unique_ptr<Protocol> make_turns();

}  // namespace pawl::sim::external
