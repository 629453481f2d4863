#pragma once
// What a client has declared about its connection, and what CLIENT LIST shows of it.

#include <cstdint>
#include <string>
#include <string_view>

#include "real/redis/tracking.h"

namespace pawl::real::resp {

struct ClientState {
  std::uint64_t id = 0;
  std::string name{};
  Tracking tracking{};
  /// A name from the command table, such as "get" or "client|list".
  std::string_view last_command{};
};

}  // namespace pawl::real::resp
