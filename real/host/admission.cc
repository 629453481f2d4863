#include "real/host/admission.h"

#include <variant>

#include "core/recovery/suspension_check.h"

namespace pawl::real {

void screen_requests(ClientRequests& requests, const node::Node& node, Instant now) {
  const bool is_joining = recovery::is_joining(node);
  if (!is_joining && !recovery::has_suspensions(node)) return;
  const auto check = [&](const node::Ask& content) -> std::optional<Error> {
    const auto* request = std::get_if<machine::Request>(&content);
    if (request == nullptr) return std::nullopt;
    auto refusal = recovery::check_suspensions(node, *request, is_joining);
    if (refusal && is_joining)
      return Error{ErrorCode::NotLeader, "this node is still joining the cluster; try another"};
    return refusal;
  };
  requests.refuse_if(check, now);
}

}  // namespace pawl::real
