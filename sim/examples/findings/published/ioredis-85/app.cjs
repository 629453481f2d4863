"use strict";

const Redis = require("ioredis");
const { deliver, serveChat } = require("./chat.cjs");
const { report, retry } = require("./service.cjs");

const [publisher, subscriber] = [1, 2].map(() => new Redis({ host: "redis" }).on("error", report));
subscriber.on("message", (channel, message) => deliver(message));
retry(() => subscriber.subscribe("chat")).then(() => serveChat((message) => publisher.publish("chat", message)));
