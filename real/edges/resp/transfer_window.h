#pragma once
// Flow control for values. A short command can have a response of megabytes, so the bytes that pending
// commands are expected to move are limited, for each connection and for the node. This bounds client buffers
// and keeps forwarded requests and responses within the queue of a peer connection.

#include <algorithm>
#include <cstddef>
#include <memory>
#include <vector>

#include "real/edges/resp/node_side.h"
#include "real/redis/parser.h"

namespace pawl::real::resp {

class Responder;

class TransferWindow {
 public:
  static constexpr std::size_t kEachMax = 4U << 20U;
  static constexpr std::size_t kAllMax = 12U << 20U;

  /// Whether the connection may submit a command that moves `bytes`. If not, it is touched when it may retry.
  bool admits(Responder& responder, std::size_t bytes);
  void reserve(std::size_t bytes) { reserved_ += bytes; }
  void release(std::size_t bytes);

 private:
  std::size_t reserved_ = 0;
  std::vector<std::shared_ptr<Responder>> waiting_;
};

/// Predicts response sizes from the local replica or, without one, from recent responses.
class SizeEstimator {
 public:
  explicit SizeEstimator(const NodeSide& node) : node_(node) {}

  /// `growth` allows for writes that the replica has not applied yet.
  std::size_t of_value(std::string_view space, std::string_view key, std::size_t growth) const {
    return std::min(node_.value_size(space, key).value_or(recent_) + growth, kArgumentBytesMax);
  }
  std::size_t of_response(const node::Ask& ask, std::size_t growth) const;
  void observe(const machine::Answer& answer);

 private:
  const NodeSide& node_;
  std::size_t recent_ = kArgumentBytesMax;
};

}  // namespace pawl::real::resp
