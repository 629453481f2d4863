// The workloads that read and write keys: lin-kv, txn-list-append and txn-rw-register.

#include <fmt/format.h>

#include <algorithm>

#include "sim/programs/workloads/client_workload.h"

namespace pawl::sim::external {
namespace {

Rejection unreadable_key(std::int64_t key) {
  return failed_final_reads(fmt::format("a read of key {}", key));
}

class LinKvWorkload final : public ClientWorkload {
 public:
  /// What half of the changes are. The others are writes.
  enum class Change : std::uint8_t { Write, Cas, Delete };

  LinKvWorkload(const WorkloadSettings& settings, Change change)
      : ClientWorkload(settings), keys_(settings), change_(change) {}

  bool perform(Connection& connection, std::uint32_t node) override {
    const std::int64_t key = keys_.active()[pick(connection, "workload.key", keys_.active().size())];
    const std::uint64_t kind = pick(connection, "workload.op", 4);
    if (kind < 2 || settings().is_replica(node) || connection.prefers_reads())
      return read(connection, node, key, false);
    const std::int64_t value = keys_.next_value(key);
    const Change change = kind == 2 ? Change::Write : change_;
    if (change == Change::Delete) return remove(connection, node, key);
    const bool is_ok =
        change == Change::Write ? write(connection, node, key, value) : swap(connection, node, key, value);
    if (is_ok) last_written_[key] = value;
    return is_ok;
  }

  /// Shows writes that were lost when nobody was reading.
  void finish(Connection& connection) override {
    top_up(connection);
    require_answers(connection,
                    [&](std::uint32_t node) { read(connection, node, keys_.active().front(), true); });
    for (const std::int64_t key : keys_.written()) {
      if (settings().is_minimal && last_written_[key] == 0) continue;
      const auto first = static_cast<std::uint32_t>(key % settings().node_count);
      if (!try_nodes(connection, first,
                     [&](std::uint32_t node) { return read(connection, node, key, true); }))
        return connection.reject(unreadable_key(key));
    }
  }

 private:
  bool read(Connection& connection, std::uint32_t node, std::int64_t key, bool is_final) {
    const std::size_t call =
        connection.begin_operation({.function = "read", .key = std::to_string(key), .is_final = is_final});
    Response response = request(connection, node, {{"type", "read"}, {"key", key}}, {"value"});
    if (response.is_ok()) response.completion.value = edn_of(member(response.body, "value"));
    if (response.has_code(kKeyDoesNotExist)) response.completion = {.end = CallEnd::Done, .value = "nil"};
    connection.end_operation(call, response.completion);
    return response.is_ok();
  }

  bool write(Connection& connection, std::uint32_t node, std::int64_t key, std::int64_t value) {
    const Json body{{"type", "write"}, {"key", key}, {"value", value}};
    return record(connection, node, {"write", std::to_string(value), std::to_string(key)}, body).is_ok();
  }

  /// To the checker, that is a write of nil.
  bool remove(Connection& connection, std::uint32_t node, std::int64_t key) {
    return record(connection, node, {"write", "nil", std::to_string(key)}, {{"type", "delete"}, {"key", key}})
        .is_ok();
  }

  /// Expects the last acknowledged value, so that it often succeeds.
  bool swap(Connection& connection, std::uint32_t node, std::int64_t key, std::int64_t value) {
    const std::int64_t from = last_written_[key];
    const std::size_t call =
        connection.begin_operation({"cas", fmt::format("[{} {}]", from, value), std::to_string(key)});
    Response response =
        request(connection, node, {{"type", "cas"}, {"key", key}, {"from", from}, {"to", value}});
    // The checker takes a failed cas to mean that the value differed, which only these two errors say.
    response.completion.is_omitted = response.completion.end == CallEnd::Refused &&
                                     !response.has_code(kKeyDoesNotExist) &&
                                     !response.has_code(kPreconditionFailed);
    connection.end_operation(call, response.completion);
    return response.is_ok();
  }

  KeyPool keys_;
  Change change_;
  std::map<std::int64_t, std::int64_t> last_written_;
};

bool is_transaction(const Json& steps) {
  return steps.is_array() && std::ranges::all_of(steps, [](const Json& step) {
           return step.is_array() && step.size() == 3 &&
                  (step[0] == "r" || step[0] == "w" || step[0] == "append");
         });
}

std::string edn_of_transaction(const Json& steps) {
  std::string text;
  for (const Json& step : steps)
    text += fmt::format("{}[:{} {} {}]", text.empty() ? "" : " ", step[0].get<std::string>(), edn_of(step[1]),
                        edn_of(step[2]));
  return '[' + text + ']';
}

class TransactionWorkload final : public ClientWorkload {
 public:
  TransactionWorkload(const WorkloadSettings& settings, const char* write_name)
      : ClientWorkload(settings), keys_(settings), write_name_(write_name) {}

  bool perform(Connection& connection, std::uint32_t node) override {
    const Json steps =
        settings().separates_reads ? read_all_or_write_one(connection, node) : mix_steps(connection, node);
    if (!run(connection, node, steps).is_ok()) return false;
    for (const Json& step : steps)
      if (step[0] != "r") unseen_[step[1].get<std::int64_t>()].insert(step[2].get<std::int64_t>());
    return true;
  }

  /// Levels without real time allow stale reads, so a key is read until some node has shown its writes.
  void finish(Connection& connection) override {
    top_up(connection);
    require_answers(connection, [&](std::uint32_t node) { read(connection, node, keys_.active().front()); });
    for (const std::int64_t key : keys_.written()) {
      if (settings().is_minimal && !unseen_.contains(key)) continue;
      bool was_read = false;
      const auto shows_writes = [&](std::uint32_t node) {
        was_read = read(connection, node, key) || was_read;
        return was_read && unseen_[key].empty();
      };
      if (try_nodes(connection, static_cast<std::uint32_t>(key % settings().node_count), shows_writes))
        continue;
      if (!was_read) return connection.reject(unreadable_key(key));
      lost_data_ = Rejection{
          "lost write",
          fmt::format("[:{} {} {}] was acknowledged, but no node's final read of key {} shows {}",
                      write_name_, key, *unseen_[key].rbegin(), key, has_lists() ? "it" : "any value")};
      return;
    }
  }

  std::optional<Rejection> lost_data() const override { return lost_data_; }

 private:
  bool has_lists() const { return write_name_ == "append"; }

  std::int64_t pick_key(Connection& connection) {
    return keys_.active()[pick(connection, "workload.key", keys_.active().size())];
  }

  bool picks_read(Connection& connection, std::uint32_t node) {
    return pick(connection, "workload.op", 2) == 0 || settings().is_replica(node) ||
           connection.prefers_reads();
  }

  Json mix_steps(Connection& connection, std::uint32_t node) {
    Json steps = Json::array();
    for (std::uint64_t left = 1 + pick(connection, "workload.length", settings().transaction_length_max);
         left > 0; --left) {
      const std::int64_t key = pick_key(connection);
      steps.push_back(picks_read(connection, node) ? Json::array({"r", key, nullptr})
                                                   : Json::array({write_name_, key, keys_.next_value(key)}));
    }
    return steps;
  }

  Json read_all_or_write_one(Connection& connection, std::uint32_t node) {
    Json steps = Json::array();
    if (picks_read(connection, node)) {
      for (const std::int64_t key : keys_.active()) steps.push_back(Json::array({"r", key, nullptr}));
    } else {
      const std::int64_t key = pick_key(connection);
      steps.push_back(Json::array({write_name_, key, keys_.next_value(key)}));
    }
    return steps;
  }

  Response run(Connection& connection, std::uint32_t node, const Json& steps) {
    const std::size_t call = connection.begin_operation({"txn", edn_of_transaction(steps)});
    Response response = request(connection, node, {{"type", "txn"}, {"txn", steps}},
                                {"txn", is_transaction, "a list of [function, key, value]"});
    if (response.is_ok()) response.completion.value = edn_of_transaction(member(response.body, "txn"));
    connection.end_operation(call, response.completion);
    return response;
  }

  /// A final read.
  bool read(Connection& connection, std::uint32_t node, std::int64_t key) {
    const Response response = run(connection, node, Json::array({Json::array({"r", key, nullptr})}));
    if (!response.is_ok()) return false;
    for (const Json& step : member(response.body, "txn")) {
      // Any write of a register may be the one that came last.
      if (!has_lists() && !step[2].is_null()) unseen_[key].clear();
      for (const Json& element : step[2]) unseen_[key].erase(integer_of(element).value_or(0));
    }
    return true;
  }

  KeyPool keys_;
  std::string_view write_name_;
  /// By key, the acknowledged values that no final read has accounted for.
  std::map<std::int64_t, std::set<std::int64_t>> unseen_;
  std::optional<Rejection> lost_data_;
};

}  // namespace

std::unique_ptr<Workload> make_lin_kv(const WorkloadSettings& settings) {
  return std::make_unique<LinKvWorkload>(settings, LinKvWorkload::Change::Cas);
}

std::unique_ptr<Workload> make_register(const WorkloadSettings& settings) {
  return std::make_unique<LinKvWorkload>(settings, LinKvWorkload::Change::Write);
}

std::unique_ptr<Workload> make_delete_register(const WorkloadSettings& settings) {
  return std::make_unique<LinKvWorkload>(settings, LinKvWorkload::Change::Delete);
}

std::unique_ptr<Workload> make_list_append(const WorkloadSettings& settings) {
  return std::make_unique<TransactionWorkload>(settings, "append");
}

std::unique_ptr<Workload> make_rw_register(const WorkloadSettings& settings) {
  return std::make_unique<TransactionWorkload>(settings, "w");
}

}  // namespace pawl::sim::external
