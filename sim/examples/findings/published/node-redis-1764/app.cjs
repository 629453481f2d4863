"use strict";

const { createClient } = require("@node-redis/client");
const { deliver, serveChat } = require("./chat.cjs");
const { report, retry } = require("./service.cjs");

async function main() {
  const [publisher, subscriber] = [1, 2].map(() => createClient({ url: "redis://redis" }).on("error", report));
  await Promise.all([publisher.connect(), subscriber.connect()]);
  await retry(() => subscriber.subscribe("chat", deliver));
  serveChat((message) => publisher.publish("chat", message));
}

main();
