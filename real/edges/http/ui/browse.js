// Pages through sequences, locks and keys with the public REST routes, which check the user's rights.

import { authorizationOf, get } from "./api.js";
import { byId, column, element, numberColumn, onSubmit, renderTable, setText } from "./dom.js";
import { duration, escaped, size, unescaped, utf8 } from "./format.js";

const PAGE_SIZE = "50";
const PREVIEW_BYTES = 96;
const EXPANDED_BYTES = 65536;

const bytesCell = (bytes) => element("code", {}, escaped(bytes));
const textCell = (text) => bytesCell(utf8(text));
const leaseTime = (ms) => (ms === "0" ? "session" : duration(Number(ms) * 1e6));

function valueCell(bytes) {
  if (bytes.length <= PREVIEW_BYTES) return bytesCell(bytes);
  const details = element("details", {}, element("summary", {}, bytesCell(bytes.slice(0, PREVIEW_BYTES)), "…"));
  const note = bytes.length > EXPANDED_BYTES ? `Showing the first ${size(EXPANDED_BYTES)}.` : "";
  const expand = () => details.append(bytesCell(bytes.slice(0, EXPANDED_BYTES)), note);
  details.addEventListener("toggle", expand, { once: true });
  return details;
}

// By route. Integers arrive as strings and are shown unchanged. `next` gives the query of the following page.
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
    next: (page, last) => page.more && { after: utf8(last.lock.name), after_token: last.lock.token },
    columns: [
      column("Lock", ({ lock }) => textCell(lock.name)),
      column("Owner", ({ lock }) => textCell(lock.owner)),
      column("State", (claim) => (claim.in_line ? "waiting" : "holding")),
      numberColumn("Token", ({ lock }) => lock.token),
      numberColumn("Lease", ({ lock }) => leaseTime(lock.lease_ms)),
      numberColumn("Remaining", (claim) => (claim.in_line ? "–" : leaseTime(claim.lock.left_ms))),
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

function showPage(listing, page) {
  const items = page[listing.field];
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
  byId("login").hidden = true;
  showStatus("muted", "Loading…");
  const space = listing.hasSpaces ? utf8(filter.space.trim()) : "";
  const query = { limit: PAGE_SIZE, prefix: unescaped(filter.prefix), space, ...cursors.at(-1) };
  try {
    const page = await get(`/v1/${route}`, { query, authorization });
    if (thisLoad === latestLoad) showPage(listing, page);
  } catch (error) {
    if (thisLoad === latestLoad) showError(error);
  }
}

export const isListing = (view) => Object.hasOwn(LISTINGS, view);

export function openListing(view) {
  route = view;
  setText("data-title", LISTINGS[view].title);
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
