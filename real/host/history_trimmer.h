#pragma once
// Only log entries trim the history, so an idle group would keep deleted values forever. Its leader
// therefore logs a request without effect when the history is over its size limit or older than its retention
// time.

#include <cstdint>
#include <vector>

#include "real/host/host.h"

namespace pawl::real {

class HistoryTrimmer final : public TurnHook {
 public:
  /// Adds itself to the host. `retention` is that of the whole node.
  HistoryTrimmer(Host& host, const machine::Retention& retention);

  void before_step() override {}
  void after_step(Instant now) override;
  bool is_drained() const override { return true; }

 private:
  /// A group's history at the last check.
  struct History {
    std::uint64_t bytes = 0;
    /// When its size last changed, or a trim was last requested.
    Instant active_at;
    /// The last check requested a trim.
    bool was_trimmed = false;
  };

  Host& host_;
  machine::Retention retention_;
  std::vector<History> groups_;
  Instant check_at_;
};

}  // namespace pawl::real
