#pragma once
// What the drivers have asked and were told, for the properties to read.

#include <cstdint>
#include <optional>
#include <string>

#include "sim/trace/story.h"

namespace pawl::sim::external {

/// A call that has ended.
struct ToldCall {
  /// The name of the driver's host.
  std::string client;
  /// Such as "POST /orders", or the `f` of an operation.
  std::string request;
  std::string body{};
  CallEnd end = CallEnd::Unknown;
  /// Only of HTTP.
  std::optional<std::uint32_t> status{};
  std::string reply{};
  SimTime ended{};
  std::optional<std::uint32_t> grpc_status{};
  /// As Body::is_hidden.
  bool is_body_hidden = false;
  bool is_reply_hidden = false;
};

}  // namespace pawl::sim::external
