#include "real/edges/resp/client_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>

#include "real/edges/resp/asks.h"
#include "real/redis/commands.h"

namespace pawl::real::resp {
namespace {

constexpr std::size_t kClientNameBytesMax = 256;
/// To look at so many takes no longer than other commands do.
constexpr std::size_t kFewClients = 256;
/// Of CLIENT KILL: each is held against every client.
constexpr std::size_t kFiltersMax = 16;

std::string line_of(const ClientFacts& client) {
  return fmt::format(
      "id={} addr={} laddr={} fd=-1 name={} age={} idle={} flags={} db={} sub=0 psub=0 ssub=0 multi={} "
      "qbuf={} "
      "qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0 omem={} tot-mem={} events=r cmd={} "
      "user={} redir=-1 resp={}\n",
      client.id, client.address, client.local_address, client.name, client.age.ns / seconds(1).ns,
      client.idle.ns / seconds(1).ns, client.queued >= 0 ? "x" : "N", client.database, client.queued,
      client.received_bytes, client.unsent_bytes, client.held_bytes,
      client.last_command.empty() ? "NULL" : client.last_command, client.user,
      static_cast<int>(client.protocol));
}

bool is_number(std::string_view value) { return read_integer(value).value_or(0) > 0; }
bool is_type(std::string_view value) {
  constexpr std::array<std::string_view, 5> kTypes{"NORMAL", "MASTER", "REPLICA", "SLAVE", "PUBSUB"};
  return std::ranges::any_of(kTypes, [&](std::string_view type) { return is_word(value, type); });
}
bool is_user(std::string_view value) { return value == "default"; }
bool is_anything(std::string_view /*value*/) { return true; }

/// By what CLIENT KILL and CLIENT LIST choose connections.
struct Filter {
  std::string_view word;
  bool (*can_be)(std::string_view value);
  /// Behind "ERR ", where the value cannot be; Redis's words, for clients compare them.
  std::string_view problem;
  bool (*fits)(const ClientFacts& client, std::string_view value);
};

constexpr std::array kFilters = std::to_array<Filter>({
    {"ID", is_number, "client-id should be greater than 0",
     [](const ClientFacts& client, std::string_view value) { return value == std::to_string(client.id); }},
    {"ADDR", is_anything, "",
     [](const ClientFacts& client, std::string_view value) { return value == client.address; }},
    {"LADDR", is_anything, "",
     [](const ClientFacts& client, std::string_view value) { return value == client.local_address; }},
    {"TYPE", is_type, "Unknown client type",
     [](const ClientFacts&, std::string_view value) { return is_word(value, "NORMAL"); }},
    {"USER", is_user, "No such user",
     [](const ClientFacts& client, std::string_view value) { return value == client.user; }},
});

const Filter* find_filter(std::string_view word) {
  const auto found = std::ranges::find_if(kFilters, [&](const Filter& it) { return is_word(word, it.word); });
  return found == kFilters.end() ? nullptr : &*found;
}

std::string problem_of(const Filter& filter, std::string_view value) {
  return fmt::format("ERR {} '{}'", filter.problem, value.substr(0, 64));
}

}  // namespace

bool is_client_name(std::string_view text) {
  return text.size() <= kClientNameBytesMax &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

bool ClientCommand::run(const Command& command) {
  struct Known {
    std::string_view name;
    Run run;
  };
  constexpr std::array kKnown =
      std::to_array<Known>({{"client|setname", &ClientCommand::set_client_name},
                            {"client|getname", &ClientCommand::tell_client_name},
                            {"client|id", &ClientCommand::tell_client_id},
                            {"client|info", &ClientCommand::tell_own_facts},
                            {"client|list", &ClientCommand::list_clients},
                            {"client|kill", &ClientCommand::kill_clients},
                            {"client|setinfo", &ClientCommand::agree},
                            {"client|no-evict", &ClientCommand::agree_to_switch},
                            {"client|no-touch", &ClientCommand::agree_to_switch},
                            {"client|tracking", &ClientCommand::turn_tracking},
                            {"client|caching", &ClientCommand::choose_caching},
                            {"client|trackinginfo", &ClientCommand::tell_tracking},
                            {"client|getredir", &ClientCommand::tell_no_redirection},
                            {"client|help", &ClientCommand::help_with_client}});
  const auto found = std::ranges::find(kKnown, client_.last_command, &Known::name);
  if (found == kKnown.end())
    return responder_.say_error(
        fmt::format("ERR unknown subcommand '{}'. Try CLIENT HELP.", command[1].substr(0, 64)));
  return (this->*found->run)(command);
}

bool ClientCommand::set_client_name(const Command& command) {
  if (!is_client_name(command[2]))
    return responder_.say_error("ERR Client names cannot contain spaces, newlines or special characters.");
  client_.name = std::string(command[2]);
  return responder_.say_ok();
}

bool ClientCommand::tell_client_name(const Command& /*command*/) {
  responder_.say([&](std::string& out) {
    client_.name.empty() ? add_nil(out, responder_.protocol()) : add_bulk(out, client_.name);
  });
  return true;
}

bool ClientCommand::tell_client_id(const Command& /*command*/) {
  responder_.say([&](std::string& out) { add_integer(out, static_cast<std::int64_t>(client_.id)); });
  return true;
}

bool ClientCommand::tell_no_redirection(const Command& /*command*/) {
  responder_.say([&](std::string& out) { add_integer(out, client_.tracking.is_on() ? 0 : -1); });
  return true;
}

bool ClientCommand::turn_tracking(const Command& command) {
  responder_.say([&](std::string& out) { client_.tracking.turn(out, command, responder_.protocol()); });
  return true;
}

bool ClientCommand::choose_caching(const Command& command) {
  responder_.say([&](std::string& out) { client_.tracking.choose_caching(out, command); });
  return true;
}

bool ClientCommand::tell_tracking(const Command& /*command*/) {
  responder_.say([&](std::string& out) { client_.tracking.add_facts(out, responder_.protocol()); });
  return true;
}

/// There is nothing to switch: connections give way alike, and no name knows when it was touched.
bool ClientCommand::agree_to_switch(const Command& command) {
  return is_word(command[2], "ON") || is_word(command[2], "OFF") ? responder_.say_ok()
                                                                 : responder_.say_error("ERR syntax error");
}

bool ClientCommand::may_look_at_all_clients() {
  return turn_.take() || asks_.clients().client_count() <= kFewClients;
}

bool ClientCommand::say_clients(const std::vector<ClientFacts>& clients) {
  std::string text;
  for (const ClientFacts& client : clients) text += line_of(client);
  if (!asks_.budget().has_room(text.size()))
    return responder_.say_error(
        "ERR this node's client buffers are full: list clients by ID, or retry later");
  responder_.say([&](std::string& out) { add_bulk(out, text); });
  return true;
}

bool ClientCommand::tell_own_facts(const Command& /*command*/) {
  return say_clients({asks_.clients().client(client_.id).value_or(ClientFacts{})});
}

/// CLIENT LIST [TYPE type|ID id ...]: those that one of the values fits.
bool ClientCommand::list_clients(const Command& command) {
  const Filter* filter = command.size() > 3 ? find_filter(command[2]) : nullptr;
  const bool is_sound =
      command.size() == 2 ||
      (filter != nullptr && (is_word(command[2], "ID") || (filter->word == "TYPE" && command.size() == 4)));
  if (!is_sound) return responder_.say_error("ERR syntax error");
  const auto values = command.arguments().subspan(std::min<std::size_t>(3, command.size()));
  for (const std::string_view value : values)
    if (!filter->can_be(value)) return responder_.say_error(problem_of(*filter, value));
  const bool is_by_id = filter != nullptr && filter->word == "ID";
  if ((!is_by_id || values.size() > kFewClients) && !may_look_at_all_clients()) return turn_.wait();
  std::vector<ClientFacts> clients;
  if (is_by_id) {
    for (const std::string_view id : values)
      if (auto client = asks_.clients().client(static_cast<std::uint64_t>(*read_integer(id))))
        clients.push_back(*std::move(client));
  } else {
    clients = asks_.clients().clients();
    if (filter != nullptr)
      std::erase_if(clients, [&](const ClientFacts& it) { return !filter->fits(it, values[0]); });
  }
  return say_clients(clients);
}

/// CLIENT KILL address, or filters with their values, of which all must fit.
bool ClientCommand::kill_clients(const Command& command) {
  const bool is_old_form = command.size() == 3;
  bool spares_me = !is_old_form;
  std::vector<std::pair<const Filter*, std::string_view>> wanted;
  if (is_old_form) wanted.emplace_back(find_filter("ADDR"), command[2]);
  for (std::size_t i = 2; !is_old_form && i < command.size(); i += 2) {
    if (i + 1 == command.size()) return responder_.say_error("ERR syntax error");
    const std::string_view value = command[i + 1];
    if (is_word(command[i], "SKIPME") && (is_word(value, "YES") || is_word(value, "NO"))) {
      spares_me = is_word(value, "YES");
      continue;
    }
    const Filter* filter = find_filter(command[i]);
    if (filter == nullptr) return responder_.say_error("ERR syntax error");
    const bool has_other_users = filter->word == "USER" && !responder_.access().is_open();
    if (!has_other_users && !filter->can_be(value)) return responder_.say_error(problem_of(*filter, value));
    wanted.emplace_back(filter, value);
  }
  if (wanted.size() > kFiltersMax) return responder_.say_error("ERR syntax error");
  if (!may_look_at_all_clients()) return turn_.wait();
  std::int64_t killed = 0;
  for (const ClientFacts& client : asks_.clients().clients()) {
    const auto fits = [&](const auto& one) { return one.first->fits(client, one.second); };
    if ((spares_me && client.id == client_.id) || !std::ranges::all_of(wanted, fits)) continue;
    if (asks_.clients().end(client.id)) ++killed;
  }
  if (is_old_form) return killed > 0 ? responder_.say_ok() : responder_.say_error("ERR No such client");
  responder_.say([&](std::string& out) { add_integer(out, killed); });
  return true;
}

bool ClientCommand::help_with_client(const Command& command) {
  const auto all = subcommands_of(*find_command(command[0]));
  responder_.say([&](std::string& out) {
    add_array(out, 1 + all.size());
    add_simple(out, "CLIENT <subcommand> [<arg> ...]. Subcommands are:");
    for (const CommandFacts& it : all)
      add_simple(out, upper(it.name.substr(it.name.find('|') + 1)) + " " + std::string(it.arguments));
  });
  return true;
}

}  // namespace pawl::real::resp
