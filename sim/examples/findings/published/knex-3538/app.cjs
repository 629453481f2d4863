"use strict";

const knex = require("knex");
const users = require("./migrated_users.cjs");

const database = knex({ client: "pg", connection: users.DATABASE });
const migrate = () => database.migrate.latest();

users.serveAfter(migrate);
