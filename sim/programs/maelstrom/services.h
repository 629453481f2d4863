#pragma once
// Maelstrom's services: the key/value stores lin-kv, seq-kv and lww-kv, and the timestamp oracle lin-tso. How
// stale the weaker stores are is a choice; by default they are not stale at all.

#include <functional>
#include <string_view>

#include "sim/choice/stream.h"
#include "sim/programs/workloads/message.h"

namespace pawl::sim::external {

bool is_service(std::string_view name);

/// Answers a request, whose destination must be a service.
using Services = std::function<Message(const Message& request, Stream& choices)>;

Services make_services();

}  // namespace pawl::sim::external
