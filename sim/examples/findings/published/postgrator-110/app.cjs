"use strict";

const { serveAfter, withClient } = require("./migrated_users.cjs");

serveAfter(() => withClient(async (client) => {
  const { default: Postgrator } = await import("postgrator");
  const postgrator = new Postgrator({ driver: "pg", database: "postgres", migrationPattern: `${__dirname}/migrations/*`,
    execQuery: (query) => client.query(query) });
  await postgrator.migrate();
}));
