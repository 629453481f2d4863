// The HTTP server of the small services around libraries. One of them needs Node.js 12, so it uses no newer syntax.
"use strict";

const http = require("http");

const TIMEOUT_MS = 1500;

const report = (error) => console.error(error.message);
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// Repeats a step of the start until it succeeds, because the database may be away.
async function retry(action) {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      report(error);
      await sleep(1000);
    }
  }
}

// A route such as "GET /profiles" gets the rest of the path and the body, and its result is sent as JSON.
function serve(routes) {
  http.createServer((request, response) => {
    const [, collection, id] = request.url.split("/");
    const route = routes[`${request.method} /${collection}`];
    const timer = setTimeout(() => reply(504, "timed out"), TIMEOUT_MS);
    function reply(status, value) {
      clearTimeout(timer);
      if (response.writableEnded) return;
      response.statusCode = status;
      response.end(JSON.stringify(value));
    }
    let body = "";
    request.on("data", (data) => { body += data; }).on("end", () => {
      if (!route) return reply(404, "no such route");
      route({ id, body }).then((value) => reply(200, value), (error) => reply(503, error.message));
    });
  }).listen(8000);
}

module.exports = { report, retry, serve, sleep };
