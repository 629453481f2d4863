#pragma once
// The way of gRPC's calls to the node, which may not be there yet: the port is taken before the node is made.

#include <atomic>
#include <cstddef>
#include <functional>
#include <utility>

#include "real/api/gateway.h"
#include "real/edges/grpc/callers.h"

namespace pawl::real::api {

class Entrance {
 public:
  explicit Entrance(std::shared_ptr<Gateway> gateway) : gateway_(std::move(gateway)) {}

  Gateway& gateway() { return *gateway_; }

  Callers& callers() { return callers_; }

  /// A page takes a megabyte, and clients may be slow to take it.
  void allow_pages(std::size_t count) { pages_max_ = count; }
  /// Whether another page may be made for a call that stands alone; then end_page() follows when it was sent.
  bool begin_page() {
    if (pages_.fetch_add(1, std::memory_order_relaxed) < pages_max_) return true;
    end_page();
    return false;
  }
  void end_page() { pages_.fetch_sub(1, std::memory_order_relaxed); }

  /// The node; null before Gateway::open().
  Edge* edge() const { return gateway_->edge(); }

 private:
  std::shared_ptr<Gateway> gateway_;
  std::atomic<std::size_t> pages_ = 0;
  std::atomic<std::size_t> pages_max_ = 0;
  Callers callers_;
};

}  // namespace pawl::real::api
