#include "real/peers/rejections.h"

#include <algorithm>

namespace pawl::real {
namespace {

constexpr std::uint64_t kRejectionsReportedFrom = 3;
/// Sending a large snapshot again takes minutes.
constexpr Duration kRejectionIntervalMax = seconds(600);
constexpr Duration kRejectionsReportedAtLeast = seconds(20);

}  // namespace

void Rejections::add(NodeId peer, std::string_view reason, Instant now) {
  Series& series = series_[peer];
  if (series.count > 0 && now - series.last_at > kRejectionIntervalMax) series.count = 0;
  series = {series.count + 1, std::string(reason), now,
            series.count == 0 ? Duration{} : now - series.last_at};
}

std::vector<RejectedPeer> Rejections::repeated(Instant now) const {
  std::vector<RejectedPeer> peers;
  for (const auto& [peer, series] : series_)
    if (series.count >= kRejectionsReportedFrom &&
        now - series.last_at <= std::max(kRejectionsReportedAtLeast, series.interval * 2))
      peers.push_back({peer, series.count, series.reason});
  return peers;
}

}  // namespace pawl::real
