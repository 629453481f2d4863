#include "real/edges/resp/commands.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace pawl::real::resp {
namespace {

// Those that are asked most stand first.
constexpr std::array kCommands = std::to_array<CommandFacts>({
    {"incr", -2, "write denyoom fast", 1, 1, 1, "string", "name [GUARD lock token]",
     "Allocates the next value; creates the sequence if it does not exist"},
    {"get", 2, "readonly fast", 1, 1, 1, "string", "name", "Returns the last allocated value, or nil"},
    {"incrby", -3, "write denyoom fast", 1, 1, 1, "string", "name n [GUARD lock token]",
     "Allocates n values and returns the last"},
    {"seq.next", -2, "write denyoom fast", 1, 1, 1, "sequence",
     "name [CREATE [INITIAL n]] [GUARD lock token] [KEY key]", "Allocates the next value of a sequence"},
    {"seq.reserve", -3, "write denyoom fast", 1, 1, 1, "sequence",
     "name count [CREATE [INITIAL n]] [GUARD lock token] [KEY key]",
     "Allocates a range and returns first, last, count, increment and revision"},
    {"seq.batch", -4, "write denyoom movablekeys", 2, 2, 2, "sequence",
     "n name count [name count ...] [CREATE] [GUARD lock token] [KEY key]",
     "Allocates from n sequences atomically and returns the last value of each"},
    {"seq.create", -2, "write denyoom fast", 1, 1, 1, "sequence",
     "name [INITIAL n] [INCREMENT n] [MIN n] [MAX n] [CYCLE] [CLOCK] [GUARD lock token] [KEY key]",
     "Creates a sequence whose first value is INITIAL (0) + INCREMENT (1). Returns 1 if created, 0 if it "
     "exists with the same parameters. CLOCK alone creates a timestamp sequence"},
    {"ts.next", -2, "write denyoom fast", 1, 1, 1, "sequence", "name [GUARD lock token] [KEY key]",
     "Allocates a strictly increasing timestamp in microseconds since 1970; creates the sequence if it does "
     "not exist"},
    {"seq.get", 2, "readonly fast", 1, 1, 1, "sequence", "name", "Returns all fields of a sequence"},
    {"seq.delete", -2, "write fast", 1, 1, 1, "sequence", "name [GUARD lock token] [KEY key]",
     "Deletes a sequence"},
    {"seq.alter", -3, "write denyoom fast", 1, 1, 1, "sequence",
     "name [RESTART n] [INCREMENT n] [MIN n] [MAX n] [CYCLE|NOCYCLE] [GUARD lock token] [KEY key]",
     "Changes a sequence's parameters; RESTART n makes n the next value"},
    {"seq.list", -1, "readonly", 0, 0, 0, "sequence", "[PREFIX prefix] [AFTER name] [LIMIT n] [WITHVALUES]",
     "Returns a cursor (empty at the end) and sequence names in byte order; WITHVALUES adds their last "
     "values"},
    {"lock.acquire", -3, "write denyoom blocking", 1, 1, 1, "lock",
     "name lease-ms [WAIT ms|QUEUE ms] [SHARED|SLOTS n] [OWNER name] [GUARD lock token] [KEY key]",
     "Acquires a lock and returns its fencing token. WAIT blocks until the lock is granted or fails with "
     "LOCKHELD. QUEUE joins the wait queue and returns at once. A waiter is removed on disconnect unless KEY "
     "or GUARD is given. GUARD attaches the lock to a session lock, with which it ends; the lease may then "
     "be 0"},
    {"lock.await", 3, "readonly blocking", 1, 1, 1, "lock", "name token",
     "Waits up to one second for a queued token; returns 1 if it holds the lock, 0 if it is still queued"},
    {"lock.renew", -4, "write fast", 1, 1, 1, "lock", "name token lease-ms [OWNER name] [KEY key]",
     "Renews the lease of a holder or waiter from now and returns the token; OWNER changes the owner name"},
    {"lock.release", -3, "write fast", 1, 1, 1, "lock", "name token [KEY key]",
     "Releases a lock or leaves its wait queue"},
    {"lock.get", -2, "readonly blocking", 1, 1, 1, "lock", "name [SEEN token owner]",
     "Returns the holder of a lock, or nil. SEEN waits up to one second for the holder to differ; token 0 "
     "means no holder"},
    {"lock.info", 2, "readonly", 1, 1, 1, "lock", "name",
     "Returns the holders and waiters of a lock, in the format of LOCK.LIST"},
    {"lock.list", -1, "readonly", 0, 0, 0, "lock", "[PREFIX prefix] [AFTER name token] [LIMIT n]",
     "Returns a cursor (empty at the end) and lock holders and waiters"},
    {"lease.grant", -3, "write denyoom fast", 1, 1, 1, "lock",
     "name lease-ms [OWNER name] [GUARD lock token] [KEY key]",
     "Grants a lease (an uncontended lock) and returns its token"},
    {"lease.keepalive", -4, "write fast", 2, -1, 2, "lock", "lease-ms name token [name token ...]",
     "Renews leases from now; returns 1 for each renewed lease and 0 for each that has ended"},
    {"lease.revoke", -3, "write fast", 1, 1, 1, "lock", "name token [KEY key]",
     "Revokes a lease and releases the locks attached to it"},
    {"lease.ttl", 2, "readonly fast", 1, 1, 1, "lock", "name",
     "Returns the remaining time of a lease in milliseconds, or -2 if it does not exist"},
    {"lease.list", -1, "readonly", 0, 0, 0, "lock", "[PREFIX prefix] [AFTER name token] [LIMIT n]",
     "Lists leases and locks; alias of LOCK.LIST"},
    {"seq.redirect", 2, "fast", 0, 0, 0, "sequence", "ON|OFF",
     "Sets whether a follower replies MOVED instead of forwarding requests to the leader"},
    {"del", -2, "write", 1, -1, 1, "generic", "name [name ...] [GUARD lock token]",
     "Deletes sequences and returns how many existed"},
    {"unlink", -2, "write fast", 1, -1, 1, "generic", "name [name ...] [GUARD lock token]",
     "Deletes sequences; alias of DEL"},
    {"exists", -2, "readonly fast", 1, -1, 1, "generic", "name [name ...]",
     "Returns how many of the named sequences exist"},
    {"touch", -2, "readonly fast", 1, -1, 1, "generic", "name [name ...]",
     "Returns how many of the named sequences exist; alias of EXISTS"},
    {"mget", -2, "readonly fast", 1, -1, 1, "string", "name [name ...]",
     "Returns the last allocated value of each sequence, or nil"},
    {"type", 2, "readonly fast", 1, 1, 1, "generic", "name",
     "Returns string if the sequence exists, otherwise none"},
    {"ttl", 2, "readonly fast", 1, 1, 1, "generic", "name",
     "Returns -1 (sequences do not expire), or -2 if the sequence does not exist"},
    {"pttl", 2, "readonly fast", 1, 1, 1, "generic", "name",
     "Returns -1 (sequences do not expire), or -2 if the sequence does not exist"},
    {"scan", -2, "readonly", 0, 0, 0, "generic", "cursor [MATCH pattern] [COUNT n] [TYPE string]",
     "Returns a cursor (0 at the end) and a page of sequence names"},
    {"keys", 2, "readonly", 0, 0, 0, "generic", "pattern", "Returns all sequence names that match a pattern"},
    {"dbsize", 1, "readonly fast", 0, 0, 0, "server", "",
     "Returns the number of sequences known to this node"},
    {"multi", 1, "noscript loading stale fast", 0, 0, 0, "transactions", "", "Begins a transaction"},
    {"exec", 1, "noscript loading stale", 0, 0, 0, "transactions", "",
     "Runs the queued commands atomically; on failure, changes nothing and returns EXECABORT"},
    {"discard", 1, "noscript loading stale fast", 0, 0, 0, "transactions", "",
     "Discards the queued commands of a transaction"},
    {"watch", -2, "noscript loading stale fast", 1, -1, 1, "transactions", "name [name ...]",
     "Makes EXEC do nothing and return nil if one of these sequences changes"},
    {"unwatch", 1, "noscript loading stale fast", 0, 0, 0, "transactions", "",
     "Stops watching all sequences"},
    {"ping", -1, "fast", 0, 0, 0, "connection", "[message]", "Returns PONG, or the message"},
    {"echo", 2, "loading stale fast", 0, 0, 0, "connection", "message", "Returns the message"},
    {"hello", -1, "noscript loading stale fast no_auth allow_busy", 0, 0, 0, "connection",
     "[version [AUTH user password] [SETNAME name]]",
     "Selects protocol version 2 or 3 and returns server information"},
    {"auth", -2, "noscript loading stale fast no_auth allow_busy", 0, 0, 0, "connection", "[user] password",
     "Returns OK for the user default; passwords are not supported"},
    {"select", 2, "loading stale fast", 0, 0, 0, "connection", "0", "Selects database 0, the only database"},
    {"client", -2, "noscript loading stale", 0, 0, 0, "connection", "HELP|subcommand [argument ...]",
     "Inspects and manages client connections"},
    {"subscribe", -2, "pubsub noscript loading stale", 0, 0, 0, "pubsub", "channel [channel ...]",
     "Subscribes to channels, for Sentinel clients; only +switch-master is published, on a leader change"},
    {"psubscribe", -2, "pubsub noscript loading stale", 0, 0, 0, "pubsub", "pattern [pattern ...]",
     "Subscribes to channel patterns; only +switch-master is published"},
    {"unsubscribe", -1, "pubsub noscript loading stale", 0, 0, 0, "pubsub", "[channel ...]",
     "Cancels channel subscriptions"},
    {"punsubscribe", -1, "pubsub noscript loading stale", 0, 0, 0, "pubsub", "[pattern ...]",
     "Cancels pattern subscriptions"},
    {"quit", -1, "noscript loading stale fast no_auth allow_busy", 0, 0, 0, "connection", "",
     "Closes the connection"},
    {"reset", 1, "noscript loading stale fast no_auth allow_busy", 0, 0, 0, "connection", "",
     "Resets the connection to its initial state"},
    {"info", -1, "loading stale", 0, 0, 0, "server", "[section ...]",
     "Returns the status and statistics of this node"},
    {"config", -2, "admin noscript loading stale", 0, 0, 0, "server", "GET pattern [pattern ...]",
     "Reports settings that Redis clients query; configure a node with flags or its configuration file"},
    {"command", -1, "loading stale", 0, 0, 0, "server", "[COUNT|LIST|INFO|DOCS|GETKEYS ...]",
     "Describes the supported commands"},
    {"time", 1, "loading stale fast", 0, 0, 0, "server", "",
     "Returns this node's time in seconds and microseconds"},
    {"role", 1, "noscript loading stale fast", 0, 0, 0, "server", "",
     "Returns master, or slave with the leader's address"},
    {"cluster", -2, "loading stale", 0, 0, 0, "cluster",
     "SLOTS|SHARDS|NODES|INFO|MYID|KEYSLOT name|COUNTKEYSINSLOT slot|GETKEYSINSLOT slot count",
     "Describes the cluster topology; each group's leader is the master of its slots"},
    {"readonly", 1, "loading stale fast", 0, 0, 0, "cluster", "",
     "Has no effect: every node returns current data"},
    {"readwrite", 1, "loading stale fast", 0, 0, 0, "cluster", "",
     "Accepted for compatibility; has no effect"},
    {"asking", 1, "fast", 0, 0, 0, "cluster", "", "Has no effect: slots never migrate"},
    {"sentinel", -2, "loading stale", 0, 0, 0, "server",
     "GET-MASTER-ADDR-BY-NAME name|MASTERS|MASTER name|REPLICAS name|SENTINELS name|CKQUORUM name|MYID",
     "Emulates Sentinel: reports the leader, under any master name, and the other nodes"},
});

// Those of one command stand together.
constexpr std::array kSubcommands = std::to_array<CommandFacts>({
    {"client|setname", 3, "noscript loading stale", 0, 0, 0, "connection", "name",
     "Sets the connection's name"},
    {"client|getname", 2, "noscript loading stale", 0, 0, 0, "connection", "",
     "Returns the connection's name, or nil"},
    {"client|id", 2, "noscript loading stale", 0, 0, 0, "connection", "", "Returns the connection's ID"},
    {"client|info", 2, "noscript loading stale", 0, 0, 0, "connection", "",
     "Returns this connection's line of CLIENT LIST"},
    {"client|list", -2, "noscript loading stale", 0, 0, 0, "connection", "[TYPE type|ID id [id ...]]",
     "Lists client connections, one per line"},
    {"client|kill", -3, "noscript loading stale", 0, 0, 0, "connection",
     "[address] [ID id] [ADDR address] [LADDR address] [TYPE type] [USER user] [SKIPME yes-or-no]",
     "Closes connections after sending their pending responses"},
    {"client|setinfo", 4, "noscript loading stale", 0, 0, 0, "connection", "attribute text",
     "Accepted for compatibility; the value is not stored"},
    {"client|no-evict", 3, "noscript loading stale", 0, 0, 0, "connection", "ON|OFF",
     "Accepted for compatibility; has no effect"},
    {"client|no-touch", 3, "noscript loading stale", 0, 0, 0, "connection", "ON|OFF",
     "Accepted for compatibility; has no effect"},
    {"client|tracking", -3, "noscript loading stale", 0, 0, 0, "connection", "OFF|ON [OPTIN|OPTOUT] [NOLOOP]",
     "Sets client tracking (requires HELLO 3); every read is invalidated at once, so no stale value is "
     "cached"},
    {"client|caching", 3, "noscript loading stale", 0, 0, 0, "connection", "YES|NO",
     "Sets whether the next command is tracked in OPTIN or OPTOUT mode"},
    {"client|trackinginfo", 2, "noscript loading stale", 0, 0, 0, "connection", "",
     "Returns the connection's tracking settings"},
    {"client|getredir", 2, "noscript loading stale", 0, 0, 0, "connection", "",
     "Returns 0 if tracking is on, otherwise -1"},
    {"client|help", 2, "noscript loading stale", 0, 0, 0, "connection", "", "Lists the CLIENT subcommands"},
    {"config|get", -3, "admin noscript loading stale", 0, 0, 0, "server", "pattern [pattern ...]",
     "Returns the settings that match the patterns"},
    {"config|resetstat", 2, "admin noscript loading stale", 0, 0, 0, "server", "",
     "Accepted for compatibility; has no effect"},
    {"command|count", 2, "loading stale", 0, 0, 0, "server", "",
     "Returns the number of commands, excluding subcommands"},
    {"command|list", -2, "loading stale", 0, 0, 0, "server", "[FILTERBY filter text]",
     "Lists command and subcommand names; the filters are MODULE, ACLCAT and PATTERN"},
    {"command|info", -2, "loading stale", 0, 0, 0, "server", "[command ...]",
     "Returns the arity, flags, key positions and subcommands of commands"},
    {"command|docs", -2, "loading stale", 0, 0, 0, "server", "[command ...]",
     "Returns the summary, arguments and subcommands of commands"},
    {"command|getkeys", -3, "loading stale", 0, 0, 0, "server", "command [argument ...]",
     "Returns the key names among a command's arguments"},
    {"cluster|slots", 2, "loading stale", 0, 0, 0, "cluster", "",
     "Returns slot ranges, each with its master and reachable replicas"},
    {"cluster|shards", 2, "loading stale", 0, 0, 0, "cluster", "",
     "Returns each master's slot ranges and nodes"},
    {"cluster|nodes", 2, "loading stale", 0, 0, 0, "cluster", "", "Lists the cluster's nodes, one per line"},
    {"cluster|info", 2, "loading stale", 0, 0, 0, "cluster", "",
     "Returns the cluster state, which is ok if every slot has a leader"},
    {"cluster|myid", 2, "loading stale", 0, 0, 0, "cluster", "", "Returns this node's ID"},
    {"cluster|keyslot", 3, "loading stale", 0, 0, 0, "cluster", "name",
     "Returns the Redis hash slot of a name"},
    {"cluster|countkeysinslot", 3, "loading stale", 0, 0, 0, "cluster", "slot",
     "Returns the number of sequences in a slot"},
    {"cluster|getkeysinslot", 4, "loading stale", 0, 0, 0, "cluster", "slot count",
     "Returns the names of the sequences in a slot"},
    {"sentinel|get-master-addr-by-name", 3, "loading stale", 0, 0, 0, "server", "name",
     "Returns the leader's host and port, or nil"},
    {"sentinel|masters", 2, "loading stale", 0, 0, 0, "server", "",
     "Describes the leader under the names mymaster and pawl"},
    {"sentinel|master", 3, "loading stale", 0, 0, 0, "server", "name", "Describes the leader"},
    {"sentinel|replicas", 3, "loading stale", 0, 0, 0, "server", "name", "Lists the followers"},
    {"sentinel|slaves", 3, "loading stale", 0, 0, 0, "server", "name",
     "Lists the followers; alias of SENTINEL REPLICAS"},
    {"sentinel|sentinels", 3, "loading stale", 0, 0, 0, "server", "name", "Lists all nodes except this one"},
    {"sentinel|ckquorum", 3, "loading stale", 0, 0, 0, "server", "name", "Returns OK if a leader is known"},
    {"sentinel|myid", 2, "loading stale", 0, 0, 0, "server", "", "Returns this node's ID"},
});

constexpr std::string_view kGrowOnly =
    "sequences cannot be decremented: use INCR, or reset with SEQ.ALTER name RESTART n";
constexpr std::string_view kSet =
    "sequences cannot be set: create one with SEQ.CREATE name INITIAL n, or reset one with SEQ.ALTER name "
    "RESTART n";
constexpr std::string_view kNoExpiry = "sequences do not expire: remove them with DEL";
constexpr std::string_view kNoFlush =
    "deleting all sequences at once is not supported: list them with SCAN and DEL them";

constexpr std::array kAdvices = std::to_array<Advice>({
    {"decr", kGrowOnly},
    {"decrby", kGrowOnly},
    {"incrbyfloat", "values are integers: use INCRBY"},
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
    {"rename", "sequences cannot be renamed"},
    {"eval", "scripts are not supported: use MULTI"},
    {"evalsha", "scripts are not supported: use MULTI"},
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
  return "ERR unknown command '" + std::string(name.substr(0, 64)) +
         "'; COMMAND DOCS lists the supported commands";
}

std::string wrong_arity(const CommandFacts& command) {
  std::string text = "ERR wrong number of arguments for '" + std::string(command.name) + "' command";
  if (command.group != "sequence") return text;
  return text + "; usage: " + upper(command.name) + " " + std::string(command.arguments);
}

std::string wrong_words(const Command& command) {
  const CommandFacts& facts = *find_command(command[0]);
  return "ERR wrong arguments: use " + upper(facts.name) + " " + std::string(facts.arguments);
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
