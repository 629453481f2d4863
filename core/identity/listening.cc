#include "core/identity/listening.h"

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/identity/membership.h"

namespace pawl::identity {
namespace {

/// For the caller's handshake, and for its scheduling.
constexpr Duration kListeningMargin = milliseconds(500);
constexpr Duration kSilenceAfterCall = seconds(10);

}  // namespace

void Listening::begin(const Address& own) {
  const Duration interval = kReconnectPauseMax + (is_loopback(own) ? Duration{} : kConnectTimeMax);
  period_ = {.number = 1, .length = interval + kListeningMargin};
}

void Listening::note_call(const wire::Greeting& greeting, const std::optional<Address>& place) {
  PAWL_CHECK(period_.has_value());
  period_ = {.number = period_->number + 1, .length = kSilenceAfterCall};
  if (former_peers_.size() < kNodesMax)
    former_peers_[greeting.birth.from.node] = {cluster_name(greeting.birth.record),
                                               place ? text_of(*place) : ""};
}

void Listening::end() {
  period_.reset();
  former_peers_.clear();
}

}  // namespace pawl::identity
