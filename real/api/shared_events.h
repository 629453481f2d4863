#pragma once
// The latest events of a port's watches as messages, so that each is converted and serialized once for all
// its watchers. Belongs to one thread.

#include <cstdint>
#include <map>
#include <span>
#include <tuple>
#include <vector>

#include "core/machine/store/operations.h"
#include "real/api/stream_reply.h"

namespace pawl::real::api {

class SharedEvents {
 public:
  using Convert = StreamReplyPtr (*)(const store::Event&);

  explicit SharedEvents(Convert convert) : convert_(convert) {}

  std::vector<StreamReplyPtr> messages_of(std::span<const store::Event> events);

 private:
  struct Known {
    store::Event event;
    StreamReplyPtr message;
  };

  Convert convert_;
  /// By revision, ordinal, and whether it has the previous value. Other spaces and groups reuse positions.
  std::map<std::tuple<std::uint64_t, std::uint32_t, bool>, Known> known_;
  std::size_t bytes_ = 0;
};

}  // namespace pawl::real::api
