#include "sim/programs/maelstrom/services.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "sim/programs/base/json.h"

namespace pawl::sim::external {
namespace {

struct KeyOutcome {
  Json reply;
  /// Points into the request; null: nothing is stored.
  const Json* stored = nullptr;
};

/// `current` is null if the key does not exist.
KeyOutcome apply_to_key(const Json& request, const Json* current) {
  const Json& type = member(request, "type");
  if (type == "write") return {{{"type", "write_ok"}}, &member(request, "value")};
  if (type != "read" && type != "cas")
    return {error_body(kNotSupported, "this service supports read, write and cas")};
  const bool creates = type == "cas" && member(request, "create_if_not_exists") == true;
  if (current == nullptr && !creates) return {error_body(kKeyDoesNotExist, "key does not exist")};
  if (type == "read") return {{{"type", "read_ok"}, {"value", *current}}};
  if (current == nullptr || *current == member(request, "from"))
    return {{{"type", "cas_ok"}}, &member(request, "to")};
  return {error_body(kPreconditionFailed, fmt::format("current value {} is not {}", json_of(*current),
                                                      json_of(member(request, "from"))))};
}

std::string key_text(const Json& request) { return json_of(member(request, "key")); }

class LinearizableStore {
 public:
  Json handle(const Json& request) {
    const std::string key = key_text(request);
    const auto found = values_.find(key);
    KeyOutcome outcome = apply_to_key(request, found == values_.end() ? nullptr : &found->second);
    if (outcome.stored != nullptr) values_[key] = *outcome.stored;
    return std::move(outcome.reply);
  }

 private:
  std::map<std::string, Json> values_;
};

/// A request that changes nothing may see an older state, but none older than its client has seen before.
class SequentialStore {
 public:
  Json handle(const Json& request, const std::string& client, Stream& choices) {
    std::map<std::uint64_t, Json>& versions = values_[key_text(request)];
    const auto value_at = [&](std::uint64_t version) {
      const auto after = versions.upper_bound(version);
      return after == versions.begin() ? nullptr : &std::prev(after)->second;
    };
    std::uint64_t& seen = seen_[client];
    seen = newest_ - choices.choose("seq-kv.lag", std::min(newest_ - seen, kLagMax) + 1, 0);
    const Json* old = value_at(seen);
    KeyOutcome outcome = apply_to_key(request, old);
    if (outcome.stored == nullptr || (old != nullptr && *old == *outcome.stored))
      return std::move(outcome.reply);
    outcome = apply_to_key(request, value_at(newest_));
    seen = ++newest_;
    if (outcome.stored != nullptr) versions[newest_] = *outcome.stored;
    return std::move(outcome.reply);
  }

 private:
  static constexpr std::uint64_t kLagMax = 31;

  std::map<std::string, std::map<std::uint64_t, Json>> values_;
  std::map<std::string, std::uint64_t> seen_;
  std::uint64_t newest_ = 0;
};

/// Two replicas with Lamport clocks. Each request goes to one of them, and they merge now and then.
class LastWriteWinsStore {
 public:
  Json handle(const Json& request, Stream& choices) {
    if (choices.chance("lww-kv.merge", 250'000)) {
      const std::uint64_t from = choices.choose("lww-kv.merge_from", 2, 0);
      merge(replicas_[from], replicas_[1 - from]);
    }
    Replica& replica = replicas_[choices.choose("lww-kv.replica", 2, 0)];
    const std::string key = key_text(request);
    const auto found = replica.values.find(key);
    KeyOutcome outcome =
        apply_to_key(request, found == replica.values.end() ? nullptr : &found->second.value);
    // Each replica has its own timestamps, so there are no ties.
    if (outcome.stored != nullptr)
      replica.values[key] = {++replica.clock * 2 + (&replica == &replicas_[1] ? 1 : 0), *outcome.stored};
    return std::move(outcome.reply);
  }

 private:
  struct Stamped {
    std::uint64_t timestamp = 0;
    Json value;
  };
  struct Replica {
    std::uint64_t clock = 0;
    std::map<std::string, Stamped> values;
  };

  static void merge(const Replica& from, Replica& to) {
    to.clock = std::max(to.clock, from.clock);
    for (const auto& [key, stamped] : from.values)
      if (Stamped& own = to.values[key]; own.timestamp < stamped.timestamp) own = stamped;
  }

  std::array<Replica, 2> replicas_;
};

class AllServices {
 public:
  Message operator()(const Message& request, Stream& choices) {
    const Json body = body_of(request);
    Json reply;
    if (request.destination == "lin-kv")
      reply = linearizable_.handle(body);
    else if (request.destination == "seq-kv")
      reply = sequential_.handle(body, request.source, choices);
    else if (request.destination == "lww-kv")
      reply = last_write_wins_.handle(body, choices);
    else if (request.type == "ts")
      reply = {{"type", "ts_ok"}, {"ts", next_timestamp_++}};
    else
      reply = error_body(kNotSupported, "this service supports ts");
    reply["in_reply_to"] = member(body, "msg_id");
    return make_message(request.destination, request.source, reply);
  }

 private:
  LinearizableStore linearizable_;
  SequentialStore sequential_;
  LastWriteWinsStore last_write_wins_;
  std::uint64_t next_timestamp_ = 0;
};

}  // namespace

bool is_service(std::string_view name) {
  return name == "lin-kv" || name == "seq-kv" || name == "lww-kv" || name == "lin-tso";
}

Services make_services() { return AllServices(); }

}  // namespace pawl::sim::external
