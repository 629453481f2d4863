// The calls of bench/client_calls through hiredis. It speaks the protocol of tests/clients/README.md.

#include <hiredis/hiredis.h>

#include <algorithm>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace {

using Json = nlohmann::json;
using Words = std::vector<std::string_view>;
using Reply = std::unique_ptr<redisReply, decltype(&freeReplyObject)>;

constexpr std::string_view kSwap =
    "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end redis.call('set', KEYS[1], ARGV[2]) return 1";
constexpr std::string_view kUnlock =
    "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

std::string_view text_of(const redisReply& reply) { return {reply.str, reply.len}; }
std::span<redisReply*> elements_of(const redisReply& reply) { return {reply.element, reply.elements}; }
std::string_view field(const Json& in, const char* name) { return in.at(name).get_ref<const std::string&>(); }

class Redis {
 public:
  Json perform(const Json& in) {
    const std::string_view op = field(in, "op");
    if (op == "connect") return connect(in.at("endpoints").at(0));
    if (op == "get") return {{"value", text_of(*call({"GET", field(in, "key")}))}};
    if (op == "set") return {{"value", text_of(*call({"SET", field(in, "key"), field(in, "value")}))}};
    if (op == "create" || op == "next") return {{"value", call({"INCR", field(in, "name")})->integer}};
    if (op == "swap") {
      const Reply reply =
          call({"EVAL", kSwap, "1", field(in, "key"), field(in, "expected"), field(in, "value")});
      return {{"swapped", reply->integer == 1}};
    }
    if (op == "script")
      return {{"value",
               text_of(*call({"EVAL", field(in, "source"), "1", in.at("keys").at(0).get<std::string>()}))}};
    if (op == "scope") return lock_and_unlock(field(in, "name"), in.at("lease_ms").dump());
    if (op == "transfer") return transfer(field(in, "from"), field(in, "to"));
    if (op == "steps") return steps(in.at("steps"));
    if (op == "scan") return scan(std::string(field(in, "prefix")) + "*", in.at("page").dump());
    throw std::invalid_argument("unknown op");
  }

 private:
  using Writes = std::vector<std::pair<std::string_view, std::string>>;

  Json connect(const std::string& endpoint) {
    const std::size_t colon = endpoint.rfind(':');
    context_.reset(redisConnect(endpoint.substr(0, colon).c_str(), std::stoi(endpoint.substr(colon + 1))));
    return Json::object();
  }

  void send(const Words& words) {
    std::vector<const char*> starts;
    std::vector<std::size_t> sizes;
    for (const std::string_view word : words) {
      starts.push_back(word.data());  // NOLINT(bugprone-suspicious-stringview-data-usage): the size follows
      sizes.push_back(word.size());
    }
    redisAppendCommandArgv(context_.get(), static_cast<int>(words.size()), starts.data(), sizes.data());
  }

  Reply receive() {
    void* received = nullptr;
    if (redisGetReply(context_.get(), &received) != REDIS_OK) throw std::runtime_error(context_->errstr);
    Reply reply(static_cast<redisReply*>(received), freeReplyObject);
    if (reply->type == REDIS_REPLY_ERROR || reply->type == REDIS_REPLY_NIL)
      throw std::runtime_error("a command failed: " + std::string(text_of(*reply)));
    return reply;
  }

  Reply call(const Words& words) {
    send(words);
    return receive();
  }

  /// In one round trip.
  std::string watch_and_read(std::string_view key) {
    send({"WATCH", key});
    call({"GET", key});
    return std::string(text_of(*receive()));
  }

  /// In one round trip.
  void commit(const Writes& writes) {
    send({"MULTI"});
    for (const auto& [key, value] : writes) send({"SET", key, value});
    send({"EXEC"});
    for (std::size_t left = writes.size() + 2; left > 0; --left) receive();
  }

  Json lock_and_unlock(std::string_view name, const std::string& lease_ms) {
    call({"SET", name, "owner", "NX", "PX", lease_ms});
    call({"EVAL", kUnlock, "1", name, "owner"});
    return Json::object();
  }

  Json transfer(std::string_view from, std::string_view to) {
    commit({{from, std::to_string(std::stoll(watch_and_read(from)) - 1)},
            {to, std::to_string(std::stoll(watch_and_read(to)) + 1)}});
    return Json::object();
  }

  Json steps(const Json& all) {
    Json values = Json::array();
    Writes writes;
    for (const Json& step : all) {
      if (step.contains("value"))
        writes.emplace_back(field(step, "key"), field(step, "value"));
      else
        values.push_back(watch_and_read(field(step, "key")));
    }
    commit(writes);
    return {{"values", std::move(values)}};
  }

  Json scan(const std::string& pattern, const std::string& page) {
    std::vector<std::pair<std::string, std::string>> items;
    std::string cursor = "0";
    do {
      const Reply found = call({"SCAN", cursor, "MATCH", pattern, "COUNT", page});
      cursor = text_of(*elements_of(*found)[0]);
      Words words{"MGET"};
      for (const redisReply* key : elements_of(*elements_of(*found)[1])) words.push_back(text_of(*key));
      if (words.size() == 1) continue;
      const Reply values = call(words);
      for (std::size_t i = 1; i < words.size(); ++i)
        items.emplace_back(words[i], text_of(*elements_of(*values)[i - 1]));
    } while (cursor != "0");
    std::ranges::sort(items);
    return {{"items", items}};
  }

  std::unique_ptr<redisContext, decltype(&redisFree)> context_{nullptr, redisFree};
};

}  // namespace

int main() try {
  Redis redis;
  for (std::string line; std::getline(std::cin, line);) {
    const Json in = Json::parse(line);
    for (int left = in.value("repeat", 1); left > 1; --left) redis.perform(in);
    std::cout << Json{{"id", in.at("id")}, {"ok", redis.perform(in)}} << '\n' << std::flush;
  }
} catch (const std::exception& failure) {
  std::cerr << "hiredis_driver: " << failure.what() << '\n';
  return 1;
}
