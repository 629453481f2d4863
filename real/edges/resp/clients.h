#pragma once
// What the connections of the Redis edge know of each other, for CLIENT and INFO. Belongs to the loop's
// thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "real/redis/reply.h"

namespace pawl::real::resp {

/// One connection.
struct ClientFacts {
  std::uint64_t id = 0;
  std::string address;
  std::string local_address;
  std::string name;
  std::string_view last_command;
  Duration age{};
  Duration idle{};
  /// Commands queued by MULTI; -1: it has begun none.
  std::int64_t queued = -1;
  /// Received and not yet taken: the command that asks has not been, either.
  std::size_t received_bytes = 0;
  std::size_t unsent_bytes = 0;
  std::size_t held_bytes = 0;
  Protocol protocol = Protocol::Resp2;
  std::string user = "default";
  int database = 0;
};

/// Of this edge since the node started.
struct ClientCounts {
  std::uint64_t connections = 0;
  std::uint64_t gave_way = 0;
};

/// Whether a connection may be called so.
bool is_client_name(std::string_view text);

class Clients {
 public:
  /// Those that may still ask something.
  virtual std::vector<ClientFacts> clients() const = 0;
  virtual std::optional<ClientFacts> client(std::uint64_t id) const = 0;
  virtual std::size_t client_count() const = 0;
  virtual const ClientCounts& counts() const = 0;
  /// Who asks nothing so long is closed.
  virtual Duration idle_max() const = 0;
  /// Ends the connection once its answers have gone out. False: there is none of that number.
  virtual bool end(std::uint64_t id) = 0;

 protected:
  ~Clients() = default;
};

}  // namespace pawl::real::resp
