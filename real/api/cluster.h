#pragma once
// Converts between the messages of pawl.v1.Cluster and the node's types.

#include <expected>

#include "real/api/call.h"

namespace pawl::real::api {

v1::StatusReply status_reply(const v1::StatusRequest& request, const NodeStatus& status);

/// `request` belongs to any method of the service except Status.
std::expected<Order, Error> read_order(const Message& request);
/// For the log.
std::string describe_order(const Order& order);

}  // namespace pawl::real::api
