"use strict";

exports.up = (knex) => knex.schema.createTable("users", (table) => {
  table.text("name");
  table.integer("plan");
});
exports.down = (knex) => knex.schema.dropTable("users");
