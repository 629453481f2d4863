#pragma once
// Adds the limits of a port to the node's status and metrics, without taking part in the node's loop.

#include "real/host/host.h"

namespace pawl::real::http {

class UsageReporter : public TurnHook {
 public:
  void before_step() final {}
  void after_step(Instant /*now*/) final {}
  bool is_drained() const final { return true; }
};

}  // namespace pawl::real::http
