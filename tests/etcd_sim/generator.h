#pragma once
// Draws etcd requests on a few keys. Every value is unique.

#include <vector>

#include "sim/choice/stream.h"
#include "tests/etcd_sim/history.h"

namespace pawl::etcd_sim {

/// Only this key is written with ignore_value, so no other repeats a value.
inline constexpr const char* kRewrittenKey = "e";

class Generator {
 public:
  Generator(sim::Stream& choices, const History& history) : choices_(choices), history_(history) {}

  bool chance(const char* label, std::uint64_t percent) { return choices_.chance(label, percent * 10'000); }
  std::int64_t below(const char* label, std::int64_t count) {
    return static_cast<std::int64_t>(choices_.choose(label, static_cast<std::uint64_t>(count)));
  }

  std::int64_t new_lease() { return ++last_lease_; }
  /// One of the last few; it may have ended. 0 if there is none.
  std::int64_t lease() { return std::max<std::int64_t>(last_lease_ - below("etcd.lease", 3), 0); }
  /// A recent one, or the next.
  std::int64_t revision() {
    return std::max<std::int64_t>(history_.revision() + 1 - below("etcd.age", 8), 1);
  }

  pb::RequestOp operation(int depth);
  pb::TxnRequest transaction(int depth = 0);
  pb::WatchCreateRequest watch();

 private:
  std::string key() { return {static_cast<char>('a' + below("etcd.key", 5))}; }
  void select_keys(auto& request, std::uint64_t range_percent);
  pb::Compare compare();
  pb::RangeRequest range();
  pb::PutRequest put();

  sim::Stream& choices_;
  const History& history_;
  std::int64_t last_lease_ = 0;
  std::uint64_t last_value_ = 0;
};

}  // namespace pawl::etcd_sim
