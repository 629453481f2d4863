// A service that writes one report at a time, under a lock in Redis.
"use strict";

const Redis = require("ioredis");
const library = require("redlock");
const { report, serve, sleep } = require("./service.cjs");

const LOCK_MS = 1000;
const WORK_MS = 20;
// Version 4 exports the class itself.
const Redlock = library.default ?? library;
const redlock = new Redlock([new Redis({ host: "redis" }).on("error", report)]);

serve({
  "POST /reports": async () => {
    const lock = await redlock.acquire(["report"], LOCK_MS);
    const lateMs = Date.now() - lock.expiration;
    if (lateMs > 0) {
      console.error("pawl:", JSON.stringify({ property: "work begins under a valid lock",
        violation: `the lock expired ${lateMs} ms ago` }));
    }
    await sleep(WORK_MS);
    await redlock.release(lock);
    return "written";
  },
});
