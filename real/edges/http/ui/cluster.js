// The cluster as the serving node sees it.

import { byId, colored, column, element, numberColumn, renderTable } from "./dom.js";
import { count, size } from "./format.js";

export const NO_LEADER = "0";
const LIMIT_WARNING = 0.8;
// These limits evict old entries when they are full, and refuse nothing.
const EVICTING_LIMITS = ["history_bytes", "log_bytes", "log_entries", "remembered_keys"];
const TONES = ["bad", "warn", "good"];
// Other limits are named like their flags, with "bytes" for "mb".
const LIMIT_FLAGS = {
  sequence_bytes: "--quota-mb",
  lock_bytes: "--quota-mb (locks)",
  disk_bytes: "--disk-quota-mb",
  volume_bytes: "--data (volume)",
  free_form_keys: "--remembered-free-keys",
  resp_bytes: "--clients-mb (Redis)",
  grpc_bytes: "--clients-mb (gRPC)",
  grpc_request_bytes: "--grpc-memory-mb",
  client_request_bytes: "--all-clients-mb (requests)",
  client_response_bytes: "--all-clients-mb (responses)",
  rest_request_bytes: "--clients-mb (REST requests)",
  rest_response_bytes: "--clients-mb (REST responses)",
  etcd_request_bytes: "--clients-mb (etcd requests)",
  etcd_response_bytes: "--clients-mb (etcd responses)",
};

const flagOf = ({ name }) => LIMIT_FLAGS[name] ?? `--${name.replace(/_bytes$/, "_mb").replaceAll("_", "-")}`;
const usage = (limit) => (limit.max === "0" ? 0 : Number(limit.used) / Number(limit.max));
const isNearlyFull = (limit) => usage(limit) > LIMIT_WARNING && !EVICTING_LIMITS.includes(limit.name);
const disconnectedNodes = (status) => status.members.filter((node) => !node.connected).map((node) => node.id);

function groupState(group, disconnected) {
  const missing = group.voters.filter((id) => disconnected.includes(id)).length;
  if (missing > 0 && 2 * missing >= group.voters.length) return { tone: "bad", state: "no quorum" };
  // A quiesced group may still name a leader that has died.
  if (group.leader === NO_LEADER || disconnected.includes(group.leader)) return { tone: "bad", state: "no leader" };
  if (group.catching_up) return { tone: "warn", state: "catching up" };
  if (missing > 0 || group.under_replicated) return { tone: "warn", state: "under-replicated" };
  return { tone: "good", state: "ok" };
}

function groupsOf(status) {
  const disconnected = disconnectedNodes(status);
  return status.groups
    .map((group, id) => ({ ...group, id, ...groupState(group, disconnected) }))
    .sort((a, b) => TONES.indexOf(a.tone) - TONES.indexOf(b.tone));
}

export function healthOf(status) {
  const groups = groupsOf(status);
  const [unavailable, degraded] = TONES.map((tone) => groups.filter((group) => group.tone === tone).length);
  const reasons = [
    ...disconnectedNodes(status).map((id) => `Node ${id} is disconnected.`),
    unavailable && `No reachable leader or quorum in ${unavailable} of ${groups.length} groups.`,
    degraded && `A replica is missing or behind in ${degraded} of ${groups.length} groups.`,
    status.not_ready && `Not ready: ${status.not_ready.trim()}.`,
    status.disk_full && "This node's disk is full.",
    status.disk_stalled && "This node's disk is stalled.",
    status.suspended.length > 0 &&
      `Suspended after a restore: ${status.suspended.join(", ")}. Run “pawl resume” for the remedies.`,
    status.keys_expired && "Writes with UUIDv7 idempotency keys fail: the cluster was restored on a clock that was ahead.",
    status.changing_members && "A membership change is in progress.",
    ...status.zones.filter((zone) => zone.risk).map((zone) => `Zone ${zone.name} cannot be lost: ${zone.risk}.`),
    ...status.limits.filter(isNearlyFull).map((limit) => `The limit ${flagOf(limit)} is ${percent(limit)} used.`),
  ].filter(Boolean).join(" ");
  if (unavailable) return { tone: "bad", verdict: "Unavailable", reasons };
  if (reasons) return { tone: "warn", verdict: "Degraded", reasons };
  return { tone: "good", verdict: "Healthy", reasons: "Every node is connected and every group has a leader." };
}

function percent(limit) {
  return `${Math.floor(100 * usage(limit))}%`;
}

function renderTotals(status) {
  const totals = {
    "Nodes connected": `${status.members.filter((node) => node.connected).length} of ${status.members.length}`,
    "Local sequences": count(status.sequences),
    "Local keys": count(status.keys),
    "Resident memory": size(status.resident_bytes),
  };
  const tile = ([name, value]) => element("div", {}, element("dt", {}, name), element("dd", {}, value));
  byId("totals").replaceChildren(...Object.entries(totals).map(tile));
}

function renderNodes(status) {
  const connection = (node) => {
    if (node.membership === "joining") return colored("muted", "waiting");
    if (node.id === status.node) return colored("good", "this node");
    return node.connected ? colored("good", "connected") : colored("bad", "disconnected");
  };
  renderTable("nodes", [
    column("Node", (node) => node.id),
    column("State", connection),
    column("Membership", (node) => node.membership),
    ...(status.zones.length > 0 ? [column("Zone", (node) => node.zone || "–")] : []),
    column("Groups led", (node) => status.groups.filter((group) => group.leader === node.id).length),
    column("Peer", (node) => node.peer),
    column("gRPC", (node) => node.grpc || "–"),
    column("Redis", (node) => node.resp || "–"),
  ], [...status.members, ...status.joining]);
}

function renderGroups(status) {
  renderTable("groups", [
    column("Group", (group) => group.id),
    column("State", (group) => colored(group.tone, group.state)),
    column("Leader", (group) => (group.leader === NO_LEADER ? "–" : group.leader)),
    column("Voters", (group) => group.voters.join(", ")),
    numberColumn("Term", (group) => group.term),
    numberColumn("Applied", (group) => group.applied || "–"),
  ], groupsOf(status));
}

function renderLimits(status) {
  const amount = (field) => (limit) => (limit.name.endsWith("_bytes") ? size : count)(limit[field]);
  const high = (limit) => (isNearlyFull(limit) ? LIMIT_WARNING : 1);
  const bar = (limit) => element("meter", { value: usage(limit), high: high(limit), "aria-label": flagOf(limit) });
  renderTable("limits", [
    column("Flag", flagOf),
    numberColumn("Used", amount("used")),
    numberColumn("Maximum", amount("max")),
    numberColumn("Usage", (limit) => colored(isNearlyFull(limit) ? "warn" : "", percent(limit), bar(limit))),
  ], [...status.limits].sort((a, b) => flagOf(a).localeCompare(flagOf(b))));
}

export function renderCluster(status) {
  renderTotals(status);
  renderNodes(status);
  renderGroups(status);
  renderLimits(status);
}
