#include "sim/programs/maelstrom/router.h"

#include "sim/linux/base/text.h"
#include "sim/programs/maelstrom/services.h"

namespace pawl::sim::external {

void MessageRouter::on_request(RequestId request, Message& message) {
  requests_.try_emplace({message.source, message.msg_id.value_or(0)}, request);
  message.id = ++last_id_;
}

std::optional<MessageRouter::Route> MessageRouter::route(Message& message) {
  message.id = ++last_id_;
  if (message.destination.starts_with('c')) {
    ++performance_.answers;
    const auto request = requests_.extract({message.destination, message.in_reply_to.value_or(0)});
    return request ? Route{.request = request.mapped()} : Route{};
  }
  performance_.count_messages(excerpt(message.type, 60), 1);
  if (is_service(message.destination)) return Route{HostId{node_count_ + 1U}};
  for (std::uint32_t node = 0; node < node_count_; ++node)
    if (message.destination == node_name(node)) return Route{HostId{node + 1U}};
  return std::nullopt;
}

}  // namespace pawl::sim::external
