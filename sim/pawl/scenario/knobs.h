#pragma once
// Draws the settings of a cluster.

#include <cstdint>

#include "sim/pawl/scenario.pb.h"
#include "sim/scenario/draw.h"

namespace pawl::sim {

/// Draws a value from each range of the cluster's settings.
class Knobs {
 public:
  Knobs(const proto::Cluster& cluster, Stream& choices) : cluster_(cluster), choices_(choices) {}

  void draw_time(const char* label, bool is_given, const proto::Range& range, Duration& time) {
    if (is_given) time = milliseconds(choices_.extreme(label, range_of(range), Quiet::Most));
  }
  /// Limits are small in a share of the runs.
  template <class Number>
  void draw_limit(const char* label, bool is_given, const proto::Range& range, Number& limit) {
    if (is_given) limit = static_cast<Number>(draw_limit(label, range));
  }
  void draw_limit(const char* label, bool is_given, const proto::Range& range, Duration& limit) {
    if (is_given) limit = milliseconds(draw_limit(label, range));
  }
  /// Of a lower limit the least is the widest.
  void draw_floor(const char* label, bool is_given, const proto::Range& range, Duration& floor) {
    if (is_given)
      floor = milliseconds(is_drawn() ? choices_.extreme(label, range_of(range), Quiet::Least) : range.min());
  }

 private:
  bool is_drawn() {
    const std::uint32_t percent = cluster_.limits_percent();
    return percent >= 100 || has("has_limit", percent, choices_);
  }
  std::int64_t draw_limit(const char* label, const proto::Range& range) {
    return is_drawn() ? choices_.extreme(label, range_of(range), Quiet::Most) : range.max();
  }

  const proto::Cluster& cluster_;
  Stream& choices_;
};

}  // namespace pawl::sim
