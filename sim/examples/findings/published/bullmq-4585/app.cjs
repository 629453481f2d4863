// A service that queues an email for each request, and a worker that records the emails as sent.
"use strict";

const { Queue, Worker } = require("bullmq");
const Redis = require("ioredis");
const { report, serve } = require("./service.cjs");

const connection = { host: "redis" };
const records = new Redis(connection).on("error", report);
const queue = new Queue("emails", { connection }).on("error", report);
new Worker("emails", (job) => records.sadd("sent", job.data), { connection, concurrency: 10, maxStalledCount: 100 })
  .on("error", report);

serve({
  "POST /emails": async ({ body }) => (await queue.add("email", body, { attempts: 100, removeOnComplete: true })).id,
  "GET /sent": () => records.smembers("sent"),
});
