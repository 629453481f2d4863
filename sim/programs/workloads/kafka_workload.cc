// kafka: clients send to logs, poll the logs that they are assigned, and commit how far they have polled.

#include <fmt/format.h>

#include <algorithm>

#include "sim/programs/workloads/client_workload.h"
#include "sim/programs/workloads/committed_offsets.h"

namespace pawl::sim::external {
namespace {

bool is_log_offset(const Json& value) { return integer_of(value).value_or(INT64_MAX) != INT64_MAX; }

// Go encodes an empty map or slice as null.
bool is_offset_map(const Json& offsets) {
  return offsets.is_null() || (offsets.is_object() && std::ranges::all_of(offsets, [](const Json& offset) {
                                 return offset.is_null() || is_log_offset(offset);
                               }));
}

bool is_record_map(const Json& logs) {
  const auto is_record = [](const Json& record) {
    return record.is_array() && record.size() == 2 && is_log_offset(record[0]);
  };
  const auto is_log = [&](const Json& log) {
    return log.is_null() || (log.is_array() && std::ranges::all_of(log, is_record));
  };
  return logs.is_null() || (logs.is_object() && std::ranges::all_of(logs, is_log));
}

class KafkaWorkload final : public ClientWorkload {
 public:
  KafkaWorkload(const WorkloadSettings& settings, bool has_commits)
      : ClientWorkload(settings), keys_(settings), has_commits_(has_commits) {}

  bool perform(Connection& connection, std::uint32_t node) override {
    Positions& positions = positions_[connection.client_number()];
    const std::uint64_t kind = pick(connection, "workload.op", 8);
    if (kind < 4 && !settings().is_replica(node)) return send(connection, node);
    if (kind == 4 || positions.empty()) {
      const bool is_assigned = assign_active_keys(connection, node, positions);
      // Without commits that has called no node.
      if (has_commits_) return is_assigned;
    }
    const std::optional<Positions> polled = poll(connection, node, positions);
    if (has_commits_ && polled && !polled->empty()) commit(connection, node, *polled);
    return polled.has_value();
  }

  /// Reads every log from its beginning, on every node, and then the committed offsets.
  void finish(Connection& connection) override {
    top_up(connection);
    connection.pause(settings().settle);
    for (std::uint32_t node = 0; node < settings().node_count; ++node) poll_everything(connection, node);
    check_commits_are_kept(connection);
  }

  std::optional<Rejection> lost_data() const override { return lost_data_; }

 private:
  using Positions = LogPositions;

  /// The checker is content if any node delivers a message. Here each node must.
  void poll_everything(Connection& connection, std::uint32_t node) {
    constexpr int kEmptyPollsMin = 10;
    Positions positions;
    for (std::int64_t key = 0; key < keys_.end(); ++key) positions[std::to_string(key)] = 0;
    // The checker lets a client go back only in logs that it has given up in between.
    record_assign(connection, Json::array());
    record_assign(connection, keys_of(positions));
    const auto first_missing = [&] {
      return std::ranges::find_if(last_sent_,
                                  [&](const auto& sent) { return positions[sent.first] <= sent.second; });
    };
    const auto is_settled = [&] {
      // Each useful poll gets a message. A node that has more than were sent is left to the checker.
      for (std::uint64_t polls = 0; polls <= send_count_; ++polls) {
        const Positions before = positions;
        if (!insist(connection, node, [&] { return poll(connection, node, positions).has_value(); })) break;
        if (before == positions) return first_missing() == last_sent_.end() || lost_data_.has_value();
      }
      return true;
    };
    if (!retry(connection, kEmptyPollsMin, is_settled))
      lost_data_ =
          Rejection{"final polls are incomplete",
                    fmt::format("{} never returned offset {} of key {}, which was acknowledged",
                                settings().names[node], first_missing()->second, first_missing()->first)};
  }

  static Json keys_of(const Positions& positions) {
    Json keys = Json::array();
    for (const auto& [key, offset] : positions) keys.push_back(key);
    return keys;
  }

  static void record_assign(Connection& connection, const Json& keys) {
    connection.end_operation(
        connection.begin_operation({.function = "assign", .value = edn_of(keys), .is_local = true}),
        {.end = CallEnd::Done});
  }

  bool send(Connection& connection, std::uint32_t node) {
    const std::int64_t key = keys_.active()[pick(connection, "workload.key", keys_.active().size())];
    const std::int64_t value = keys_.next_value(key);
    ++send_count_;
    const std::size_t call =
        connection.begin_operation({"send", fmt::format("[[:send \"{}\" {}]]", key, value)});
    Response response =
        request(connection, node, {{"type", "send"}, {"key", std::to_string(key)}, {"msg", value}},
                {"offset", is_log_offset, "an integer"});
    if (response.is_ok()) {
      const auto offset = member(response.body, "offset").get<std::int64_t>();
      response.completion.value = fmt::format("[[:send \"{}\" [{} {}]]]", key, offset, value);
      committed_.saw_message(std::to_string(key), offset);
      std::int64_t& last = last_sent_.try_emplace(std::to_string(key), offset).first->second;
      last = std::max(last, offset);
    }
    connection.end_operation(call, response.completion);
    return response.is_ok();
  }

  void commit(Connection& connection, std::uint32_t node, const Positions& offsets) {
    const std::uint64_t number = committed_.begin_commit(offsets);
    const Operation operation{
        .function = "commit_offsets", .value = edn_of(offsets), .is_for_checker = false};
    if (record(connection, node, operation, {{"type", "commit_offsets"}, {"offsets", offsets}}).is_ok())
      committed_.acknowledge(number);
  }

  /// Has all the keys of `wanted`; those that the node omits are at 0.
  std::optional<Positions> list_committed(Connection& connection, std::uint32_t node, Positions wanted) {
    const Json keys = keys_of(wanted);
    const Response response =
        record(connection, node,
               {.function = "list_committed_offsets", .value = edn_of(keys), .is_for_checker = false},
               {{"type", "list_committed_offsets"}, {"keys", keys}},
               {"offsets", is_offset_map, "a map of keys to offsets"});
    if (!response.is_ok()) return std::nullopt;
    for (auto& [key, offset] : wanted) {
      offset = integer_of(member(member(response.body, "offsets"), key)).value_or(0);
      if (const std::string skip = committed_.skip_of(key, offset); !skip.empty())
        connection.reject(
            {"committed offset skips messages",
             fmt::format("{} lists {} for key {}, but {}", settings().names[node], offset, key, skip)});
    }
    return wanted;
  }

  /// The protocol allows stale offsets, so it is enough that one node lists a commit at one of many attempts.
  void check_commits_are_kept(Connection& connection) {
    constexpr int kRoundsMin = 20;
    Positions missing = committed_.lowest_current();
    Positions highest;
    const auto is_listed = [&] {
      for (std::uint32_t node = 0; node < settings().node_count && !missing.empty(); ++node) {
        for (const auto& [key, offset] : list_committed(connection, node, missing).value_or(Positions{})) {
          highest[key] = std::max(highest[key], offset);
          if (offset >= missing[key]) missing.erase(key);
        }
      }
      return missing.empty();
    };
    if (retry(connection, kRoundsMin, is_listed)) return;
    if (highest.empty())
      return connection.reject(
          {"final reads fail", "no node listed committed offsets after the faults had ended"});
    const auto& [key, offset] = *missing.begin();
    connection.reject({"committed offset is lost",
                       fmt::format("key {} was committed up to at least {}, but no node lists more than {}",
                                   key, offset, highest[key])});
  }

  /// The client keeps its position in a log that it has already, and starts others at their committed
  /// offsets.
  bool assign_active_keys(Connection& connection, std::uint32_t node, Positions& positions) {
    Positions assigned;
    for (const std::int64_t key : keys_.active()) assigned[std::to_string(key)] = 0;
    const std::optional<Positions> listed =
        has_commits_ ? list_committed(connection, node, assigned) : assigned;
    if (!listed) return false;
    record_assign(connection, keys_of(assigned));
    for (const auto& [key, offset] : *listed)
      assigned[key] = positions.contains(key) ? positions[key] : offset;
    positions = std::move(assigned);
    return true;
  }

  /// Advances the positions, and returns the last offset that it got of each log.
  std::optional<Positions> poll(Connection& connection, std::uint32_t node, Positions& positions) {
    const std::size_t call = connection.begin_operation({"poll", "[[:poll]]"});
    Response response = request(connection, node, {{"type", "poll"}, {"offsets", positions}},
                                {"msgs", is_record_map, "a map of keys to lists of [offset, message]"});
    const Json& logs = member(response.body, "msgs");
    if (response.is_ok())
      response.completion.value = fmt::format("[[:poll {}]]", logs.is_null() ? "{}" : edn_of(logs));
    connection.end_operation(call, response.completion);
    if (!response.is_ok()) return std::nullopt;
    Positions last;
    for (auto& [key, next] : positions) {
      for (const Json& record : member(logs, key)) {
        const auto offset = record[0].get<std::int64_t>();
        committed_.saw_message(key, offset);
        next = std::max(next, offset + 1);
        last[key] = next - 1;
      }
    }
    return last;
  }

  KeyPool keys_;
  bool has_commits_;
  CommittedOffsets committed_;
  /// The highest acknowledged offset of each log.
  Positions last_sent_;
  std::uint64_t send_count_ = 0;
  std::optional<Rejection> lost_data_;
  /// By client.
  std::map<std::uint32_t, Positions> positions_;
};

}  // namespace

std::unique_ptr<Workload> make_kafka(const WorkloadSettings& settings) {
  return std::make_unique<KafkaWorkload>(settings, true);
}

std::unique_ptr<Workload> make_log(const WorkloadSettings& settings) {
  return std::make_unique<KafkaWorkload>(settings, false);
}

}  // namespace pawl::sim::external
