// A wallet service: it credits webhooks, moves money, caches addresses and numbers its statements.
"use strict";

const { setTimeout: sleep } = require("node:timers/promises");
const express = require("express");
const Redis = require("ioredis");
const pg = require("pg");

const MISTAKES = ["none", "webhook-counted-twice", "transfer-in-two-steps", "check-then-act", "stale-cache",
  "lock-without-fencing"];
const mistake = process.env.MISTAKE;
if (!MISTAKES.includes(mistake)) throw new Error(`MISTAKE must be one of: ${MISTAKES.join(", ")}`);

const report = (error) => console.error(error.message);
const db = new pg.Pool({ host: "db", user: "pawl", database: "postgres", connectionTimeoutMillis: 5000,
  query_timeout: 5000 }).on("error", report);
const cache = new Redis({ host: "cache", commandTimeout: 1000, socketTimeout: 5000, enableOfflineQueue: false })
  .on("error", report);

async function creditWebhook({ id }) {
  if (mistake !== "webhook-counted-twice") {
    await db.query("with new as (insert into webhooks values ($1) on conflict do nothing returning id) " +
      "insert into credits table new", [id]);
  } else if (!await cache.exists(`seen:${id}`)) {
    await db.query("insert into credits values ($1)", [id]);
    await cache.set(`seen:${id}`, "yes");
  }
  return "credited";
}

async function transfer({ from, to }, amount) {
  const debit = "update accounts set balance = balance - $2 where name = $1";
  const credit = "update accounts set balance = balance + $2 where name = $3";
  if (mistake === "transfer-in-two-steps") {
    if ((await db.query(`${debit} and balance >= $2`, [from, amount])).rowCount === 0) return "refused";
    await db.query("update accounts set balance = balance + $2 where name = $1", [to, amount]);
    return "moved";
  }
  if (mistake === "check-then-act") {
    const { rows } = await db.query("select balance from accounts where name = $1", [from]);
    if (rows[0].balance < amount) return "refused";
  }
  const condition = mistake === "check-then-act" ? "" : "and balance >= $2";
  const { rowCount } = await db.query(
    `with paid as (${debit} ${condition} returning name) ${credit} and exists (table paid)`, [from, amount, to]);
  return rowCount === 0 ? "refused" : "moved";
}

async function readAddress({ customer }) {
  let address = await cache.get(`address:${customer}`);
  if (address !== null) return address;
  const { rows } = await db.query("select address from addresses where customer = $1", [customer]);
  address = rows[0]?.address ?? "none";
  // An entry expires, because the deletion after a write may never happen.
  await cache.set(`address:${customer}`, address, ...mistake === "stale-cache" ? [] : ["EX", 10]);
  return address;
}

async function writeAddress({ customer }, address) {
  await db.query("insert into addresses values ($1, $2) on conflict (customer) do update set address = $2",
    [customer, address]);
  await cache.del(`address:${customer}`);
  return "stored";
}

async function writeStatement() {
  if (!await cache.set("lock", process.env.HOST, "PX", 1000, "NX")) return;
  const { rows: [{ token, last }] } = await db.query("update numbering set token = token + 1 returning token, last");
  await sleep(200);
  // The lock may have expired by now. The token keeps an earlier holder from writing.
  const fence = mistake === "lock-without-fencing" ? "$2 > 0" : "token = $2";
  await db.query(`with next as (update numbering set last = $1 where ${fence} returning last) ` +
    "insert into statements select $3::text from next", [last + 1, token, `statement-${last + 1}`]);
}

const route = (action) => (request, response) => action(request.params, request.body).then(
  (text) => response.send(text), (error) => response.status(503).send(error.message));

express().use(express.text({ type: () => true }))
  .post("/webhooks/:id", route(creditWebhook))
  .post("/transfers/:from/:to", route(transfer))
  .get("/addresses", route(async () => (await db.query("table addresses")).rows))
  .get("/addresses/:customer", route(readAddress))
  .put("/addresses/:customer", route(writeAddress))
  .listen(8000);
setInterval(() => writeStatement().catch(report), 400);
