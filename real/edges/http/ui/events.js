// Derives events from the differences between successive status documents.

import { NO_LEADER } from "./cluster.js";
import { byId, colored, column, renderTable } from "./dom.js";

const EVENTS_MAX = 200;
const NAMED_GROUPS_MAX = 8;

let events = [];
let previous = null;

function groupList(ids) {
  if (ids.length > NAMED_GROUPS_MAX) return `${ids.length} groups`;
  return `${ids.length > 1 ? "groups" : "group"} ${ids.join(", ")}`;
}

function* ownChanges(before, after) {
  if (before.boot_id !== after.boot_id) yield ["warn", `Node ${after.node} restarted with version ${after.version}.`];
  for (const state of ["full", "stalled"]) {
    const isFaulty = after[`disk_${state}`];
    if (isFaulty !== before[`disk_${state}`])
      yield [isFaulty ? "bad" : "good", `The disk of node ${after.node} is ${isFaulty ? "" : "no longer "}${state}.`];
  }
}

function* memberChanges(before, after) {
  for (const { id, connected, membership } of after.members) {
    const old = before.members.find((node) => node.id === id);
    if (old?.membership !== membership) yield ["", `The membership of node ${id} is now ${membership}.`];
    if (old && old.connected !== connected)
      yield connected ? ["good", `Node ${id} connected.`] : ["bad", `Node ${id} disconnected.`];
  }
  for (const { id } of before.members)
    if (!after.members.some((node) => node.id === id)) yield ["", `Node ${id} was removed.`];
}

function* elections(before, after) {
  const byLeader = {};
  for (const [id, { leader, term }] of after.groups.entries()) {
    const old = before.groups[id] ?? { leader: NO_LEADER };
    if (leader !== old.leader || (leader !== NO_LEADER && term !== old.term)) (byLeader[leader] ??= []).push(id);
  }
  for (const [leader, ids] of Object.entries(byLeader)) {
    if (leader === NO_LEADER) yield ["bad", `No leader in ${groupList(ids)}.`];
    else yield ["", `Node ${leader} now leads ${groupList(ids)}.`];
  }
}

export function recordEvents(status) {
  // Behind a load balancer, successive documents can come from different nodes.
  if (previous?.node === status.node) {
    const time = new Date().toLocaleString(undefined, { dateStyle: "short", timeStyle: "medium" });
    for (const changes of [ownChanges, memberChanges, elections])
      for (const [tone, text] of changes(previous, status)) events.unshift({ time, tone, text });
    events = events.slice(0, EVENTS_MAX);
  }
  previous = status;
}

export function renderEvents() {
  if (events.length === 0) return;
  byId("no-events").hidden = true;
  renderTable("events", [
    column("Seen", (event) => event.time),
    column("Event", (event) => colored(event.tone, event.text)),
  ], events);
}
