#pragma once
// Renews all locks of a client on one thread, which starts with the first lock: the real host of
// core/client/held_lock.h. Renewals run side by side, so one that waits for a silent node delays no other.
// Thread-safe. Its instants are readings of the lease clock.

#include <functional>
#include <memory>

#include "core/client/held_lock.h"
#include "real/clients/cpp/internal/background_tasks.h"
#include "real/clients/cpp/internal/endpoints.h"
#include "real/clients/cpp/internal/session.h"

namespace pawl::client {

class Renewer {
 public:
  struct Order {
    HeldLock held;
    /// The lock counts as lost so long before its lease ends.
    Duration margin;
    /// These two run on the renewer's thread, and must neither wait nor use the renewer. The first receives
    /// the time at which the lock counts as lost unless it is renewed again. The second is called last.
    std::function<void(Instant)> on_renewal;
    std::function<void()> on_loss;
  };
  struct Lease;

  Renewer(std::shared_ptr<Endpoints> endpoints, Routing routing, Duration attempt_timeout);

  std::shared_ptr<Lease> start(Order order);
  /// After this, the order's functions are not called. It may be repeated.
  void stop(Lease& lease);

 private:
  class Schedule;

  std::shared_ptr<Schedule> schedule_;
  BackgroundTasks thread_;
};

}  // namespace pawl::client
