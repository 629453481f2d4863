#include "real/edges/http/status_page.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "real/base/clock.h"
#include "real/base/memory.h"
#include "real/edges/http/process_metrics.h"
#include "real/edges/http/ui/assets.h"

namespace pawl::real::http {
namespace {

using nlohmann::json;
using std::to_string;

std::string_view content_type_of(std::string_view file) {
  if (file.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (file.ends_with(".css")) return "text/css; charset=utf-8";
  if (file.ends_with(".svg")) return "image/svg+xml";
  return "text/html; charset=utf-8";
}

std::string_view membership_name(Standing standing) {
  switch (standing) {
    case Standing::Voter: return "voter";
    case Standing::Learner: return "learner";
    case Standing::Leaving: return "leaving";
    case Standing::Guest: return "joining";
  }
  std::unreachable();
}

json member_json(const MemberStatus& member) {
  return {{"id", to_string(member.id.value)},
          {"peer", member.peer_address},
          {"grpc", member.client_addresses.grpc},
          {"resp", member.client_addresses.resp},
          {"connected", member.is_connected},
          {"membership", membership_name(member.standing)},
          {"zone", member.zone}};
}

json zone_json(const node::ZoneReport& zone) { return {{"name", zone.name}, {"risk", zone.explanation}}; }

json group_json(const GroupStatus& group) {
  json voters = json::array();
  for (const NodeId voter : group.nodes) voters.push_back(to_string(voter.value));
  return {{"leader", to_string(group.leader.value)},
          {"term", to_string(group.term.value)},
          {"applied", group.is_elsewhere ? "" : to_string(group.applied.value)},
          {"voters", std::move(voters)},
          {"catching_up", group.is_catching_up},
          {"under_replicated", group.is_under_replicated}};
}

json limit_json(const Fill& limit) {
  return {{"name", limit.name}, {"used", to_string(limit.used)}, {"max", to_string(limit.max)}};
}

json array_of(const auto& items, auto convert) {
  json array = json::array();
  for (const auto& item : items) array.push_back(convert(item));
  return array;
}

json traffic_json(const Meter& meter, Instant now) {
  std::uint64_t errors = 0;
  for (int code = 0; code < kErrorCodeCount; ++code) errors += meter.refused(static_cast<ErrorCode>(code));
  json counts = json::array();
  json bounds = json::array();
  for (std::size_t bucket = 0; bucket < Histogram::kPlaces; ++bucket) {
    counts.push_back(to_string(meter.waits().count(bucket)));
    if (bucket + 1 < Histogram::kPlaces) bounds.push_back(to_string(Histogram::below(bucket).ns));
  }
  return {{"time_ns", to_string(now.ns)},
          {"requests", to_string(meter.done() + errors)},
          {"errors", to_string(errors)},
          {"latency_counts", std::move(counts)},
          {"latency_bounds_ns", std::move(bounds)}};
}

}  // namespace

std::optional<Page> status_page_file(std::string_view path) {
  constexpr std::string_view kDirectory = "/ui/";
  if (path == "/ui" || path == kDirectory) path = "/ui/index.html";
  if (!path.starts_with(kDirectory)) return std::nullopt;
  const std::string_view text = embedded_asset(path.substr(kDirectory.size()));
  if (text.empty()) return std::nullopt;
  return Page{.type = content_type_of(path), .body = std::string(text)};
}

bool expires_new_keys(const NodeStatus& status) {
  return status.keys_expired_to > (status.voters_clock != WallTime{} ? status.voters_clock : read_wall());
}

std::string status_document(const NodeStatus& status, const Meter& meter, Instant now, ServingPort port) {
  const Page ready = readiness(status, meter, now);
  const json document = {{"node", to_string(status.self.value)},
                         {"cluster", status.lineage.cluster},
                         {"boot_id", to_string(status.lineage.life)},
                         {"version", build_version()},
                         {"serves_data", port == ServingPort::Rest},
                         {"not_ready", ready.status == 200 ? "" : ready.body},
                         {"disk_full", status.node.disk_is_full},
                         {"disk_stalled", status.node.disk_hangs},
                         {"suspended", status.suspensions},
                         {"keys_expired", expires_new_keys(status)},
                         {"changing_members", status.is_changing},
                         {"sequences", to_string(status.node.sequences)},
                         {"keys", to_string(status.node.store.keys)},
                         {"resident_bytes", to_string(resident_bytes())},
                         {"members", array_of(status.members, member_json)},
                         {"joining", array_of(status.guests, member_json)},
                         {"zones", array_of(status.zones, zone_json)},
                         {"groups", array_of(status.groups, group_json)},
                         {"limits", array_of(status.fills, limit_json)},
                         {"traffic", traffic_json(meter, now)}};
  // Addresses come from peers and need not be valid UTF-8.
  return document.dump(-1, ' ', false, json::error_handler_t::replace);
}

}  // namespace pawl::real::http
