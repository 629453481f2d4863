// What a session answers of the node itself, and the listings of Redis.

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "real/base/clock.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/server_facts.h"
#include "real/edges/resp/session.h"
#include "real/edges/resp/topology.h"

namespace pawl::real::resp {
namespace {

/// Each name of a page is held against all of it.
constexpr std::size_t kPatternBytesMax = 256;
constexpr std::string_view kPatternTooLong = "ERR the pattern is too long: give at most 256 bytes";

std::vector<std::string_view> words_of(std::string_view text) {
  std::vector<std::string_view> words;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(' '), text.size());
    words.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return words;
}

void add_words(std::string& out, const std::vector<std::string_view>& words, std::string_view prefix) {
  add_array(out, words.size());
  for (const std::string_view word : words) add_simple(out, std::string(prefix).append(word));
}

/// As Redis sorts commands for its permissions.
std::vector<std::string_view> categories_of(const CommandFacts& command) {
  std::vector<std::string_view> categories{command.group};
  for (const std::string_view flag : words_of(command.flags)) {
    if (flag == "write" || flag == "fast") categories.push_back(flag);
    if (flag == "readonly") categories.push_back("read");
  }
  return categories;
}

/// What COMMAND LIST FILTERBY leaves.
struct CommandFilter {
  std::string_view word;
  bool (*leaves)(const CommandFacts& command, std::string_view value);
};
constexpr std::array kCommandFilters = std::to_array<CommandFilter>({
    {"MODULE", [](const CommandFacts&, std::string_view) { return false; }},
    {"ACLCAT",
     [](const CommandFacts& command, std::string_view value) {
       return std::ranges::count(categories_of(command), lower(value)) > 0;
     }},
    {"PATTERN",
     [](const CommandFacts& command, std::string_view value) { return is_like(command.name, lower(value)); }},
});

/// One command as COMMAND INFO shows it: ten fields, the last three empty.
void add_info(std::string& out, const CommandFacts& command) {
  add_array(out, 10);
  add_bulk(out, command.name);
  add_integer(out, command.arity);
  add_words(out, words_of(command.flags), "");
  add_integer(out, command.first_key);
  add_integer(out, command.last_key);
  add_integer(out, command.key_step);
  add_words(out, categories_of(command), "@");
  for (int i = 0; i < 3; ++i) add_array(out, 0);
}

void add_docs(std::string& out, const CommandFacts& command, Protocol protocol) {
  add_bulk(out, command.name);
  add_map(out, 4, protocol);
  add_bulk(out, "summary");
  add_bulk(out, fmt::format("{}: {} {}", command.summary, upper(command.name), command.arguments));
  add_bulk(out, "since");
  add_bulk(out, "1.0.0");
  add_bulk(out, "group");
  add_bulk(out, command.group);
  add_bulk(out, "complexity");
  add_bulk(out, "O(1)");
}

}  // namespace

Session::Run Session::local_command(std::string_view name) {
  struct Known {
    std::string_view name;
    Run run;
  };
  constexpr std::array kKnown = std::to_array<Known>({{"ping", &Session::ping},
                                                      {"echo", &Session::ping},
                                                      {"hello", &Session::hello},
                                                      {"auth", &Session::auth},
                                                      {"select", &Session::select},
                                                      {"client", &Session::client},
                                                      {"subscribe", &Session::subscribe},
                                                      {"psubscribe", &Session::subscribe},
                                                      {"unsubscribe", &Session::unsubscribe},
                                                      {"punsubscribe", &Session::unsubscribe},
                                                      {"quit", &Session::quit},
                                                      {"reset", &Session::reset},
                                                      {"seq.redirect", &Session::redirect},
                                                      {"info", &Session::info},
                                                      {"config", &Session::config},
                                                      {"command", &Session::command_table},
                                                      {"time", &Session::time},
                                                      {"role", &Session::role},
                                                      {"cluster", &Session::topology},
                                                      {"sentinel", &Session::topology},
                                                      {"readonly", &Session::agree},
                                                      {"readwrite", &Session::agree},
                                                      {"asking", &Session::agree},
                                                      {"dbsize", &Session::count_names},
                                                      {"scan", &Session::scan},
                                                      {"keys", &Session::keys}});
  const auto found = std::ranges::find(kKnown, name, &Known::name);
  // Every command of the table has its place, here or among those that ask the node.
  PAWL_CHECK(found != kKnown.end());
  return found->run;
}

bool Session::info(const Command& command) {
  // Long, so that it is not kept behind what is under way.
  if (asked_count_ > 0) return false;
  const Clients& clients = asks_.clients();
  const std::string text = info_text({.status = asks_.status(),
                                      .counts = clients.counts(),
                                      .client_count = clients.client_count(),
                                      .command_count = asks_.command_count(),
                                      .held_bytes = asks_.budget().held(),
                                      .uptime = read_monotonic() - asks_.began()},
                                     command.arguments().subspan(1));
  say([&](std::string& out) { add_bulk(out, text); });
  return true;
}

bool Session::config(const Command& command) {
  if (is_word(command[1], "RESETSTAT")) return say_ok();
  if (!is_word(command[1], "GET") || command.size() < 3) {
    return say_error("ERR only CONFIG GET is served; a node is configured by its flags and its file");
  }
  // Every answer is durable, and there are no snapshots in the foreground.
  constexpr std::array kSettings =
      std::to_array<std::pair<std::string_view, std::string_view>>({{"save", ""},
                                                                    {"appendonly", "yes"},
                                                                    {"appendfsync", "always"},
                                                                    {"databases", "1"},
                                                                    {"maxmemory", "0"},
                                                                    {"timeout", "0"},
                                                                    {"maxmemory-policy", "noeviction"},
                                                                    {"cluster-enabled", "no"},
                                                                    {"requirepass", ""},
                                                                    {"tcp-keepalive", "60"},
                                                                    {"notify-keyspace-events", ""},
                                                                    {"lfu-decay-time", "1"}});
  std::string found;
  std::size_t count = 0;
  for (const auto& [setting, value] : kSettings) {
    const auto is_asked_for = [&](std::string_view pattern) { return is_like(setting, lower(pattern)); };
    if (!std::ranges::any_of(command.arguments().subspan(2), is_asked_for)) continue;
    add_bulk(found, setting);
    add_bulk(found, value);
    ++count;
  }
  say([&](std::string& out) {
    add_map(out, count, protocol_);
    out += found;
  });
  return true;
}

bool Session::command_table(const Command& command) {
  if (asked_count_ > 0) return false;
  const std::string_view verb = command.size() > 1 ? command[1] : "INFO";
  if (is_word(verb, "COUNT")) {
    say([](std::string& out) { add_integer(out, static_cast<std::int64_t>(commands().size())); });
    return true;
  }
  if (is_word(verb, "GETKEYS") && command.size() > 2) {
    const CommandFacts* facts = find_command(command[2]);
    if (facts == nullptr || !facts->takes(command.size() - 2))
      return say_error("ERR Invalid command specified");
    if (facts->first_key == 0) return say_error("ERR The command has no key arguments");
    const std::size_t last =
        facts->last_key < 0 ? command.size() - 3 : static_cast<std::size_t>(facts->last_key);
    const auto first = static_cast<std::size_t>(facts->first_key);
    const auto step = static_cast<std::size_t>(facts->key_step);
    say([&](std::string& out) {
      add_array(out, (last - first) / step + 1);
      for (std::size_t i = first; i <= last; i += step) add_bulk(out, command[2 + i]);
    });
    return true;
  }
  const bool tells_docs = is_word(verb, "DOCS");
  const bool lists = is_word(verb, "LIST");
  if (!tells_docs && !lists && !is_word(verb, "INFO"))
    return say_error(fmt::format(
        "ERR unknown subcommand '{}'. Write COMMAND [COUNT|LIST|INFO|DOCS|GETKEYS ...]", verb.substr(0, 64)));
  std::vector<const CommandFacts*> wanted;
  if (lists && command.size() > 2) {
    const auto is_named = [&](const CommandFilter& it) {
      return command.size() == 5 && is_word(command[3], it.word);
    };
    const auto filter = std::ranges::find_if(kCommandFilters, is_named);
    if (!is_word(command[2], "FILTERBY") || filter == kCommandFilters.end())
      return say_error("ERR syntax error");
    for (const CommandFacts& facts : commands())
      if (filter->leaves(facts, command[4])) wanted.push_back(&facts);
  } else if (command.size() > 2) {
    for (const std::string_view name : command.arguments().subspan(2)) {
      const CommandFacts* facts = find_command(name);
      if (facts != nullptr || !tells_docs) wanted.push_back(facts);
    }
  } else {
    for (const CommandFacts& facts : commands()) wanted.push_back(&facts);
  }
  say([&](std::string& out) {
    tells_docs ? add_map(out, wanted.size(), protocol_) : add_array(out, wanted.size());
    for (const CommandFacts* facts : wanted) {
      if (facts == nullptr) {
        add_nil(out, protocol_);
      } else if (lists) {
        add_bulk(out, facts->name);
      } else {
        tells_docs ? add_docs(out, *facts, protocol_) : add_info(out, *facts);
      }
    }
  });
  return true;
}

bool Session::time(const Command& /*command*/) {
  const std::int64_t microseconds = read_wall().ns / 1000;
  say([&](std::string& out) {
    add_array(out, 2);
    add_bulk(out, std::to_string(microseconds / 1'000'000));
    add_bulk(out, std::to_string(microseconds % 1'000'000));
  });
  return true;
}

bool Session::role(const Command& /*command*/) {
  const NodeStatus status = asks_.status();
  const NodeId leader = status.node.raft.leader;
  const auto index = static_cast<std::int64_t>(status.node.applied.value);
  if (leader == status.self) {
    say([&](std::string& out) {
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
  say([&](std::string& out) {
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
bool Session::topology(const Command& command) {
  const bool is_cluster = is_word(command[0], "CLUSTER");
  if (is_cluster && (is_word(command[1], "COUNTKEYSINSLOT") || is_word(command[1], "GETKEYSINSLOT")))
    return names_in_slot(command);
  std::string answer;
  const bool is_known = is_cluster ? add_cluster_answer(answer, command, asks_.status(), protocol_)
                                   : add_sentinel_answer(answer, command, asks_.status(), protocol_);
  if (!is_known) {
    return say_error(fmt::format("ERR unknown subcommand or wrong number of arguments for '{}'. Write {} {}",
                                 command[1].substr(0, 64), upper(command[0]),
                                 find_command(command[0])->arguments));
  }
  say([&](std::string& out) { out += answer; });
  return true;
}

bool Session::agree(const Command& /*command*/) { return say_ok(); }

bool Session::count_names(const Command& /*command*/) {
  if (asked_count_ > 0) return false;
  const auto count = static_cast<std::int64_t>(asks_.status().node.sequences);
  say([&](std::string& out) { add_integer(out, count); });
  return true;
}

bool Session::scan(const Command& command) {
  const auto cursor = read_integer(command[1]);
  if (!cursor || *cursor < 0) return say_error("ERR invalid cursor");
  auto options = read_scan_options(command);
  if (!options) return say_error("ERR syntax error");
  if (options->pattern.size() > kPatternBytesMax) return say_error(kPatternTooLong);
  std::optional<std::string> after;
  if (*cursor != 0) {
    const std::string* found = asks_.cursors().find(static_cast<std::uint64_t>(*cursor));
    if (found == nullptr)
      return say_error("ERR this cursor is not known any more, or of another node: begin with 0");
    after = *found;
  }
  if (options->is_of_other_type) {
    say([](std::string& out) {
      add_array(out, 2);
      add_bulk(out, "0");
      add_array(out, 0);
    });
    return true;
  }
  const auto pages =
      std::make_shared<NamePages>(std::move(options->pattern), options->page, NamePages::Until::PageEnd);
  return list(pages, pages->query(std::move(after)));
}

bool Session::keys(const Command& command) {
  constexpr std::uint64_t kPage = 1000;
  if (command[1].size() > kPatternBytesMax) return say_error(kPatternTooLong);
  const auto pages = std::make_shared<NamePages>(std::string(command[1]), kPage, NamePages::Until::End);
  return list(pages, pages->query(std::nullopt));
}

/// CLUSTER COUNTKEYSINSLOT slot, CLUSTER GETKEYSINSLOT slot count. The errors are Redis's.
bool Session::names_in_slot(const Command& command) {
  const bool counts = is_word(command[1], "COUNTKEYSINSLOT");
  const CommandFacts facts{.name = counts ? "cluster|countkeysinslot" : "cluster|getkeysinslot",
                           .arity = counts ? 3 : 4};
  if (!facts.takes(command.size())) return say_error(wrong_arity(facts));
  const auto slot = read_integer(command[2]);
  const auto count_max = counts ? std::optional(INT64_MAX) : read_integer(command[3]);
  if (!slot || !count_max) return say_error("ERR value is not an integer or out of range");
  if (*slot < 0 || *slot >= kSlots || *count_max < 0)
    return say_error(counts ? "ERR Invalid slot" : "ERR Invalid slot or number of keys");
  return list(std::make_shared<SlotNames>(static_cast<std::uint16_t>(*slot), *count_max,
                                          counts ? SlotNames::Tell::Count : SlotNames::Tell::Names),
              SlotNames::query(std::nullopt));
}

bool Session::list(std::shared_ptr<Continuation> then, machine::Query first) {
  if (asked_count_ > 0 || !asks_.may_list(shared_from_this())) return false;
  asked_kind_ = Kind::Look;
  asks_.ask({shared_from_this(), answers_.expect(), kWhole, Shape::Page, std::move(then)}, std::move(first),
            when_not_leader());
  ++asked_count_;
  return true;
}

}  // namespace pawl::real::resp
