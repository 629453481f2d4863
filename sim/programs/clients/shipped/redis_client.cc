// A client of Redis, and of servers that speak its protocol: one server, Sentinel or Cluster.
// Names: redis
// Workloads: register cas-register delete-register set counter unique-ids queue lock bank list-append kafka
// Port: 6379
// Login: --password $REDIS_PASSWORD

#include <boost/crc.hpp>
#include <optional>

#include "sim/programs/clients/shipped/client_loop.h"
#include "sim/programs/requests/resp_item.h"

namespace pawl::sim::shipped {
namespace {

using Command = std::vector<std::string>;

/// A cluster keeps the keys that begin with it on one node, so that one operation can use several.
constexpr std::string_view kTag = "{pawl}";
/// In a cluster the set has so many keys.
constexpr int kSetParts = 8;
constexpr std::int64_t kSlots = 16'384;
constexpr int kReplyDepthMax = 16;
constexpr std::array kRefusals{"MISCONF", "MOVED",    "CLUSTERDOWN", "MASTERDOWN", "NOREPLICAS",
                               "OOM",     "READONLY", "LOADING",     "EXECABORT"};
constexpr const char* kCas =
    "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('set', KEYS[1], ARGV[2]) return 1 end";
constexpr const char* kAcquire =
    "if redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2]) then return redis.call('incr', KEYS[2]) end";
constexpr const char* kRelease =
    "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end";
constexpr const char* kTransfer =
    "if tonumber(redis.call('get', KEYS[1])) < tonumber(ARGV[1]) then return 0 end "
    "redis.call('decrby', KEYS[1], ARGV[1]) redis.call('incrby', KEYS[2], ARGV[1]) return 1";

struct ErrorReply : std::runtime_error {
  using std::runtime_error::runtime_error;
  bool starts_with(std::string_view word) const { return std::string_view(what()).starts_with(word); }
};

std::string tagged(std::string_view name) { return std::string(kTag).append(name); }

template <class Crc>
std::uint32_t checksum_of(std::string_view text) {
  Crc crc;
  crc.process_bytes(text.data(), text.size());
  return crc.checksum();
}

class Node {
 public:
  Node(const std::string& host, const std::string& port, const std::string& password)
      : connection_(host, port) {
    try {
      if (!password.empty()) call({"AUTH", password});
    } catch (const ErrorReply& error) {
      // A Sentinel often has no password, although its servers do.
      if (!std::string_view(error.what()).contains("without any password")) throw;
    }
    call({"PING"});
  }

  Json call(const Command& command) {
    connection_.send(bytes_of(command));
    return reply();
  }

  Json transaction(const std::vector<Command>& commands) {
    std::string request = bytes_of({"MULTI"});
    for (const Command& command : commands) request += bytes_of(command);
    connection_.send(request + bytes_of({"EXEC"}));
    try {
      reply();
    } catch (const ErrorReply& error) {
      throw std::runtime_error(std::string("the commands ran without a transaction: ") + error.what());
    }
    // A command that is refused now aborts all.
    for (std::size_t i = 0; i < commands.size(); ++i) reply();
    try {
      return reply();
    } catch (const ErrorReply& error) {
      if (error.starts_with("EXECABORT")) throw;
      throw std::runtime_error(std::string("a part of the transaction may have happened: ") + error.what());
    }
  }

 private:
  static std::string bytes_of(const Command& command) {
    std::string bytes = '*' + std::to_string(command.size()) + "\r\n";
    for (const std::string& word : command)
      bytes.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
    return bytes;
  }

  /// Its text is valid until the next one is read.
  external::RespItem read_item() {
    try {
      do {
        const std::string_view input = connection_.input();
        if (const auto item = input.empty() ? std::nullopt : external::read_resp_item(input)) {
          connection_.use(item->size);
          return *item;
        }
      } while (connection_.receive());
    } catch (const external::OtherProtocol&) {
      throw std::runtime_error("no reply of Redis: " + std::string(connection_.input().substr(0, 100)));
    }
    throw std::runtime_error("the server has closed the connection");
  }

  Json reply(int depth = 0) {
    const external::RespItem item = read_item();
    if (item.type == '-') throw ErrorReply(std::string(item.text));
    if (item.is_nil) return nullptr;
    if (item.type == ':') return number_in(item.text);
    if (!item.count) return item.text;
    if (depth == kReplyDepthMax) throw std::runtime_error("the reply is nested too deeply");
    Json items = Json::array();
    for (std::int64_t i = 0; i < *item.count; ++i) items.push_back(reply(depth + 1));
    return items;
  }

  TcpConnection connection_;
};

class Redis final : public Client {
 public:
  explicit Redis(const Options& options)
      : port_(value_of(options, "port", "6379")),
        password_(value_of(options, "password")),
        primary_name_(value_of(options, "sentinel")),
        sentinel_port_(value_of(options, "sentinel-port", "26379")),
        is_cluster_(options.contains("cluster")) {
    for (int part = 0; part < (is_cluster_ ? kSetParts : 1); ++part)
      set_keys_.push_back(is_cluster_ ? "set" + std::to_string(part) : tagged("set"));
  }

  void connect(const std::string& server) override {
    Address address{server, port_};
    ranges_.clear();
    if (is_cluster_) {
      for (const Json& range : node_at(address).call({"CLUSTER", "SLOTS"})) {
        const Json& host = range.at(2).at(0);
        ranges_.push_back(
            {range.at(0),
             range.at(1),
             {host.is_null() || word_of(host).empty() ? server : word_of(host), word_of(range.at(2).at(1))}});
      }
      return disconnect();
    }
    if (!primary_name_.empty() && std::ranges::count(split(variable("PAWL_REPLICAS"), ' '), server) == 0) {
      const Json primary =
          node_at({server, sentinel_port_}).call({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", primary_name_});
      if (!primary.is_array()) throw std::runtime_error("the Sentinel knows no primary " + primary_name_);
      address = {word_of(primary.at(0)), word_of(primary.at(1))};
      disconnect();
    }
    ranges_.push_back({0, kSlots, address});
  }

  void disconnect() override { nodes_.clear(); }

  void ask_member(const std::string& server) override {
    if (!is_cluster_ && primary_name_.empty()) return;
    Node* member = nullptr;
    try {
      member = &node_at({server, port_});
    } catch (const std::system_error& error) {
      if (error.code() != std::errc::connection_refused) throw;
      // A host may run only a Sentinel.
      member = &node_at({server, sentinel_port_});
    }
    if (is_cluster_ && !word_of(member->call({"CLUSTER", "INFO"})).contains("cluster_state:ok"))
      throw Refused("it says that the cluster is down");
    if (word_of(member->call({"INFO", "replication"})).contains("master_link_status:down"))
      throw Refused("it has no link to its primary");
  }

  Json call(const std::string& name, const Json& operation) override {
    try {
      return perform(name, operation);
    } catch (const ErrorReply& error) {
      if (std::ranges::none_of(kRefusals, [&](const char* word) { return error.starts_with(word); })) throw;
      throw HadNoEffect(error.what());
    }
  }

 private:
  /// A host and a port.
  using Address = std::pair<std::string, std::string>;
  struct SlotRange {
    std::int64_t first = 0;
    std::int64_t last = 0;
    Address node;
  };

  Node& node_at(const Address& address) {
    return nodes_.try_emplace(address, address.first, address.second, password_).first->second;
  }

  Node& node_of(std::string_view key) {
    const std::int64_t slot = checksum_of<boost::crc_optimal<16, 0x1021>>(
                                  key.starts_with(kTag) ? kTag.substr(1, kTag.size() - 2) : key) %
                              kSlots;
    try {
      for (const SlotRange& range : ranges_)
        if (range.first <= slot && slot <= range.last) return node_at(range.node);
    } catch (const std::runtime_error& error) {
      throw HadNoEffect(error.what());
    }
    throw HadNoEffect("no node has the slot " + std::to_string(slot));
  }

  /// The key is the second word.
  Json on_key(const Command& command) { return node_of(command[1]).call(command); }

  Json script(const char* text, const Command& keys, const Command& arguments) {
    Command command{"EVAL", text, std::to_string(keys.size())};
    for (const Command* words : {&keys, &arguments})
      command.insert(command.end(), words->begin(), words->end());
    return node_of(keys.front()).call(command);
  }

  Json perform(const std::string& name, const Json& operation) {
    const auto field = [&](const char* which) { return word_of(operation.at(which)); };
    const auto own_register = [&] { return is_cluster_ ? field("key") : tagged(field("key")); };
    if (name == "register read") return on_key({"GET", own_register()});
    if (name == "register write") return on_key({"SET", own_register(), field("value")});
    if (name == "register cas") return script(kCas, {own_register()}, {field("from"), field("to")}) == 1;
    if (name == "register delete") return on_key({"DEL", own_register()});
    if (name == "set add") return add_to_set(field("value"));
    if (name == "set read") return read_set();
    // Since Redis 7, this numbers the entries 0-1, 0-2 and so on.
    if (name == "kafka send")
      return offset_in(on_key({"XADD", "log" + field("key"), "0-*", "v", field("value")}));
    if (name == "kafka poll") return poll_logs(operation.at("offsets"));
    if (name == "counter add") return on_key({"INCRBY", tagged("counter"), field("value")});
    if (name == "counter read") return number_or_null(on_key({"GET", tagged("counter")}));
    if (name == "unique-ids generate") return on_key({"INCRBY", tagged("counter"), "1"});
    if (name == "queue enqueue") return on_key({"RPUSH", tagged("queue"), field("value")});
    if (name == "queue dequeue") return on_key({"LPOP", tagged("queue")});
    if (name == "lock acquire")
      return script(kAcquire, {tagged("lock"), tagged("token")}, {field("owner"), field("ttl_ms")});
    if (name == "lock release") return script(kRelease, {tagged("lock")}, {field("owner")});
    if (name == "bank open")
      return on_key(for_accounts("MSETNX", operation.at("accounts"), {field("value")}));
    if (name == "bank read") return read_balances(operation.at("accounts"));
    if (name == "bank transfer")
      return script(kTransfer, {tagged(field("from")), tagged(field("to"))}, {field("value")}) == 1;
    if (name == "list-append txn") return append_and_read(operation.at("value"));
    reject_command("there is no operation " + name);
  }

  static Json number_or_null(const Json& reply) {
    return reply.is_null() ? reply : Json(number_in(word_of(reply)));
  }
  static std::int64_t offset_in(const Json& entry_name) { return number_in(word_of(entry_name).substr(2)); }

  /// Each account is followed by `more`.
  static Command for_accounts(const char* verb, int count, const Command& more) {
    Command command{verb};
    for (int account = 0; account < count; ++account) {
      command.push_back(tagged(std::to_string(account)));
      command.insert(command.end(), more.begin(), more.end());
    }
    return command;
  }

  Json add_to_set(const std::string& value) {
    return on_key({"SADD", set_keys_[checksum_of<boost::crc_32_type>(value) % set_keys_.size()], value});
  }

  Json read_set() {
    Json all = Json::array();
    for (const std::string& key : set_keys_)
      for (Json& value : on_key({"SMEMBERS", key})) all.push_back(std::move(value));
    return all;
  }

  Json poll_logs(const Json& offsets) {
    Json logs = Json::object();
    for (const auto& [key, offset] : offsets.items()) {
      Json& log = logs[key] = Json::array();
      for (const Json& entry : on_key({"XRANGE", "log" + key, "0-" + word_of(offset), "+"}))
        log.push_back(Json::array({offset_in(entry.at(0)), entry.at(1).at(1)}));
    }
    return logs;
  }

  Json read_balances(int count) {
    Json balances = on_key(for_accounts("MGET", count, {}));
    for (Json& balance : balances) balance = number_or_null(balance);
    return balances;
  }

  Json append_and_read(Json steps) {
    std::vector<Command> commands;
    for (const Json& step : steps) {
      const std::string key = tagged(word_of(step.at(1)));
      commands.push_back(step.at(0) == "r" ? Command{"GET", key}
                                           : Command{"APPEND", key, ' ' + word_of(step.at(2))});
    }
    const Json results = node_of(kTag).transaction(commands);
    for (std::size_t i = 0; i < steps.size(); ++i)
      if (const Json& result = results.at(i); steps[i][0] == "r")
        steps[i][2] = split(result.is_null() ? "" : word_of(result), ' ');
    return steps;
  }

  std::string port_;
  std::string password_;
  /// Empty unless the servers' Sentinels are to be asked for the primary of this name.
  std::string primary_name_;
  std::string sentinel_port_;
  bool is_cluster_;
  std::vector<std::string> set_keys_;
  std::vector<SlotRange> ranges_;
  std::map<Address, Node> nodes_;
};

}  // namespace
}  // namespace pawl::sim::shipped

int main(int argc, char** argv) try {
  using namespace pawl::sim::shipped;
  Redis client(read_options(argc, argv, {"port", "password", "sentinel", "sentinel-port"}, {"cluster"}));
  serve(client);
} catch (const std::exception& error) {
  pawl::sim::shipped::reject_command(error.what());
}
