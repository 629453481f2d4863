// Polls the node, shows its health, and switches between views.

import { get } from "./api.js";
import { isListing, openListing, setUpBrowsing } from "./browse.js";
import { healthOf, renderCluster } from "./cluster.js";
import { byId, setText } from "./dom.js";
import { recordEvents, renderEvents } from "./events.js";
import { recordTraffic, renderPlots } from "./plots.js";

const POLL_MS = 1000;
const TIMEOUT_MS = 3000;
const STALE_MS = 5000;

let status = null;
let receivedAt = 0;
let failure = null;
let start = { bootId: "", text: "" };

function currentHealth(isStale) {
  if (failure) {
    const reasons = `${failure.message} Retrying; other nodes may still be serving.`;
    return { tone: "bad", verdict: failure.status ? "Node not serving" : "Node unreachable", reasons };
  }
  if (isStale) return { tone: "warn", verdict: "Connecting", reasons: "Waiting for the node." };
  return healthOf(status);
}

function render() {
  const isStale = failure !== null || Date.now() - receivedAt > STALE_MS;
  const { tone, verdict, reasons } = currentHealth(isStale);
  document.body.classList.toggle("stale", isStale);
  document.title = `${verdict} · pawl ${location.host}`;
  byId("health").className = tone;
  setText("verdict", verdict);
  setText("reasons", reasons);
  if (!status) return;
  const received = new Date(receivedAt).toLocaleString();
  setText("freshness", isStale ? `Stale data from ${received}` : `Live, as node ${status.node} sees it`);
  const started = start.bootId === status.boot_id ? ` · up since ${start.text}` : "";
  setText("identity", `cluster ${status.cluster.slice(0, 8) || "not formed"} · version ${status.version}${started}`);
  if (byId("cluster-view").hidden) return;
  renderCluster(status);
  renderPlots();
  renderEvents();
}

function showView() {
  if (!status) return;
  const view = isListing(location.hash.slice(1)) ? location.hash.slice(1) : "cluster";
  for (const link of document.links) link.ariaCurrent = String(link.hash === `#${view}`);
  const listingPanel = status.serves_data ? "data-view" : "no-data";
  const panel = view === "cluster" ? "cluster-view" : listingPanel;
  for (const id of ["cluster-view", "data-view", "no-data"]) byId(id).hidden = id !== panel;
  if (panel === "data-view") openListing(view);
  render();
}

/** Only the monitoring port serves metrics. */
async function readStartTime() {
  if (status.serves_data || start.bootId === status.boot_id) return;
  const metrics = await get("/metrics", { timeoutMs: TIMEOUT_MS, asText: true }).catch(() => "");
  const seconds = metrics.match(/^process_start_time_seconds (.+)$/m)?.[1];
  if (seconds) start = { bootId: status.boot_id, text: new Date(seconds * 1000).toLocaleString() };
}

async function poll() {
  const isFirst = status === null;
  try {
    status = await get("/ui/status.json", { timeoutMs: TIMEOUT_MS });
    receivedAt = Date.now();
    failure = null;
    recordEvents(status);
    await readStartTime();
  } catch (error) {
    failure = error;
  }
  setTimeout(poll, POLL_MS);
  recordTraffic(failure ? null : status);
  if (isFirst) showView();
  render();
}

setUpBrowsing();
addEventListener("hashchange", showView);
addEventListener("resize", render);
// Browsers suspend timers in background tabs, so the data may be old when the tab returns.
document.addEventListener("visibilitychange", render);
poll();
