#pragma once
// The etcd v3 API without its transport. It belongs to the thread of its loop.

#include <memory>

#include "real/disk/reclaim_space.h"
#include "real/edges/etcd/call.h"
#include "real/edges/etcd/methods.h"
#include "real/edges/etcd/settings.h"
#include "real/edges/port/budget.h"

namespace pawl::real::api {
class Gateway;
}

namespace pawl::real::etcd {

/// The lowest that kubeadm accepts. Kubernetes uses progress requests from 3.5.13 on.
inline constexpr const char* kServerVersion = "3.5.24";
inline constexpr const char* kClusterVersion = "3.5.0";

class Service {
 public:
  /// The gateway must be open.
  static std::unique_ptr<Service> create(Loop& loop, api::Gateway& gateway, Budget& budget,
                                         const Settings& settings, const ReclaimSpace& reclaim_space);
  virtual ~Service() = default;

  virtual void change(const Settings& settings) = 0;
  virtual void serve(const Method& method, std::unique_ptr<Call> call) = 0;
  virtual void check_health(std::function<void(const Status&)> done) = 0;
  /// Call about twice a second.
  virtual void tick() = 0;
  /// Ends the calls that could go on without limit, and refuses new calls.
  virtual void retire() = 0;
  /// No call or background task is running.
  virtual bool is_idle() const = 0;
};

}  // namespace pawl::real::etcd
