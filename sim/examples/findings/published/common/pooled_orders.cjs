// A service that stores each order and its invoice in one transaction, on a connection from a pool.
"use strict";

const { Pool } = require("pg");
const { report, serve } = require("./service.cjs");

const pool = new Pool({ host: "db", user: "pawl", database: "postgres", max: 4, connectionTimeoutMillis: 1000 });
pool.on("error", report).on("connect", (client) => client.on("error", report));

async function transaction(work) {
  const client = await pool.connect();
  let failure;
  try {
    await client.query("begin");
    const result = await work(client);
    await client.query("commit");
    return result;
  } catch (error) {
    failure = error;
    await client.query("rollback").catch(report);
    throw error;
  } finally {
    client.release(failure);
  }
}

serve({
  "POST /orders": ({ body }) => transaction(async (client) => {
    await client.query("insert into orders values ($1)", [body]);
    await client.query("insert into invoices values ($1)", [body]);
    return "stored";
  }),
  "GET /orders": () => transaction(async (client) => (await client.query("table orders")).rows.map((row) => row.item)),
});
