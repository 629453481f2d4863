#include "real/edges/resp/connection_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "real/edges/resp/asks.h"
#include "real/edges/resp/server_facts.h"
#include "real/redis/commands.h"

namespace pawl::real::resp {

bool run_hello(const Command& command, Responder& responder, ClientState& client, const Asks& asks) {
  // The answers before it are written in the protocol that was in force.
  if (responder.pending_count() > 0) return false;
  Protocol wanted = responder.protocol();
  std::size_t at = 1;
  if (at < command.size()) {
    const auto version = read_integer(command[at++]);
    if (!version) return responder.say_error("ERR Protocol version is not an integer or out of range");
    if (version != 2 && version != 3) return responder.say_error("NOPROTO unsupported protocol version");
    wanted = *version == 3 ? Protocol::Resp3 : Protocol::Resp2;
  }
  std::string_view wanted_name = client.name;
  std::size_t user_at = 0;
  while (at < command.size()) {
    if (is_word(command[at], "AUTH") && at + 2 < command.size()) {
      user_at = at + 1;
      at += 3;
    } else if (is_word(command[at], "SETNAME") && at + 1 < command.size() &&
               is_client_name(command[at + 1])) {
      wanted_name = command[at + 1];
      at += 2;
    } else {
      return responder.say_error(
          fmt::format("ERR Syntax error in HELLO option '{}'", command[at].substr(0, 64)));
    }
  }
  ClientAccess& access = responder.access();
  const ClientAccess::Admission admission = user_at == 0
                                                ? access.admit(command, *find_command("hello"))
                                                : access.log_in(command[user_at], command[user_at + 1]);
  if (admission.must_wait) return false;
  if (!admission.refusal.empty()) return responder.say_error(admission.refusal);
  client.name = std::string(wanted_name);
  responder.set_protocol(wanted);
  if (responder.protocol() == Protocol::Resp2) client.tracking = {};
  responder.say([&](std::string& out) {
    add_map(out, 7, responder.protocol());
    add_bulk(out, "server");
    add_bulk(out, "redis");
    add_bulk(out, "version");
    add_bulk(out, kRedisVersion);
    add_bulk(out, "proto");
    add_integer(out, static_cast<std::int64_t>(responder.protocol()));
    add_bulk(out, "id");
    add_integer(out, static_cast<std::int64_t>(client.id));
    add_bulk(out, "mode");
    add_bulk(out, mode_of(asks.redirects()));
    add_bulk(out, "role");
    add_bulk(out, role_of(asks.status(), asks.redirects()));
    add_bulk(out, "modules");
    add_array(out, 0);
  });
  return true;
}

bool run_auth(const Command& command, Responder& responder) {
  if (command.size() > 3) return responder.say_error("ERR syntax error");
  const ClientAccess::Admission admission =
      responder.access().log_in(command.size() == 3 ? command[1] : "", command[command.size() - 1]);
  if (admission.must_wait) return false;
  return admission.refusal.empty() ? responder.say_ok() : responder.say_error(admission.refusal);
}

bool run_select(const Command& command, Responder& responder, const Asks& asks) {
  const auto database = read_database(command[1]);
  if (!database) return responder.say_error(database.error());
  if (*database == responder.database()) return responder.say_ok();
  // As in Redis Cluster. Cluster clients would add up the keys that each node lists.
  if (asks.redirects()) return responder.say_error("ERR SELECT is not allowed in cluster mode");
  if (responder.pending_count() > 0) return false;
  responder.select(*database);
  return responder.say_ok();
}

bool run_redirect(const Command& command, Responder& responder) {
  const bool is_on = is_word(command[1], "ON");
  if (!is_on && !is_word(command[1], "OFF"))
    return responder.say_error("ERR usage: SEQ.REDIRECT ON or SEQ.REDIRECT OFF");
  responder.set_redirect(is_on);
  return responder.say_ok();
}

}  // namespace pawl::real::resp
