#include "sim/programs/faults/fault_load.h"

#include <algorithm>

namespace pawl::sim::external {
namespace {

constexpr Duration kSlowIntervalMin = milliseconds(250);
constexpr Duration kSlowIntervalMax = seconds(1);
constexpr Duration kDenseBeforeFault = milliseconds(100);
constexpr Duration kDenseAfterChange = milliseconds(300);
/// A silence must be long enough for a leader to come and go without a write.
constexpr Duration kSilenceMin = milliseconds(700);
constexpr Duration kSilenceMax = seconds(5);

bool leaves_server_running(FaultKind kind) {
  using enum FaultKind;
  return kind == Partition || kind == IsolateLeader || kind == StopProcess || kind == HungDisk ||
         kind == OneWay;
}

}  // namespace

void FaultLoad::on_fault(const Occurrence& fault) {
  last_change_ = fault.began;
  if (fault.host == kNoHost || !leaves_server_running(fault.kind)) return;
  struck_ = fault.host;
  if (style_.has_burst && !burst_ && !choices_.chance("load.delays_burst", 400'000))
    burst_ = {static_cast<std::uint32_t>(fault.host.value - 1), fault.began};
}

void FaultLoad::on_healed(const Occurrence& fault) {
  last_change_ = fault.ended;
  if (fault.host == struck_) struck_ = kNoHost;
}

Duration FaultLoad::interval(Duration dense, SimTime now, bool are_faults_delayed) const {
  if (style_.load == RunStyle::Load::Dense) return dense;
  if (style_.load == RunStyle::Load::WithSilences) return std::clamp(style_.scale, kSilenceMin, kSilenceMax);
  const Duration slow = std::clamp(nanoseconds(style_.scale.ns / 6), kSlowIntervalMin, kSlowIntervalMax);
  const auto is_near = [&](const auto& fault) {
    return fault.second >= now && fault.second < now + slow + kDenseBeforeFault;
  };
  const bool is_dense = now < last_change_ + kDenseAfterChange ||
                        (!are_faults_delayed && std::ranges::any_of(planned_, is_near));
  return is_dense ? dense : std::max(dense, slow);
}

std::optional<std::uint32_t> FaultLoad::struck_host() const {
  return struck_ != kNoHost ? std::optional(static_cast<std::uint32_t>(struck_.value - 1)) : std::nullopt;
}

}  // namespace pawl::sim::external
