// What a host does about feature levels. Part of Host (real/host/host.h).

#include <algorithm>
#include <utility>
#include <variant>

#include "core/machine/commit/footprint.h"
#include "core/machine/roots.h"
#include "real/base/clock.h"
#include "real/host/host.h"

namespace pawl::real {
namespace {

bool needs_higher_level(const node::Ask& content, const node::Node& node) {
  const auto* request = std::get_if<machine::Request>(&content);
  const bool spans_partitions =
      request != nullptr && node.group_count() > 1 && !machine::common_root(*request);
  const FeatureLevel level =
      spans_partitions ? kStoreLevel
                       : std::visit([](const auto& it) { return commit::required_level(it); }, content);
  return level > kBaseLevel && level > node.highest_level();
}

}  // namespace

void Host::expect_level() {
  // A node that waits to join has no log to wait for.
  if (mail_ == nullptr || !raft().members().is_member(options_.raft.self)) return;
  level_gate_.expect(mail_->lineage().directory_level, read_monotonic());
  meter_.set_caught_up(false);
}

/// The core's refusal for a low level is final, which is wrong while the level is unknown or about to rise.
void Host::refuse_until_level_is_known(Instant now) {
  const auto is_admitted = [&](const node::FromClient& it) { return !needs_higher_level(it.content, node_); };
  if (mail_ == nullptr || std::ranges::all_of(asks_, is_admitted)) return;
  const bool is_member = raft().members().is_member(options_.raft.self);
  if (is_member && mail_->lineage().directory_level <= node_.highest_level()) return;
  const Error error{ErrorCode::NotLeader,
                    "this node is still bootstrapping, joining or finalizing an upgrade; retry, and check "
                    "that all members are running"};
  for (node::FromClient& each : std::exchange(asks_, {})) {
    if (is_admitted(each))
      asks_.push_back(std::move(each));
    else
      respond({each.client, std::unexpected(error), kNobody}, now);
  }
}

void Host::continue_finalization() {
  if (mail_ == nullptr || retire_until_) return;
  if (auto target = mail_->continue_finalization())
    inputs_.emplace_back(node::ChangeMembers{*std::move(target)});
}

}  // namespace pawl::real
