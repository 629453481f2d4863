"use strict";

const Redis = require("ioredis");
const { deliver, serveChat } = require("./chat.cjs");
const { report, retry } = require("./service.cjs");

const [publisher, subscriber] = [1, 2].map(() => new Redis({ host: "redis" }).on("error", report));
// A subscriber sends nothing, so only keepalive tells it that the server has lost its power.
subscriber.on("connect", () => subscriber.stream.setKeepAlive(true, 5000));
subscriber.on("message", (channel, message) => deliver(message));
retry(() => subscriber.subscribe("chat")).then(() => serveChat((message) => publisher.publish("chat", message)));
