// A service that queues an email for each request, and a worker that sends the emails.
"use strict";

const PgBoss = require("pg-boss");
const { report, retry, serve } = require("./service.cjs");

// The last line of the log then says where the process failed.
process.on("uncaughtException", (error) => {
  console.error(`${error.message}, in ${error.stack.match(/(?<=at (async )?)\w+\.\w+/g)?.join(" < ")}`);
  process.exit(1);
});

async function main() {
  const boss = await retry(() => new PgBoss("postgres://pawl@db/postgres").on("error", report).start());
  await boss.work("emails", { teamSize: 50 }, async (job) => console.log(`sent ${job.data.text}`));
  serve({ "POST /emails": ({ body }) => boss.send("emails", { text: body }, { retryLimit: 10 }) });
}

main();
