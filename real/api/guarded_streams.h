#pragma once
// Streams that start once their caller is authorized, and end when it no longer is. Thread-safe.

#include <set>

#include "real/api/gateway.h"

namespace pawl::real::api {

class GuardedStreams {
 public:
  explicit GuardedStreams(Gateway& gateway) : gateway_(gateway) {}

  Cancel start(const CallContext& context, Gateway::Rule rule, std::shared_ptr<ReplySink> sink,
               Gateway::StartStream start);
  /// Call after the policy has changed or expired.
  void recheck();

 private:
  class Guarded;

  Gateway& gateway_;
  /// Belongs to the gateway's thread.
  std::set<std::shared_ptr<Guarded>> running_;
};

}  // namespace pawl::real::api
