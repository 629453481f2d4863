#include "real/edges/resp/server_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "real/base/clock.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/flush.h"
#include "real/edges/resp/key_answer.h"
#include "real/edges/resp/server_facts.h"
#include "real/edges/resp/topology.h"
#include "real/redis/command_answers.h"
#include "real/redis/commands.h"
#include "real/redis/key_replies.h"
#include "real/redis/keyspace_channels.h"

namespace pawl::real::resp {
namespace {

/// An election takes a fraction of it, and the least patient clients wait half a second for a Sentinel.
constexpr Duration kLeadersAwaitedMax = milliseconds(400);

/// The subcommands whose answers say who leads.
constexpr auto kTellWhoLeads = std::to_array<std::string_view>(
    {"cluster|slots", "cluster|shards", "cluster|nodes", "cluster|info", "sentinel|get-master-addr-by-name",
     "sentinel|masters", "sentinel|master"});

}  // namespace

bool ServerCommands::run(std::string_view name, const Command& command) {
  struct Known {
    std::string_view name;
    bool (ServerCommands::*run)(const Command& command);
  };
  constexpr std::array kKnown = std::to_array<Known>({{"info", &ServerCommands::info},
                                                      {"config", &ServerCommands::config},
                                                      {"command", &ServerCommands::command_table},
                                                      {"time", &ServerCommands::time},
                                                      {"role", &ServerCommands::role},
                                                      {"cluster", &ServerCommands::topology},
                                                      {"sentinel", &ServerCommands::topology},
                                                      {"dbsize", &ServerCommands::count_names},
                                                      {"flushdb", &ServerCommands::flush},
                                                      {"scan", &ServerCommands::scan},
                                                      {"keys", &ServerCommands::keys}});
  const auto found = std::ranges::find(kKnown, name, &Known::name);
  // Session dispatches every other command of the table.
  PAWL_CHECK(found != kKnown.end());
  return (this->*found->run)(command);
}

bool ServerCommands::info(const Command& command) {
  // Long, so that it is not kept behind what is under way.
  if (responder_.pending_count() > 0) return false;
  const Clients& clients = asks_.clients();
  const std::string text = info_text({.status = asks_.status(),
                                      .counts = clients.counts(),
                                      .client_count = clients.client_count(),
                                      .command_count = asks_.command_count(),
                                      .held_bytes = asks_.budget().held(),
                                      .uptime = read_monotonic() - asks_.began(),
                                      .mode = mode_of(asks_.redirects())},
                                     command.arguments().subspan(1));
  responder_.say([&](std::string& out) { add_bulk(out, text); });
  return true;
}

bool ServerCommands::config(const Command& command) {
  if (is_word(command[1], "RESETSTAT")) return responder_.say_ok();
  if (is_word(command[1], "SET") && command.size() == 4 && is_word(command[2], "NOTIFY-KEYSPACE-EVENTS")) {
    // Programs set it before they subscribe. Notifications are always enabled.
    const std::string refusal = check_event_classes(command[3]);
    return refusal.empty() ? responder_.say_ok() : responder_.say_error(refusal);
  }
  if (!is_word(command[1], "GET")) {
    return responder_.say_error(
        "ERR only CONFIG GET is supported; configure a node with flags or its configuration file");
  }
  const std::string timeout = std::to_string(asks_.clients().idle_max().ns / seconds(1).ns);
  const std::string databases = std::to_string(asks_.redirects() ? 1 : kDatabaseCount);
  // Every answer is durable, and there are no snapshots in the foreground.
  const std::array settings = std::to_array<std::pair<std::string_view, std::string_view>>(
      {{"save", ""},
       {"appendonly", "yes"},
       {"appendfsync", "always"},
       {"databases", databases},
       {"maxmemory", "0"},
       {"timeout", timeout},
       {"maxmemory-policy", "noeviction"},
       {"cluster-enabled", "yes"},
       {"requirepass", ""},
       {"tcp-keepalive", "60"},
       {"notify-keyspace-events", kKeyspaceEventClasses},
       {"lfu-decay-time", "1"}});
  std::string found;
  std::size_t count = 0;
  for (const auto& [setting, value] : settings) {
    const auto is_asked_for = [&](std::string_view pattern) { return is_like(setting, lower(pattern)); };
    if (!std::ranges::any_of(command.arguments().subspan(2), is_asked_for)) continue;
    add_bulk(found, setting);
    add_bulk(found, value);
    ++count;
  }
  responder_.say([&](std::string& out) {
    add_map(out, count, responder_.protocol());
    out += found;
  });
  return true;
}

bool ServerCommands::command_table(const Command& command) {
  if (responder_.pending_count() > 0) return false;
  responder_.say([&](std::string& out) { add_command_answer(out, command, responder_.protocol()); });
  return true;
}

bool ServerCommands::time(const Command& /*command*/) {
  const std::int64_t microseconds = read_wall().ns / 1000;
  responder_.say([&](std::string& out) {
    add_array(out, 2);
    add_bulk(out, std::to_string(microseconds / 1'000'000));
    add_bulk(out, std::to_string(microseconds % 1'000'000));
  });
  return true;
}

bool ServerCommands::role(const Command& /*command*/) {
  const NodeStatus status = asks_.status();
  const NodeId leader = status.node.raft.leader;
  const auto index = static_cast<std::int64_t>(status.node.applied.value);
  if (leader == status.self || is_one_of_several_masters(status, asks_.redirects())) {
    responder_.say([&](std::string& out) {
      add_array(out, 3);
      add_bulk(out, "master");
      add_integer(out, index);
      add_array(out, 0);
    });
    return true;
  }
  const auto member = std::ranges::find(status.members, leader, &MemberStatus::id);
  const Address address =
      parse_address(member == status.members.end() ? "" : member->client_addresses.resp).value_or(Address{});
  responder_.say([&](std::string& out) {
    add_array(out, 5);
    add_bulk(out, "slave");
    add_bulk(out, address.host);
    add_integer(out, address.port);
    add_bulk(out, leader == kNobody ? "connect" : "connected");
    add_integer(out, index);
  });
  return true;
}

/// CLUSTER and SENTINEL.
bool ServerCommands::topology(const Command& command) {
  const bool is_cluster = is_word(command[0], "CLUSTER");
  if (is_cluster && (is_word(command[1], "COUNTKEYSINSLOT") || is_word(command[1], "GETKEYSINSLOT")))
    return names_in_slot(command);
  const NodeStatus status = asks_.status();
  const std::string subcommand = lower(command[0]) + "|" + lower(command[1]);
  if (std::ranges::count(kTellWhoLeads, subcommand) > 0 && waits_for_leaders(status)) return false;
  std::string answer;
  const bool is_known = is_cluster ? add_cluster_answer(answer, command, status, responder_.protocol())
                                   : add_sentinel_answer(answer, command, status, responder_.protocol());
  if (!is_known) {
    return responder_.say_error(fmt::format("ERR unknown subcommand '{}'. Usage: {} {}",
                                            command[1].substr(0, 64), upper(command[0]),
                                            find_command(command[0])->arguments));
  }
  responder_.say([&](std::string& out) { out += answer; });
  return true;
}

/// Libraries ask who leads just when their leader has died. Told that nobody does they fail the application's
/// call, or sleep for up to a second; told the dead one they go there again.
bool ServerCommands::waits_for_leaders(const NodeStatus& status) {
  const Instant now = read_monotonic();
  if (leaders_awaited_until_ == kNever) leaders_awaited_until_ = now + kLeadersAwaitedMax;
  if (is_led(status) || !asks_.can_serve() || now >= leaders_awaited_until_) {
    leaders_awaited_until_ = kNever;
    return false;
  }
  asks_.await_leaders(responder_.shared_from_this(), leaders_awaited_until_);
  return true;
}

bool ServerCommands::count_names(const Command& /*command*/) {
  if (const Database database = responder_.database(); !database.is_default())
    return pipeline_.ask_alone(std::make_shared<KeyAnswer>(replies::key_count, ""),
                               store::operation({store::GetSpaceRequest{.space = database.space()}}));
  if (responder_.pending_count() > 0) return false;
  const auto count = static_cast<std::int64_t>(count_listed(asks_.status(), asks_.redirects()).all);
  responder_.say([&](std::string& out) { add_integer(out, count); });
  return true;
}

/// ASYNC also replies only when the keys are gone, since a later read must not find them.
bool ServerCommands::flush(const Command& command) {
  const bool has_mode = command.size() == 2 && (is_word(command[1], "SYNC") || is_word(command[1], "ASYNC"));
  if (command.size() > 1 && !has_mode) return responder_.say_error("ERR syntax error");
  if (responder_.database().is_default())
    return responder_.say_error(
        "ERR FLUSHDB does not empty database 0, which holds the sequences: SELECT a database from 1 to 15, "
        "or "
        "use SCAN and DEL");
  const auto pages = std::make_shared<Flush>(responder_.database());
  return pipeline_.ask_alone(pages, pages->list_page());
}

bool ServerCommands::scan(const Command& command) {
  const auto cursor = read_integer(command[1]);
  if (!cursor || *cursor < 0) return responder_.say_error("ERR invalid cursor");
  auto options = read_scan_options(command);
  if (!options) return responder_.say_error("ERR syntax error");
  if (options->pattern.size() > kPatternBytesMax) return responder_.say_error(kPatternTooLong);
  std::optional<std::string> after;
  if (*cursor != 0) {
    const std::string* found = asks_.cursors().find(static_cast<std::uint64_t>(*cursor));
    if (found == nullptr)
      return responder_.say_error("ERR the cursor has expired or belongs to another node: restart from 0");
    after = *found;
  }
  if (options->is_of_other_type) {
    responder_.say([](std::string& out) {
      add_array(out, 2);
      add_bulk(out, "0");
      add_array(out, 0);
    });
    return true;
  }
  const auto pages = std::make_shared<NamePages>(responder_.database(), std::move(options->pattern),
                                                 options->page, NamePages::Until::PageEnd,
                                                 listed_groups(asks_.status(), asks_.redirects()));
  return pipeline_.list(pages, pages->query(std::move(after)));
}

bool ServerCommands::keys(const Command& command) {
  constexpr std::uint64_t kPage = 1000;
  if (command[1].size() > kPatternBytesMax) return responder_.say_error(kPatternTooLong);
  const auto pages =
      std::make_shared<NamePages>(responder_.database(), std::string(command[1]), kPage,
                                  NamePages::Until::End, listed_groups(asks_.status(), asks_.redirects()));
  return pipeline_.list(pages, pages->query(std::nullopt));
}

/// CLUSTER COUNTKEYSINSLOT slot, CLUSTER GETKEYSINSLOT slot count. The errors are Redis's.
bool ServerCommands::names_in_slot(const Command& command) {
  const bool counts = is_word(command[1], "COUNTKEYSINSLOT");
  const auto slot = read_integer(command[2]);
  const auto count_max = counts ? std::optional(INT64_MAX) : read_integer(command[3]);
  if (!slot || !count_max) return responder_.say_error("ERR value is not an integer or out of range");
  if (*slot < 0 || *slot >= kSlots || *count_max < 0)
    return responder_.say_error(counts ? "ERR Invalid slot" : "ERR Invalid slot or number of keys");
  const auto names =
      std::make_shared<SlotNames>(responder_.database(), static_cast<std::uint16_t>(*slot), *count_max,
                                  counts ? SlotNames::Tell::Count : SlotNames::Tell::Names);
  return pipeline_.list(names, names->query(std::nullopt));
}

}  // namespace pawl::real::resp
