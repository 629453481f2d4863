#include "real/edges/http/pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "core/recovery/suspension.h"
#include "real/edges/http/process_metrics.h"
#include "real/edges/http/status_page.h"
#include "real/tls/credentials.h"

namespace pawl::real::http {
namespace {

constexpr double kSecond = 1e9;

/// One figure without labels.
struct Figure {
  std::string_view name;
  std::string_view type;
  std::string_view help;
  std::uint64_t (*value)(const NodeStatus& status, const Meter& meter);
};

constexpr std::array kFigures = std::to_array<Figure>({
    {"pawl_is_leader", "gauge", "1 if this node is the leader of Raft group 0, otherwise 0.",
     [](const NodeStatus& it, const Meter&) -> std::uint64_t {
       return it.node.raft.role == raft::Role::Leader;
     }},
    {"pawl_groups", "gauge", "Number of Raft groups in the cluster.",
     [](const NodeStatus& it, const Meter&) -> std::uint64_t { return it.groups.size(); }},
    {"pawl_groups_led", "gauge", "Number of Raft groups that this node leads.",
     [](const NodeStatus& it, const Meter&) { return count_led(it); }},
    {"pawl_groups_leaderless", "gauge", "Number of Raft groups with no leader known to this node.",
     [](const NodeStatus& it, const Meter&) {
       return static_cast<std::uint64_t>(std::ranges::count(it.groups, kNobody, &GroupStatus::leader));
     }},
    {"pawl_groups_resting", "gauge", "Number of quiesced Raft groups (idle, sending no heartbeats).",
     [](const NodeStatus& it, const Meter&) {
       return static_cast<std::uint64_t>(std::ranges::count_if(it.groups, &GroupStatus::rests));
     }},
    {"pawl_groups_catching_up", "gauge", "Number of Raft groups in which this node's replica is catching up.",
     [](const NodeStatus& it, const Meter&) { return count_groups(it, &GroupStatus::is_catching_up); }},
    {"pawl_groups_under_replicated", "gauge",
     "Number of Raft groups led by this node with a disconnected, lagging or non-voting replica.",
     [](const NodeStatus& it, const Meter&) { return count_groups(it, &GroupStatus::is_under_replicated); }},
    {"pawl_group_leader_changes_total", "counter",
     "Number of leader changes seen by this node in all groups.",
     [](const NodeStatus&, const Meter& it) { return it.group_leaders(); }},
    {"pawl_planned_elections_total", "counter",
     "Elections that this node began because a leader handed a group over to it.",
     [](const NodeStatus&, const Meter& it) { return it.planned_elections(); }},
    {"pawl_ready", "gauge", "1 if this node passes its readiness check, otherwise 0.",
     [](const NodeStatus& it, const Meter&) -> std::uint64_t { return it.is_ready; }},
    {"pawl_insecure", "gauge", "1 if this node runs with --insecure, otherwise 0.",
     [](const NodeStatus& it, const Meter&) -> std::uint64_t { return it.is_insecure; }},
    {"pawl_disk_full", "gauge", "1 if this node's disk is full, otherwise 0.",
     [](const NodeStatus& it, const Meter&) -> std::uint64_t { return it.node.disk_is_full; }},
    {"pawl_disk_stalled", "gauge", "1 if writes to this node's disk hang, otherwise 0.",
     [](const NodeStatus& it, const Meter&) -> std::uint64_t { return it.node.disk_hangs; }},
    {"pawl_last_backup_timestamp_seconds", "gauge",
     "When the last backup that this node knows of was stored; 0 if none.",
     [](const NodeStatus& it, const Meter&) { return static_cast<std::uint64_t>(it.last_backup_time); }},
    {"pawl_archive_lag_seconds", "gauge",
     "Age of the newest moment that the archive has safely stored; 0 if no archiver has reported for a day.",
     [](const NodeStatus& it, const Meter&) { return static_cast<std::uint64_t>(it.archive_lag_seconds); }},
    {"pawl_feature_level", "gauge", "Lowest committed feature level of any Raft group.",
     [](const NodeStatus& it, const Meter&) -> std::uint64_t { return it.level; }},
    {"pawl_feature_level_supported", "gauge", "Highest feature level that this binary supports.",
     [](const NodeStatus&, const Meter&) -> std::uint64_t { return kSupportedLevel; }},
    {"pawl_term", "gauge", "Current Raft term of group 0 on this node.",
     [](const NodeStatus& it, const Meter&) { return it.node.raft.term.value; }},
    {"pawl_leader_changes_total", "counter",
     "Number of times this node became a leader or started following one in group 0.",
     [](const NodeStatus&, const Meter& it) { return it.leaders(); }},
    {"pawl_log_last_index", "gauge", "Index of the last entry in this node's log of group 0.",
     [](const NodeStatus& it, const Meter&) { return it.node.raft.last.value; }},
    {"pawl_log_durable_index", "gauge", "Index of the last log entry of group 0 synced to this node's disk.",
     [](const NodeStatus& it, const Meter&) { return it.node.raft.durable.value; }},
    {"pawl_log_commit_index", "gauge", "Index of the last log entry of group 0 known to be committed.",
     [](const NodeStatus& it, const Meter&) { return it.node.raft.commit.value; }},
    {"pawl_log_applied_index", "gauge", "Index of the last log entry of group 0 applied on this node.",
     [](const NodeStatus& it, const Meter&) { return it.node.applied.value; }},
    {"pawl_log_first_index", "gauge", "Index of the oldest log entry of group 0 that this node retains.",
     [](const NodeStatus& it, const Meter&) { return it.node.raft.base.index.value + 1; }},
    {"pawl_requests_applied_total", "counter",
     "Number of write requests applied on this node, whichever node received them.",
     [](const NodeStatus&, const Meter& it) { return it.applied(); }},
    {"pawl_requests_waiting", "gauge", "Number of pending requests on this node.",
     [](const NodeStatus& it, const Meter&) { return it.node.waiting_requests; }},
    {"pawl_requests_waiting_bytes", "gauge", "Total size of the pending requests on this node, in bytes.",
     [](const NodeStatus& it, const Meter&) { return it.node.waiting_bytes; }},
    {"pawl_sequences", "gauge", "Number of sequences.",
     [](const NodeStatus& it, const Meter&) { return it.node.sequences; }},
    {"pawl_keys", "gauge", "Number of keys in the groups that this node holds.",
     [](const NodeStatus& it, const Meter&) { return it.node.store.keys; }},
    {"pawl_ephemeral_keys", "gauge", "Number of ephemeral keys in the groups that this node leads.",
     [](const NodeStatus& it, const Meter&) { return it.node.ephemeral_keys; }},
    {"pawl_keys_expiring", "gauge", "Number of keys, sequences and stream batches with a time to live.",
     [](const NodeStatus& it, const Meter&) { return it.node.store.expiring_keys; }},
    {"pawl_key_bytes", "gauge", "Size of keys, values and manually compacted history, cached or not.",
     [](const NodeStatus& it, const Meter&) { return it.node.store.bytes; }},
    {"pawl_history_bytes", "gauge", "Size of the automatically compacted history of keys.",
     [](const NodeStatus& it, const Meter&) { return it.node.store.history_bytes; }},
    {"pawl_cache_bytes", "gauge", "Size of the values in the cache, including recently deleted ones.",
     [](const NodeStatus& it, const Meter&) { return it.cache_bytes; }},
    {"pawl_cache_misses_total", "counter", "Values that were loaded from storage.",
     [](const NodeStatus&, const Meter& it) { return it.loaded_values(); }},
    {"pawl_stream_bytes", "gauge",
     "Size of the streams in the groups that this node holds; part of pawl_key_bytes.",
     [](const NodeStatus& it, const Meter&) { return it.node.store.stream_bytes; }},
    {"pawl_transaction_holds", "gauge", "Prepared parts of cross-group transactions.",
     [](const NodeStatus& it, const Meter&) { return it.node.store.holds; }},
    {"pawl_oldest_hold_seconds", "gauge", "Age of the oldest prepared part of a cross-group transaction.",
     [](const NodeStatus& it, const Meter&) {
       return static_cast<std::uint64_t>(it.node.oldest_hold.ns / seconds(1).ns);
     }},
    {"pawl_timestamps_ahead_seconds", "gauge",
     "How far the cluster's timestamps are ahead of the voters' clocks.",
     [](const NodeStatus& it, const Meter&) {
       return static_cast<std::uint64_t>(it.timestamps_ahead.ns / seconds(1).ns);
     }},
    {"pawl_requests_blocked", "gauge", "Requests that wait for a hold.",
     [](const NodeStatus& it, const Meter&) { return it.node.store.queued; }},
    {"pawl_cross_group_commits_total", "counter",
     "Cross-group transactions that this node coordinated and committed.",
     [](const NodeStatus&, const Meter& it) { return it.commits().committed; }},
    {"pawl_cross_group_failures_total", "counter",
     "Cross-group transactions of this node that were refused, aborted or have an unknown outcome.",
     [](const NodeStatus&, const Meter& it) { return it.commits().failed; }},
    {"pawl_cross_group_recoveries_total", "counter",
     "Attempts to settle a transaction that its coordinator left open.",
     [](const NodeStatus&, const Meter& it) { return it.commits().recoveries; }},
    {"pawl_range_transfers_total", "counter", "Pages of ranges that this node moved between groups.",
     [](const NodeStatus&, const Meter& it) { return it.commits().transfers; }},
    {"pawl_range_transfer_failures_total", "counter", "Attempts to move a page of a range that failed.",
     [](const NodeStatus&, const Meter& it) { return it.commits().failed_transfers; }},
    {"pawl_remembered_requests", "gauge", "Number of idempotency records with timestamped (UUIDv7) keys.",
     [](const NodeStatus& it, const Meter&) { return it.node.timed_keys; }},
    {"pawl_remembered_requests_max", "gauge",
     "Capacity for idempotency records with timestamped keys; at capacity, new records evict old ones.",
     [](const NodeStatus& it, const Meter&) { return it.node.timed_keys_max; }},
    {"pawl_remembered_seconds", "gauge",
     "Age of the oldest idempotency record with a timestamped key, in seconds.",
     [](const NodeStatus& it, const Meter&) {
       return static_cast<std::uint64_t>(it.node.oldest_key.ns) / static_cast<std::uint64_t>(kSecond);
     }},
    {"pawl_remembered_free_form_requests", "gauge",
     "Number of idempotency records with free-form keys, which are never evicted early.",
     [](const NodeStatus& it, const Meter&) { return it.node.free_form_keys; }},
    {"pawl_remembered_free_form_seconds", "gauge",
     "Age of the oldest idempotency record with a free-form key, in seconds.",
     [](const NodeStatus& it, const Meter&) {
       return static_cast<std::uint64_t>(it.node.oldest_free_form_key.ns) /
              static_cast<std::uint64_t>(kSecond);
     }},
    {"pawl_peers_refused_total", "counter",
     "Number of peer connections closed because of an invalid handshake or message.",
     [](const NodeStatus& it, const Meter&) { return it.peers_refused; }},
    {"pawl_peers_rejected_repeatedly", "gauge",
     "Number of peers whose messages this node keeps rejecting as invalid.",
     [](const NodeStatus& it, const Meter&) -> std::uint64_t { return it.rejected_peers.size(); }},
});

void add_head(std::string& text, std::string_view name, std::string_view type, std::string_view help) {
  text += fmt::format("# HELP {} {}\n# TYPE {} {}\n", name, help, name, type);
}

void add_answers(std::string& text, const NodeStatus& status, const Meter& meter) {
  constexpr std::string_view kName = "pawl_answers_total";
  add_head(text, kName, "counter",
           "Number of responses to this node's clients, by outcome (done or an error code).");
  text += fmt::format("{}{{outcome=\"done\"}} {}\n", kName, meter.done());
  for (int i = 0; i < kErrorCodeCount; ++i) {
    const auto code = static_cast<ErrorCode>(i);
    // Access control refuses a request before the meter sees it.
    const std::uint64_t denied = code == ErrorCode::Unauthenticated    ? status.refused_logins
                                 : code == ErrorCode::PermissionDenied ? status.denied_requests
                                                                       : 0;
    text += fmt::format("{}{{outcome=\"{}\"}} {}\n", kName, name(code), meter.refused(code) + denied);
  }
}

void add_asks(std::string& text, const Meter& meter) {
  constexpr std::string_view kName = "pawl_requests_total";
  add_head(
      text, kName, "counter",
      "Number of requests from this node's clients, by kind; merged INCRs or GETs of one name count once.");
  for (std::size_t kind = 0; kind < Meter::kKinds.size(); ++kind)
    text += fmt::format("{}{{kind=\"{}\"}} {}\n", kName, Meter::kKinds[kind], meter.asked(kind));
}

void add_fills(std::string& text, const NodeStatus& status, std::string_view name, std::string_view help,
               std::uint64_t Fill::* figure) {
  add_head(text, name, "gauge", help);
  for (const Fill& fill : status.fills)
    text += fmt::format("{}{{limit=\"{}\"}} {}\n", name, fill.name, fill.*figure);
}

void add_lags(std::string& text, const NodeStatus& status) {
  constexpr std::string_view kName = "pawl_member_lag_entries";
  add_head(text, kName, "gauge",
           "Replication lag of a member in group 0, in log entries; reported only by the leader.");
  if (status.node.raft.role != raft::Role::Leader) return;
  for (const MemberStatus& member : status.members)
    text += fmt::format("{}{{member=\"{}\"}} {}\n", kName, member.id.value,
                        status.node.raft.last.value - member.match.value);
}

void add_replication_lags(std::string& text, const NodeStatus& status) {
  constexpr std::string_view kName = "pawl_replication_lag_entries";
  add_head(text, kName, "gauge",
           "Committed entries that a member has not acknowledged, in all groups that this node leads.");
  for (const MemberStatus& member : status.members)
    text += fmt::format("{}{{member=\"{}\"}} {}\n", kName, member.id.value, member.lag);
}

void add_clock_offsets(std::string& text, const NodeStatus& status) {
  constexpr std::string_view kName = "pawl_clock_offset_seconds";
  add_head(text, kName, "gauge", "How far a member's clock is ahead of the voters' median.");
  for (const MemberStatus& member : status.members)
    if (member.clock_offset)
      text += fmt::format("{}{{member=\"{}\"}} {:.3f}\n", kName, member.id.value,
                          static_cast<double>(member.clock_offset->ns) / kSecond);
}

void add_groups(std::string& text, const NodeStatus& status) {
  const auto add = [&](std::string_view name, std::string_view help, auto field, bool needs_replica) {
    add_head(text, name, "gauge", help);
    if (status.groups.size() > kItemizedGroupsMax) return;
    for (std::size_t id = 0; id < status.groups.size(); ++id)
      if (!needs_replica || !status.groups[id].is_elsewhere)
        text += fmt::format("{}{{group=\"{}\"}} {}\n", name, id, (status.groups[id].*field).value);
  };
  add("pawl_group_leader", "Node ID of the group's leader, or 0 if none is known.", &GroupStatus::leader,
      false);
  add("pawl_group_term", "Current Raft term of the group.", &GroupStatus::term, false);
  add("pawl_group_applied_index", "Index of the group's last entry applied on this node.",
      &GroupStatus::applied, true);
}

void add_suspensions(std::string& text, const NodeStatus& status) {
  constexpr std::string_view kName = "pawl_suspended";
  add_head(text, kName, "gauge", "1 while this is suspended after a restore, otherwise 0.");
  const auto add = [&](std::string_view kind) {
    text += fmt::format("{}{{what=\"{}\"}} {}\n", kName, kind, std::ranges::count(status.suspensions, kind));
  };
  add(recovery::kKnownSequences);
  for (const char* kind : recovery::kSuspensions) add(kind);
}

void add_zones(std::string& text, const NodeStatus& status) {
  constexpr std::string_view kName = "pawl_zone_groups_at_risk";
  add_head(
      text, kName, "gauge",
      "Number of Raft groups that would have no majority without the zone. The cause is members, replicas "
      "or moving, and empty while there are none.");
  for (const node::ZoneReport& zone : status.zones)
    text += fmt::format("{}{{zone=\"{}\",cause=\"{}\"}} {}\n", kName, zone.name, name_of(zone.risk),
                        zone.groups_at_risk);
}

void add_cluster_name(std::string& text, const NodeStatus& status) {
  constexpr std::string_view kName = "pawl_cluster_info";
  add_head(text, kName, "gauge",
           "Always 1; the label is the cluster's unique name, which a new bootstrap, restore or recovery "
           "changes.");
  if (!status.lineage.cluster.empty())
    text += fmt::format("{}{{cluster_name=\"{}\"}} 1\n", kName, status.lineage.cluster);
}

/// A full or stalled disk and a missing leader have their own metrics.
void add_write_refusals(std::string& text, const NodeStatus& status) {
  constexpr std::string_view kName = "pawl_writes_refused";
  add_head(text, kName, "gauge",
           "1 while this node refuses the writes of all clients for this cause, otherwise 0.");
  const auto add = [&](std::string_view cause, bool is_in_force) {
    text += fmt::format("{}{{cause=\"{}\"}} {}\n", kName, cause, is_in_force ? 1 : 0);
  };
  // A node that waits to join, or to be readmitted, is not expected to serve yet.
  const auto self = std::ranges::find(status.members, status.self, &MemberStatus::id);
  const bool is_voter = self != status.members.end() && self->standing == Standing::Voter;
  add("not-serving", is_voter && !status.lineage.waiting.empty());
  add("keys-expired", expires_new_keys(status));
}

void add_members(std::string& text, const NodeStatus& status) {
  constexpr std::string_view kName = "pawl_member_connected";
  add_head(text, kName, "gauge", "1 if this node is connected to the member, otherwise 0.");
  for (const MemberStatus& member : status.members)
    text += fmt::format("{}{{member=\"{}\"}} {}\n", kName, member.id.value, member.is_connected ? 1 : 0);
}

std::string metrics_text(const NodeStatus& status, const Meter& meter) {
  std::string text;
  for (const Figure& figure : kFigures) {
    add_head(text, figure.name, figure.type, figure.help);
    text += fmt::format("{} {}\n", figure.name, figure.value(status, meter));
  }
  add_asks(text, meter);
  add_answers(text, status, meter);
  add_members(text, status);
  add_cluster_name(text, status);
  add_suspensions(text, status);
  add_zones(text, status);
  add_write_refusals(text, status);
  add_lags(text, status);
  add_replication_lags(text, status);
  add_clock_offsets(text, status);
  add_groups(text, status);
  add_fills(text, status, "pawl_limit_used", "Current usage of each resource limit.", &Fill::used);
  add_fills(text, status, "pawl_limit_max", "Maximum of each resource limit.", &Fill::max);
  add_histogram(text, "pawl_request_seconds",
                "Request latency in seconds; for a write, it includes append, commit and apply.",
                meter.waits());
  add_histogram(text, "pawl_step_seconds",
                "Duration of a node step (processing one batch of inputs), in seconds.", meter.steps());
  add_histogram(text, "pawl_append_step_seconds",
                "Duration of the node steps that appended log entries, in seconds.", meter.appends());
  add_histogram(
      text, "pawl_apply_step_seconds",
      "Duration of the node steps that applied log entries, in seconds; a step can both append and apply.",
      meter.applies());
  add_histogram(text, "pawl_log_write_seconds", "Time for a log write to become durable, in seconds.",
                meter.writes());
  return text + process_metrics();
}

}  // namespace

void add_histogram(std::string& text, std::string_view name, std::string_view help,
                   const Histogram& histogram) {
  add_head(text, name, "histogram", help);
  std::uint64_t sum = 0;
  for (std::size_t place = 0; place < Histogram::kPlaces; ++place) {
    sum += histogram.count(place);
    const bool is_last = place + 1 == Histogram::kPlaces;
    const auto below = static_cast<double>(Histogram::below(place).ns) / kSecond;
    text +=
        fmt::format("{}_bucket{{le=\"{}\"}} {}\n", name, is_last ? "+Inf" : fmt::format("{}", below), sum);
  }
  text += fmt::format("{}_sum {}\n{}_count {}\n", name, static_cast<double>(histogram.sum().ns) / kSecond,
                      name, sum);
}

Page readiness(const NodeStatus& status, const Meter& meter, Instant now) {
  if (status.node.is_retiring) return {.status = 503, .body = "this node is shutting down\n"};
  if (meter.is_ready(now)) return {.body = "ready\n"};
  if (!status.lineage.waiting.empty()) return {.status = 503, .body = status.lineage.waiting + "\n"};
  if (meter.can_serve(now)) {
    return {.status = 503,
            .body = fmt::format(
                "catching up: this node is not yet an up-to-date voter (behind in {} of {} groups)\n",
                count_groups(status, &GroupStatus::is_catching_up), status.groups.size())};
  }
  const auto is_there = [](const MemberStatus& member) { return member.is_connected; };
  const std::string of_groups =
      status.groups.size() > 1 ? fmt::format(" in {} of {} groups",
                                             std::ranges::count(status.groups, kNobody, &GroupStatus::leader),
                                             status.groups.size())
                               : "";
  return {
      .status = 503,
      .body = fmt::format("no leader{}: this node reaches {} of {} members, including itself\n", of_groups,
                          std::ranges::count_if(status.members, is_there), status.members.size())};
}

Page page_at(std::string_view target, const NodeStatus& status, const Meter& meter, Instant now,
             const tls::Credentials* tls) {
  const std::string_view path = target.substr(0, target.find('?'));
  if (path == "/livez") return {.body = "alive\n"};
  if (path == "/readyz") return readiness(status, meter, now);
  if (path == "/metrics") {
    return {.type = "text/plain; version=0.0.4; charset=utf-8",
            .body = metrics_text(status, meter) + (tls != nullptr ? tls->metrics() : "")};
  }
  if (path == kStatusDocumentPath)
    return {.type = "application/json", .body = status_document(status, meter, now, ServingPort::Http)};
  if (auto file = status_page_file(path)) return *std::move(file);
  return {.status = 404, .body = "not found; use /livez, /readyz or /metrics\n"};
}

}  // namespace pawl::real::http
