#include "real/host/admission.h"

#include <algorithm>
#include <variant>

#include "core/base/member_id.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/roots.h"
#include "core/recovery/suspension_check.h"

namespace pawl::real {
namespace {

bool needs_higher_level(const node::Ask& content, const node::Node& node) {
  const auto* request = std::get_if<machine::Request>(&content);
  const bool spans_partitions =
      request != nullptr && node.group_count() > 1 && !machine::common_root(*request);
  const FeatureLevel level =
      std::max(spans_partitions ? kStoreLevel : kBaseLevel,
               std::visit([](const auto& it) { return commit::required_level(it); }, content));
  return level > kBaseLevel && level > node.highest_level();
}

}  // namespace

void screen_requests(ClientRequests& requests, const node::Node& node, NodeId self,
                     FeatureLevel directory_level, Instant now) {
  const raft::Raft& raft = node.group(kFirstGroup).raft();
  // The core's refusal for a low level is final, which is wrong while the level is unknown or about to rise.
  const bool is_level_unknown = raft.members().level < kSupportedLevel &&
                                (!raft.members().is_member(self) || directory_level > node.highest_level());
  const bool is_joining = recovery::is_joining(node);
  const bool has_suspensions = is_joining || recovery::has_suspensions(node);
  if (!is_level_unknown && !has_suspensions) return;
  const auto check = [&](const node::Ask& content) -> std::optional<Error> {
    if (is_level_unknown && needs_higher_level(content, node))
      return Error{
          ErrorCode::NotLeader,
          "this node is still bootstrapping, joining or finalizing an upgrade; retry, and check that all "
          "members are running"};
    const auto* request = std::get_if<machine::Request>(&content);
    if (request == nullptr || !has_suspensions) return std::nullopt;
    auto refusal = recovery::check_suspensions(node, *request, is_joining);
    if (refusal && is_joining)
      return Error{ErrorCode::NotLeader, "this node is still joining the cluster; try another"};
    return refusal;
  };
  requests.refuse_if(check, now);
}

}  // namespace pawl::real
