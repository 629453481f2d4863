// A chat service. It confirms a message once its own subscription has delivered it.
"use strict";

const { serve } = require("./service.cjs");

const waiting = new Map();

function deliver(message) {
  waiting.get(message)?.("delivered");
  waiting.delete(message);
}

function serveChat(publish) {
  serve({
    "POST /messages": ({ body }) => new Promise((resolve, reject) => {
      waiting.set(body, resolve);
      publish(body).catch(reject);
    }),
  });
}

module.exports = { deliver, serveChat };
