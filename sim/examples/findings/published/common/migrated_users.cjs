// A service that migrates its database when it starts, and then stores users.
"use strict";

const pg = require("pg");
const { report, retry, serve } = require("./service.cjs");

const DATABASE = { host: "db", user: "pawl", database: "postgres" };

async function withClient(work) {
  const client = new pg.Client(DATABASE).on("error", report);
  try {
    await client.connect();
    return await work(client);
  } finally {
    client.end();
  }
}

async function serveAfter(migrate) {
  await retry(migrate);
  const pool = new pg.Pool(DATABASE).on("error", report);
  serve({ "POST /users": async ({ body }) => (await pool.query("insert into users values ($1, 1)", [body])).rowCount });
}

module.exports = { DATABASE, serveAfter, withClient };
