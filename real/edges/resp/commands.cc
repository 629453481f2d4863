#include "real/edges/resp/commands.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace pawl::real::resp {
namespace {

// Those that are asked most stand first.
constexpr std::array kCommands = std::to_array<CommandFacts>({
    {"incr", -2, "write denyoom fast", 1, 1, 1, "string", "name [GUARD lock token]",
     "The next number; makes the sequence if there is none"},
    {"get", 2, "readonly fast", 1, 1, 1, "string", "name", "The last number handed out, or nil"},
    {"incrby", -3, "write denyoom fast", 1, 1, 1, "string", "name n [GUARD lock token]",
     "Reserves n numbers and answers the last"},
    {"seq.next", -2, "write denyoom fast", 1, 1, 1, "sequence",
     "name [CREATE [INITIAL n]] [GUARD lock token] [KEY key]", "The next number"},
    {"seq.reserve", -3, "write denyoom fast", 1, 1, 1, "sequence",
     "name count [CREATE [INITIAL n]] [GUARD lock token] [KEY key]",
     "A range of numbers: first, last, count, increment, revision"},
    {"seq.batch", -4, "write denyoom movablekeys", 2, 2, 2, "sequence",
     "n name count [name count ...] [CREATE] [GUARD lock token] [KEY key]",
     "Numbers of n sequences in one entry, all or nothing: of each the last one"},
    {"seq.create", -2, "write denyoom fast", 1, 1, 1, "sequence",
     "name [INITIAL n] [INCREMENT n] [MIN n] [MAX n] [CYCLE] [CLOCK] [GUARD lock token] [KEY key]",
     "Makes a sequence whose first number is INITIAL (0) + INCREMENT (1): 1 if it is new, 0 if it was there "
     "so. With CLOCK alone its numbers are times"},
    {"ts.next", -2, "write denyoom fast", 1, 1, 1, "sequence", "name [GUARD lock token] [KEY key]",
     "A time, in microseconds since 1970, larger than every earlier one of that sequence; makes it if there "
     "is none"},
    {"seq.get", 2, "readonly fast", 1, 1, 1, "sequence", "name", "A sequence with all its fields"},
    {"seq.delete", -2, "write fast", 1, 1, 1, "sequence", "name [GUARD lock token] [KEY key]",
     "Removes a sequence"},
    {"seq.alter", -3, "write denyoom fast", 1, 1, 1, "sequence",
     "name [RESTART n] [INCREMENT n] [MIN n] [MAX n] [CYCLE|NOCYCLE] [GUARD lock token] [KEY key]",
     "Gives a sequence other parameters; after RESTART n the next number is n"},
    {"seq.list", -1, "readonly", 0, 0, 0, "sequence", "[PREFIX prefix] [AFTER name] [LIMIT n] [WITHVALUES]",
     "Where to go on (empty: nowhere), and the names in byte order; WITHVALUES each with its last number"},
    {"lock.acquire", -3, "write denyoom blocking", 1, 1, 1, "lock",
     "name lease-ms [WAIT ms|QUEUE ms] [SHARED|SLOTS n] [OWNER name] [GUARD lock token] [KEY key]",
     "Takes a lock that nobody holds: its token, larger than every earlier one. With WAIT: when its turn has "
     "come, or LOCKHELD. With QUEUE: at once, and a place in line. The place ends with the connection unless "
     "KEY or GUARD is there. With GUARD it ends with that one, its session, and its lease may be 0"},
    {"lock.await", 3, "readonly blocking", 1, 1, 1, "lock", "name token",
     "1: it is held under that token; 0: still in line, told after a second at most"},
    {"lock.renew", -4, "write fast", 1, 1, 1, "lock", "name token lease-ms [OWNER name] [KEY key]",
     "Goes on holding it, or waiting, for a lease that begins now: the token. With OWNER under another name"},
    {"lock.release", -3, "write fast", 1, 1, 1, "lock", "name token [KEY key]",
     "Gives it back, or leaves the line: OK"},
    {"lock.get", -2, "readonly blocking", 1, 1, 1, "lock", "name [SEEN token owner]",
     "Who holds it, or nil. With SEEN when that is another one, or after a second at most; token 0: nobody"},
    {"lock.info", 2, "readonly", 1, 1, 1, "lock", "name",
     "Who holds it and who waits for it, as LOCK.LIST tells them"},
    {"lock.list", -1, "readonly", 0, 0, 0, "lock", "[PREFIX prefix] [AFTER name token] [LIMIT n]",
     "Where to go on (empty: nowhere), and who holds locks and who waits for them"},
    {"lease.grant", -3, "write denyoom fast", 1, 1, 1, "lock",
     "name lease-ms [OWNER name] [GUARD lock token] [KEY key]",
     "A lease is a lock that nobody else wants: its token"},
    {"lease.keepalive", -4, "write fast", 2, -1, 2, "lock", "lease-ms name token [name token ...]",
     "Leases go on from now: for each 1, or 0 if it is over"},
    {"lease.revoke", -3, "write fast", 1, 1, 1, "lock", "name token [KEY key]",
     "Ends a lease, and the locks that were taken under it: OK"},
    {"lease.ttl", 2, "readonly fast", 1, 1, 1, "lock", "name",
     "How many ms a lease goes on unless it is kept alive, or -2 if there is none"},
    {"lease.list", -1, "readonly", 0, 0, 0, "lock", "[PREFIX prefix] [AFTER name token] [LIMIT n]",
     "The same as LOCK.LIST"},
    {"seq.redirect", 2, "fast", 0, 0, 0, "sequence", "ON|OFF",
     "Whether a node that does not lead answers MOVED instead of bringing requests to the leader"},
    {"del", -2, "write", 1, -1, 1, "generic", "name [name ...] [GUARD lock token]",
     "Removes sequences: how many there were"},
    {"unlink", -2, "write fast", 1, -1, 1, "generic", "name [name ...] [GUARD lock token]",
     "The same as DEL"},
    {"exists", -2, "readonly fast", 1, -1, 1, "generic", "name [name ...]",
     "How many of the names are there"},
    {"touch", -2, "readonly fast", 1, -1, 1, "generic", "name [name ...]", "The same as EXISTS"},
    {"mget", -2, "readonly fast", 1, -1, 1, "string", "name [name ...]", "The last number of each, or nil"},
    {"type", 2, "readonly fast", 1, 1, 1, "generic", "name", "string if it is there, or none"},
    {"ttl", 2, "readonly fast", 1, 1, 1, "generic", "name",
     "-1 (sequences do not expire), or -2 if there is none"},
    {"pttl", 2, "readonly fast", 1, 1, 1, "generic", "name", "The same as TTL"},
    {"scan", -2, "readonly", 0, 0, 0, "generic", "cursor [MATCH pattern] [COUNT n] [TYPE string]",
     "Names, page by page: where to go on (0: nowhere), and the names"},
    {"keys", 2, "readonly", 0, 0, 0, "generic", "pattern", "All names that fit"},
    {"dbsize", 1, "readonly fast", 0, 0, 0, "server", "",
     "How many sequences there are, as far as this node knows"},
    {"multi", 1, "noscript loading stale fast", 0, 0, 0, "transactions", "", "Begins a transaction"},
    {"exec", 1, "noscript loading stale", 0, 0, 0, "transactions", "",
     "Does what was queued as one: all of it, or nothing and EXECABORT"},
    {"discard", 1, "noscript loading stale fast", 0, 0, 0, "transactions", "", "Forgets what was queued"},
    {"watch", -2, "noscript loading stale fast", 1, -1, 1, "transactions", "name [name ...]",
     "EXEC does nothing (nil) if one of them has changed by then"},
    {"unwatch", 1, "noscript loading stale fast", 0, 0, 0, "transactions", "", "Forgets what was watched"},
    {"ping", -1, "fast", 0, 0, 0, "connection", "[message]", "PONG, or the message"},
    {"echo", 2, "loading stale fast", 0, 0, 0, "connection", "message", "The message"},
    {"hello", -1, "noscript loading stale fast no_auth allow_busy", 0, 0, 0, "connection",
     "[version [AUTH user password] [SETNAME name]]",
     "Chooses the version of the protocol, 2 or 3, and says who answers"},
    {"auth", -2, "noscript loading stale fast no_auth allow_busy", 0, 0, 0, "connection", "[user] password",
     "OK for the user default: there are no passwords yet"},
    {"select", 2, "loading stale fast", 0, 0, 0, "connection", "0", "There is one database"},
    {"client", -2, "noscript loading stale", 0, 0, 0, "connection", "HELP|subcommand [argument ...]",
     "What connections say of themselves and of others"},
    {"subscribe", -2, "pubsub noscript loading stale", 0, 0, 0, "pubsub", "channel [channel ...]",
     "For clients in Sentinel mode: nothing is published but +switch-master, when another node leads"},
    {"psubscribe", -2, "pubsub noscript loading stale", 0, 0, 0, "pubsub", "pattern [pattern ...]",
     "The same as SUBSCRIBE"},
    {"unsubscribe", -1, "pubsub noscript loading stale", 0, 0, 0, "pubsub", "[channel ...]",
     "Ends what SUBSCRIBE began"},
    {"punsubscribe", -1, "pubsub noscript loading stale", 0, 0, 0, "pubsub", "[pattern ...]",
     "Ends what PSUBSCRIBE began"},
    {"quit", -1, "noscript loading stale fast no_auth allow_busy", 0, 0, 0, "connection", "",
     "Ends the connection"},
    {"reset", 1, "noscript loading stale fast no_auth allow_busy", 0, 0, 0, "connection", "",
     "Makes the connection as it began"},
    {"info", -1, "loading stale", 0, 0, 0, "server", "[section ...]", "How this node stands"},
    {"config", -2, "admin noscript loading stale", 0, 0, 0, "server", "GET pattern [pattern ...]",
     "What clients of Redis ask for; a node is configured by its flags and its file"},
    {"command", -1, "loading stale", 0, 0, 0, "server", "[COUNT|LIST|INFO|DOCS|GETKEYS ...]", "This table"},
    {"time", 1, "loading stale fast", 0, 0, 0, "server", "", "This node's clock: seconds and microseconds"},
    {"role", 1, "noscript loading stale fast", 0, 0, 0, "server", "",
     "master, or slave with where its leader is"},
    {"cluster", -2, "loading stale", 0, 0, 0, "cluster",
     "SLOTS|SHARDS|NODES|INFO|MYID|KEYSLOT name|COUNTKEYSINSLOT slot|GETKEYSINSLOT slot count",
     "Who leads has the slots: with one group all, and the others are its replicas"},
    {"readonly", 1, "loading stale fast", 0, 0, 0, "cluster", "", "OK: every node answers with the newest"},
    {"readwrite", 1, "loading stale fast", 0, 0, 0, "cluster", "", "OK"},
    {"asking", 1, "fast", 0, 0, 0, "cluster", "", "OK: no slot is ever on its way"},
    {"sentinel", -2, "loading stale", 0, 0, 0, "server",
     "GET-MASTER-ADDR-BY-NAME name|MASTERS|MASTER name|REPLICAS name|SENTINELS name|CKQUORUM name|MYID",
     "What a Sentinel tells: who leads, under any name, and who else there is"},
});

// Those of one command stand together.
constexpr std::array kSubcommands = std::to_array<CommandFacts>({
    {"client|setname", 3, "noscript loading stale", 0, 0, 0, "connection", "name", "Names the connection"},
    {"client|getname", 2, "noscript loading stale", 0, 0, 0, "connection", "", "Its name, or nil"},
    {"client|id", 2, "noscript loading stale", 0, 0, 0, "connection", "", "Its number"},
    {"client|info", 2, "noscript loading stale", 0, 0, 0, "connection", "", "Its line of CLIENT LIST"},
    {"client|list", -2, "noscript loading stale", 0, 0, 0, "connection", "[TYPE type|ID id [id ...]]",
     "A line for each connection"},
    {"client|kill", -3, "noscript loading stale", 0, 0, 0, "connection",
     "[address] [ID id] [ADDR address] [LADDR address] [TYPE type] [USER user] [SKIPME yes-or-no]",
     "Ends connections, once their answers have gone out"},
    {"client|setinfo", 4, "noscript loading stale", 0, 0, 0, "connection", "attribute text",
     "OK; nothing is kept"},
    {"client|no-evict", 3, "noscript loading stale", 0, 0, 0, "connection", "ON|OFF",
     "OK; it changes nothing"},
    {"client|no-touch", 3, "noscript loading stale", 0, 0, 0, "connection", "ON|OFF",
     "OK; it changes nothing"},
    {"client|tracking", -3, "noscript loading stale", 0, 0, 0, "connection", "OFF|ON [OPTIN|OPTOUT] [NOLOOP]",
     "After HELLO 3: each read is followed by the invalidation of its names, so nothing stale is cached"},
    {"client|caching", 3, "noscript loading stale", 0, 0, 0, "connection", "YES|NO",
     "Whether the next command is tracked, under OPTIN or OPTOUT"},
    {"client|trackinginfo", 2, "noscript loading stale", 0, 0, 0, "connection", "",
     "How the connection is tracked"},
    {"client|getredir", 2, "noscript loading stale", 0, 0, 0, "connection", "",
     "0 if it is tracked, else -1"},
    {"client|help", 2, "noscript loading stale", 0, 0, 0, "connection", "", "These subcommands"},
    {"config|get", -3, "admin noscript loading stale", 0, 0, 0, "server", "pattern [pattern ...]",
     "The settings that fit"},
    {"config|resetstat", 2, "admin noscript loading stale", 0, 0, 0, "server", "", "OK; it changes nothing"},
    {"command|count", 2, "loading stale", 0, 0, 0, "server", "",
     "How many commands there are, without subcommands"},
    {"command|list", -2, "loading stale", 0, 0, 0, "server", "[FILTERBY filter text]",
     "Their names, and those of subcommands; the filters are MODULE, ACLCAT and PATTERN"},
    {"command|info", -2, "loading stale", 0, 0, 0, "server", "[command ...]",
     "Arity, flags, where the names stand, subcommands"},
    {"command|docs", -2, "loading stale", 0, 0, 0, "server", "[command ...]",
     "Summary, arguments, subcommands"},
    {"command|getkeys", -3, "loading stale", 0, 0, 0, "server", "command [argument ...]",
     "The names among the arguments"},
    {"cluster|slots", 2, "loading stale", 0, 0, 0, "cluster", "",
     "Ranges of slots, each with its master and the replicas that can be reached"},
    {"cluster|shards", 2, "loading stale", 0, 0, 0, "cluster", "", "The same by masters, with all nodes"},
    {"cluster|nodes", 2, "loading stale", 0, 0, 0, "cluster", "", "A line for each node"},
    {"cluster|info", 2, "loading stale", 0, 0, 0, "cluster", "", "ok if every slot has a leader"},
    {"cluster|myid", 2, "loading stale", 0, 0, 0, "cluster", "", "This node's id"},
    {"cluster|keyslot", 3, "loading stale", 0, 0, 0, "cluster", "name", "The slot by Redis's formula"},
    {"cluster|countkeysinslot", 3, "loading stale", 0, 0, 0, "cluster", "slot", "How many sequences it has"},
    {"cluster|getkeysinslot", 4, "loading stale", 0, 0, 0, "cluster", "slot count", "Their names"},
    {"sentinel|get-master-addr-by-name", 3, "loading stale", 0, 0, 0, "server", "name",
     "Host and port of the leader, or nil"},
    {"sentinel|masters", 2, "loading stale", 0, 0, 0, "server", "", "The leader, as mymaster and as pawl"},
    {"sentinel|master", 3, "loading stale", 0, 0, 0, "server", "name", "The leader"},
    {"sentinel|replicas", 3, "loading stale", 0, 0, 0, "server", "name", "The others"},
    {"sentinel|slaves", 3, "loading stale", 0, 0, 0, "server", "name", "The same as REPLICAS"},
    {"sentinel|sentinels", 3, "loading stale", 0, 0, 0, "server", "name", "All nodes but this one"},
    {"sentinel|ckquorum", 3, "loading stale", 0, 0, 0, "server", "name", "OK if a leader is known"},
    {"sentinel|myid", 2, "loading stale", 0, 0, 0, "server", "", "This node's id"},
});

constexpr std::string_view kGrowOnly =
    "numbers only grow: take them with INCR, or set the sequence back with SEQ.ALTER name RESTART n";
constexpr std::string_view kSet =
    "a sequence is not written: make one with SEQ.CREATE name INITIAL n, set one back with SEQ.ALTER name "
    "RESTART n";
constexpr std::string_view kNoExpiry = "sequences do not expire: remove them with DEL";
constexpr std::string_view kNoFlush =
    "nothing removes all sequences at once: list them with SCAN and DEL them";

constexpr std::array kAdvices = std::to_array<Advice>({
    {"decr", kGrowOnly},
    {"decrby", kGrowOnly},
    {"incrbyfloat", "numbers are whole: use INCRBY"},
    {"set", kSet},
    {"setnx", kSet},
    {"setex", kSet},
    {"psetex", kSet},
    {"getset", kSet},
    {"mset", kSet},
    {"msetnx", kSet},
    {"append", kSet},
    {"setrange", kSet},
    {"getdel", "use GET and then DEL in a MULTI"},
    {"expire", kNoExpiry},
    {"pexpire", kNoExpiry},
    {"expireat", kNoExpiry},
    {"pexpireat", kNoExpiry},
    {"persist", kNoExpiry},
    {"flushall", kNoFlush},
    {"flushdb", kNoFlush},
    {"rename", "sequences keep their names"},
    {"eval", "scripts are not served: use MULTI"},
    {"evalsha", "scripts are not served: use MULTI"},
});

bool is_in_set(char c, std::string_view set) {
  bool is_found = false;
  for (std::size_t i = 0; i < set.size(); ++i) {
    if (set[i] == '\\' && i + 1 < set.size()) {
      is_found = is_found || set[++i] == c;
    } else if (i + 2 < set.size() && set[i + 1] == '-') {
      is_found = is_found || (std::min(set[i], set[i + 2]) <= c && c <= std::max(set[i], set[i + 2]));
      i += 2;
    } else {
      is_found = is_found || set[i] == c;
    }
  }
  return is_found;
}

/// What a pattern begins with, if it is not a star: how long that is, and whether `c` fits it.
struct Element {
  std::size_t length = 1;
  bool fits = false;
};

Element first_of(std::string_view pattern, char c) {
  if (pattern.front() == '?') return {1, true};
  if (pattern.front() == '\\' && pattern.size() > 1) return {2, pattern[1] == c};
  if (pattern.front() != '[') return {1, pattern.front() == c};
  std::size_t end = 1;
  while (end < pattern.size() && pattern[end] != ']') end += pattern[end] == '\\' ? 2 : 1;
  std::string_view set = pattern.substr(1, std::min(end, pattern.size()) - 1);
  const bool is_inverted = set.starts_with('^');
  if (is_inverted) set.remove_prefix(1);
  return {std::min(end + 1, pattern.size()), is_in_set(c, set) != is_inverted};
}

}  // namespace

std::span<const CommandFacts> commands() { return kCommands; }
std::span<const CommandFacts> subcommands() { return kSubcommands; }
std::span<const Advice> advices() { return kAdvices; }

const CommandFacts* find_command(std::string_view name) {
  const auto is_it = [&](const CommandFacts& facts) {
    return name.size() == facts.name.size() &&
           std::ranges::equal(name, facts.name, [](char a, char b) { return a == b || (a ^ 0x20) == b; });
  };
  const auto found = std::ranges::find_if(kCommands, is_it);
  return found == kCommands.end() ? nullptr : &*found;
}

std::span<const CommandFacts> subcommands_of(const CommandFacts& command) {
  const auto is_its = [&](const CommandFacts& it) {
    return it.name.starts_with(command.name) && it.name.substr(command.name.size()).starts_with('|');
  };
  const auto first = std::ranges::find_if(kSubcommands, is_its);
  return {first, std::find_if_not(first, kSubcommands.end(), is_its)};
}

const CommandFacts* find_subcommand(const CommandFacts& command, std::string_view word) {
  for (const CommandFacts& it : subcommands_of(command)) {
    const std::string_view name = it.name.substr(command.name.size() + 1);
    if (name.size() == word.size() && name == lower(word)) return &it;
  }
  return nullptr;
}

std::vector<std::string_view> names_among(std::span<const std::string_view> words,
                                          const CommandFacts& command) {
  std::vector<std::string_view> names;
  if (command.first_key == 0) return names;
  const auto first = static_cast<std::size_t>(command.first_key);
  std::int64_t count = command.last_key < 0 ? INT64_MAX : 1;
  if (command.has_flag("movablekeys")) count = read_integer(words[first - 1]).value_or(0);
  for (std::size_t at = first; at < words.size() && std::ssize(names) < count;
       at += static_cast<std::size_t>(command.key_step))
    names.push_back(words[at]);
  return names;
}

std::string unknown_command(std::string_view name) {
  const std::string word = lower(name.substr(0, 64));
  const auto advice = std::ranges::find(kAdvices, word, &Advice::name);
  if (advice != kAdvices.end())
    return "ERR unknown command '" + std::string(name) + "': " + std::string(advice->text);
  return "ERR unknown command '" + std::string(name.substr(0, 64)) + "'; COMMAND DOCS lists what there is";
}

std::string wrong_arity(const CommandFacts& command) {
  std::string text = "ERR wrong number of arguments for '" + std::string(command.name) + "' command";
  if (command.group != "sequence") return text;
  return text + "; write " + upper(command.name) + " " + std::string(command.arguments);
}

std::string wrong_words(const Command& command) {
  const CommandFacts& facts = *find_command(command[0]);
  return "ERR wrong arguments: write " + upper(facts.name) + " " + std::string(facts.arguments);
}

bool is_word(std::string_view word, std::string_view upper) {
  if (word.size() != upper.size()) return false;
  for (std::size_t i = 0; i < word.size(); ++i) {
    const char c = word[i] >= 'a' && word[i] <= 'z' ? static_cast<char>(word[i] - 'a' + 'A') : word[i];
    if (c != upper[i]) return false;
  }
  return true;
}

std::string lower(std::string_view word) {
  std::string text(word);
  for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return text;
}

std::string upper(std::string_view word) {
  std::string text(word);
  for (char& c : text) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return text;
}

std::optional<std::int64_t> read_integer(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size() || text.empty()) return std::nullopt;
  return number;
}

/// One way back is enough: what an earlier star could take, the newest can, too.
bool is_like(std::string_view text, std::string_view pattern) {
  std::size_t at = 0;
  std::size_t wanted = 0;
  std::size_t star = std::string_view::npos;
  std::size_t star_at = 0;
  while (at < text.size()) {
    if (wanted < pattern.size() && pattern[wanted] == '*') {
      star = wanted++;
      star_at = at;
      continue;
    }
    const Element element = wanted < pattern.size() ? first_of(pattern.substr(wanted), text[at]) : Element{};
    if (element.fits) {
      wanted += element.length;
      ++at;
    } else if (star != std::string_view::npos) {
      wanted = star + 1;
      at = ++star_at;
    } else {
      return false;
    }
  }
  while (wanted < pattern.size() && pattern[wanted] == '*') ++wanted;
  return wanted == pattern.size();
}

}  // namespace pawl::real::resp
