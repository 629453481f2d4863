// Lists sequences, locks, keys, streams and requests with the public REST routes, which check the user's rights.

import { authorizationOf, get } from "./api.js";
import { byId, column, element, numberColumn, onSubmit, renderTable, setText } from "./dom.js";
import { count, duration, escaped, percentEncoded, rounded, size, timeSpan, unescaped, utf8 } from "./format.js";

const PAGE_SIZE = 50;
const BUSIEST_SHOWN = 15;
const PREVIEW_BYTES = 96;
const EXPANDED_BYTES = 65536;

const bytesCell = (bytes) => element("code", {}, escaped(bytes));
const textCell = (text) => bytesCell(utf8(text));
const leaseTime = (ms) => (ms === "0" ? "session" : timeSpan(ms));
const total = (items, amount) => items.reduce((sum, item) => sum + BigInt(amount(item)), 0n);
const recordCount = (partition) => BigInt(partition.end_offset) - BigInt(partition.first_offset);

/** Null if the read fails, as it does when a listed item has since ended. */
const getDetail = (path, query) => get(path, { query, authorization }).catch(() => null);

/** A listing has no remaining times. */
async function addTimeLeft(claim) {
  if (claim.in_line) return;
  const { name, token } = claim.lock;
  const path = `/v1/locks/${percentEncoded(utf8(name))}`;
  const first = await getDetail(path);
  // Further holders of a shared lock are found only by token, which needs the lock right.
  const holder = first?.lock?.token === token ? first : await getDetail(`${path}:await`, { token });
  claim.left = holder?.lock.left_ms;
}

async function addPartitions(stream) {
  stream.states = (await getDetail(`/v1/streams/${percentEncoded(stream.stream)}`))?.partitions;
}

function retention({ retention_ms, retention_bytes }) {
  const limits = [retention_ms !== "0" && timeSpan(retention_ms), retention_bytes !== "0" && size(retention_bytes)];
  return limits.filter(Boolean).join(", ") || "unlimited";
}

async function describeSpace(space) {
  const state = await getDetail("/v1/space", { space });
  if (!state) return "";
  const directory = space.startsWith("ranged:") && (await getDetail("/v1/ranges", { space, omit_sizes: "true" }));
  return [
    space ? `Space ${space}` : "Default space",
    `keys ${count(state.keys)}`,
    `size ${size(state.bytes)}`,
    `history ${size(state.history_bytes)}${state.manual ? ", compacted manually" : ""}`,
    `revision ${state.revision}`,
    directory && `ranges ${directory.ranges.length}`,
  ].filter(Boolean).join(" · ");
}

function valueCell(bytes) {
  if (bytes.length <= PREVIEW_BYTES) return bytesCell(bytes);
  const details = element("details", {}, element("summary", {}, bytesCell(bytes.slice(0, PREVIEW_BYTES)), "…"));
  const note = bytes.length > EXPANDED_BYTES ? `Showing the first ${size(EXPANDED_BYTES)}.` : "";
  const expand = () => details.append(bytesCell(bytes.slice(0, EXPANDED_BYTES)), note);
  details.addEventListener("toggle", expand, { once: true });
  return details;
}

/** The node has already escaped the text. */
const subjectCell = (text, space) => element("code", {}, (text || "–") + (space ? ` in space ${space}` : ""));
const stageColumn = (title, field) => numberColumn(title, (request) => duration(request[field] * 1000));
const busiest = (kind, rates) => rates.slice(0, BUSIEST_SHOWN).map((rate) => ({ kind, ...rate }));

// By route. Integers arrive as strings and are shown unchanged. `next` gives the query of the following page, and
// `complete` adds to an item what the listing omits.
const LISTINGS = {
  sequences: {
    title: "Sequences",
    field: "sequences",
    next: (page, last) => page.more && { after: utf8(last.name) },
    columns: [
      column("Name", (sequence) => textCell(sequence.name)),
      numberColumn("Current", (sequence) => sequence.current),
      numberColumn("Increment", (sequence) => sequence.increment),
      numberColumn("Minimum", (sequence) => sequence.min ?? "–"),
      numberColumn("Maximum", (sequence) => sequence.max ?? "–"),
      numberColumn("Cycles", (sequence) => (sequence.cycle ? "yes" : "no")),
    ],
  },
  locks: {
    title: "Lock holders and waiters",
    field: "claims",
    complete: addTimeLeft,
    next: (page, last) => page.more && { after: utf8(last.lock.name), after_token: last.lock.token },
    columns: [
      column("Lock", ({ lock }) => textCell(lock.name)),
      column("Owner", ({ lock }) => textCell(lock.owner)),
      column("State", (claim) => (claim.in_line ? "waiting" : "holding")),
      numberColumn("Token", ({ lock }) => lock.token),
      numberColumn("Lease", ({ lock }) => leaseTime(lock.lease_ms)),
      numberColumn("Remaining", (claim) => (claim.left ? leaseTime(claim.left) : "–")),
    ],
  },
  keys: {
    title: "Keys",
    field: "entries",
    hasSpaces: true,
    next: (page) => page.next && { start: atob(page.next) },
    columns: [
      column("Key", (entry) => bytesCell(atob(entry.key))),
      column("Value", (entry) => valueCell(atob(entry.value))),
      numberColumn("Size", (entry) => (entry.is_sequence ? "sequence" : size(entry.size))),
      numberColumn("Version", (entry) => entry.version),
      numberColumn("Revision", (entry) => entry.revision),
    ],
  },
  streams: {
    title: "Streams",
    field: "streams",
    hasFixedPages: true,
    complete: addPartitions,
    next: (page) => page.streams.length > PAGE_SIZE && { start: page.streams[PAGE_SIZE].stream },
    columns: [
      column("Stream", ({ stream }) => textCell(stream)),
      numberColumn("Partitions", (stream) => stream.partitions),
      numberColumn("Records", ({ states }) => (states ? count(total(states, recordCount)) : "–")),
      numberColumn("Size", ({ states }) => (states ? size(total(states, (state) => state.bytes)) : "–")),
      numberColumn("Retention", retention),
    ],
  },
  busiest: {
    title: "Busiest on this node in the last 10 seconds",
    isActivity: true,
    items: (page) => [...busiest("Name", page.names), ...busiest("User", page.users), ...busiest("Client", page.clients)],
    next: () => null,
    columns: [
      column("Kind", (rate) => rate.kind),
      column("Subject", (rate) => subjectCell(rate.subject, rate.space)),
      numberColumn("Requests per second", (rate) => rounded(rate.requests_per_minute / 60)),
    ],
  },
  slow: {
    title: "Slow requests on this node",
    isActivity: true,
    field: "slow_requests",
    next: () => null,
    columns: [
      column("Time", (request) => new Date(Number(request.time_ms)).toLocaleTimeString()),
      column("Operation", (request) => request.operation),
      column("Command", (request) => request.command),
      column("Name", (request) => subjectCell(request.name, request.space)),
      column("User", (request) => subjectCell(request.user, "")),
      column("Client", (request) => subjectCell(request.client, "")),
      column("Outcome", (request) => request.outcome),
      stageColumn("Total", "total_us"),
      stageColumn("Queued", "queued_us"),
      stageColumn("Computing", "computing_us"),
      stageColumn("Disk", "disk_us"),
      stageColumn("Waiting", "waiting_us"),
    ],
  },
};

let route = "";
let filter = { prefix: "", space: "" };
// The cursors that led from the first page to the current one.
let cursors = [];
let nextCursor = null;
let latestLoad = 0;
// Kept only in memory, so reloading the page signs out.
let authorization = "";

function setAuthorization(value) {
  authorization = value;
  byId("sign-out").hidden = !value;
}

function showStatus(tone, text) {
  byId("data-status").className = tone;
  setText("data-status", text);
  // Unlike `disabled`, this keeps the keyboard focus on the button.
  byId("previous").ariaDisabled = String(cursors.length === 0);
  byId("next").ariaDisabled = String(!nextCursor);
}

function showPage(listing, page, items) {
  nextCursor = listing.next(page, items.at(-1));
  if (items.length > 0) renderTable("rows", listing.columns, items);
  const found = items.length > 0 ? `${items.length} shown` : "no matches";
  const summary = `Page ${cursors.length + 1}: ${found}, as of ${new Date().toLocaleTimeString()}.`;
  // The API replaces invalid bytes in names of sequences and locks, so such a name is not an exact cursor.
  if (nextCursor?.after?.includes(utf8("\ufffd")))
    showStatus("warn", `${summary} The last name is not UTF-8, so the next page may skip or repeat names.`);
  else showStatus("muted", summary);
}

function showError(error) {
  if (error.status !== 401) {
    const hint = error.status === 403 ? ". Enter a prefix that you may read." : "";
    return showStatus("bad", error.message + hint);
  }
  setText("login-error", authorization ? error.message : "");
  setAuthorization("");
  byId("login").hidden = false;
  byId("user").focus();
}

async function load(newCursors) {
  const thisLoad = ++latestLoad;
  const listing = LISTINGS[route];
  cursors = newCursors;
  nextCursor = null;
  byId("rows").replaceChildren();
  setText("space-summary", "");
  byId("login").hidden = true;
  showStatus("muted", "Loading…");
  const space = listing.hasSpaces ? utf8(filter.space.trim()) : "";
  const limit = listing.hasFixedPages ? "" : String(PAGE_SIZE);
  const query = listing.isActivity ? { limit } : { limit, prefix: unescaped(filter.prefix), space, ...cursors.at(-1) };
  try {
    const page = await get(`/v1/${listing.isActivity ? "activity" : route}`, { query, authorization });
    const items = (listing.items?.(page) ?? page[listing.field]).slice(0, PAGE_SIZE);
    if (listing.complete) await Promise.all(items.map(listing.complete));
    const summary = listing.hasSpaces ? await describeSpace(space) : "";
    if (thisLoad !== latestLoad) return;
    setText("space-summary", summary);
    showPage(listing, page, items);
  } catch (error) {
    if (thisLoad === latestLoad) showError(error);
  }
}

export const isListing = (view) => Object.hasOwn(LISTINGS, view);

export function openListing(view) {
  route = view;
  setText("data-title", LISTINGS[view].title);
  byId("filter").hidden = Boolean(LISTINGS[view].isActivity);
  byId("space-field").hidden = !LISTINGS[view].hasSpaces;
  load([]);
}

export function setUpBrowsing() {
  byId("unencrypted").hidden = isSecureContext;
  byId("previous").onclick = () => cursors.length > 0 && load(cursors.slice(0, -1));
  byId("next").onclick = () => nextCursor && load([...cursors, nextCursor]);
  byId("refresh").onclick = () => load(cursors);
  byId("sign-out").onclick = () => {
    setAuthorization("");
    load([]);
  };
  onSubmit(byId("filter"), (fields) => {
    filter = fields;
    load([]);
  });
  onSubmit(byId("sign-in"), ({ user, secret }, form) => {
    setAuthorization(authorizationOf(user.trim(), secret));
    form.reset();
    load([]);
    byId("prefix").focus();
  });
}
