// A page has two parts, which are cached in Redis and fetched in one pipeline.
"use strict";

const Redis = require("ioredis");
const { report, serve } = require("./service.cjs");

const PARTS = ["profile", "basket"];
const cache = new Redis({ host: "redis" }).on("error", report);

async function render(user, part) {
  const text = `${user}: ${part}`.padEnd(2000, ".");
  await cache.set(`${part}:${user}`, text, "EX", 60);
  return text;
}

serve({
  "GET /pages": async ({ id: user }) => {
    const replies = await cache.pipeline(PARTS.map((part) => ["get", `${part}:${user}`])).exec();
    return Promise.all(replies.map(([error, text], index) => error || !text ? render(user, PARTS[index]) : text));
  },
});
