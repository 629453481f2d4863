// The eventually consistent workloads: broadcast, g-set, g-counter and pn-counter. Any read may be stale
// except the final one of each node.

#include <algorithm>

#include "sim/choice/trial_choices.h"
#include "sim/programs/workloads/client_workload.h"

namespace pawl::sim::external {
namespace {

class EventualWorkload : public ClientWorkload {
 public:
  using ClientWorkload::ClientWorkload;

 protected:
  /// What a read has found.
  enum class Replica : std::uint8_t { NoAnswer, Behind, Current };

  virtual RequiredField read_field() const = 0;
  /// Takes the result of a read that began at this time. Returns whether it shows all known updates.
  virtual bool take_result(const Json& value, SimTime began, SimTime now) = 0;

  /// A read is final if `deadline` is set, unless the node is behind and has time left to catch up.
  Replica read(Connection& connection, std::uint32_t node, std::optional<SimTime> deadline = std::nullopt) {
    const SimTime began = connection.client_time();
    const RequiredField field = read_field();
    const std::size_t call =
        connection.begin_operation({.function = "read", .is_final = deadline.has_value()});
    Response response = request(connection, node, {{"type", "read"}}, field);
    if (response.is_ok()) {
      const Json& value = member(response.body, field.name);
      response.completion.value = edn_of(value);
      const bool is_current = take_result(value, began, connection.client_time());
      response.completion.is_provisional = !is_current && deadline && began < *deadline;
    }
    connection.end_operation(call, response.completion);
    if (!response.is_ok()) return Replica::NoAnswer;
    return response.completion.is_provisional ? Replica::Behind : Replica::Current;
  }

  void read_every_node(Connection& connection) {
    const bool waits = connection.client_choices().choose_at(kSkipsFinalWait, 0, 2, 0) == 0;
    const SimTime deadline = connection.client_time() + (waits ? settings().final_call_time : Duration{});
    connection.pause(settings().settle);
    for (std::uint32_t node = 0; node < settings().node_count; ++node) {
      Replica replica = Replica::NoAnswer;
      const auto is_answered = [&] {
        return (replica = read(connection, node, deadline)) != Replica::NoAnswer;
      };
      // The pauses grow, so that a lost update adds few reads to the history.
      for (Duration pause = seconds(1); insist(connection, node, is_answered) && replica == Replica::Behind;
           pause = pause * 2)
        connection.pause(std::clamp(deadline - connection.client_time(), Duration{}, pause));
    }
  }
};

class SetWorkload final : public EventualWorkload {
 public:
  struct Names {
    const char* add_type;
    const char* element_field;
    const char* read_field;
  };
  SetWorkload(const WorkloadSettings& settings, const Names& names)
      : EventualWorkload(settings), names_(names) {}

  bool perform(Connection& connection, std::uint32_t node) override {
    if (picks_read(connection) || settings().is_replica(node))
      return read(connection, node) != Replica::NoAnswer;
    const std::int64_t element = next_element_++;
    const Json body{{"type", names_.add_type}, {names_.element_field, element}};
    if (!record(connection, node, {names_.add_type, std::to_string(element)}, body).is_ok()) return false;
    spreads_.try_emplace(element, connection.client_time());
    return true;
  }

  void on_recovery(Connection& connection, std::uint32_t node) override {
    if (settings().reads_rarely()) read(connection, node);
  }

  void finish(Connection& connection) override {
    top_up(connection);
    read_every_node(connection);
  }

  void measure(Performance& performance) const override {
    for (const auto& [element, spread] : spreads_)
      performance.stable_latency.add(spread.last_missed - spread.known);
  }

 private:
  /// As in Jepsen, an element is stable from the start of the last read that lacks it.
  struct Spread {
    explicit Spread(SimTime now) : known(now), last_missed(now) {}
    /// When it was first acknowledged or read.
    SimTime known;
    SimTime last_missed;
  };

  /// A read returns every element. Rare reads return so many for each operation, however large the set is.
  static constexpr std::int64_t kElementsReadPerOperation = 16;

  bool picks_read(Connection& connection) const {
    const std::int64_t more_adds = settings().reads_rarely() ? next_element_ / kElementsReadPerOperation : 0;
    return pick(connection, "workload.op", 2 + static_cast<std::uint64_t>(more_adds)) == 0;
  }

  RequiredField read_field() const override {
    // Go encodes an empty slice as null.
    return {names_.read_field, [](const Json& value) { return value.is_array() || value.is_null(); },
            "a list"};
  }

  bool take_result(const Json& elements, SimTime began, SimTime now) override {
    std::vector<bool> is_present(static_cast<std::size_t>(next_element_));
    for (const Json& value : elements) {
      const std::int64_t element = integer_of(value).value_or(-1);
      if (element < 0 || element >= next_element_) continue;
      is_present[static_cast<std::size_t>(element)] = true;
      spreads_.try_emplace(element, now);
    }
    bool has_all = true;
    for (auto& [element, spread] : spreads_) {
      if (is_present[static_cast<std::size_t>(element)]) continue;
      spread.last_missed = std::max(spread.last_missed, began);
      has_all = false;
    }
    return has_all;
  }

  Names names_;
  std::int64_t next_element_ = 0;
  /// By element.
  std::map<std::int64_t, Spread> spreads_;
};

class CounterWorkload final : public EventualWorkload {
 public:
  CounterWorkload(const WorkloadSettings& settings, std::int64_t delta_min)
      : EventualWorkload(settings), delta_min_(delta_min) {}

  bool perform(Connection& connection, std::uint32_t node) override {
    if (pick(connection, "workload.op", 2) == 0 || settings().is_replica(node))
      return read(connection, node) != Replica::NoAnswer;
    const auto deltas = static_cast<std::uint64_t>(kDeltaMax - delta_min_ + 1);
    const std::int64_t delta =
        delta_min_ + static_cast<std::int64_t>(pick(connection, "workload.delta", deltas));
    const CallEnd end =
        record(connection, node, {"add", std::to_string(delta)}, {{"type", "add"}, {"delta", delta}})
            .completion.end;
    if (end == CallEnd::Done) acknowledged_ += delta;
    if (end == CallEnd::Unknown)
      for (const std::int64_t sum : std::set(unknown_sums_)) unknown_sums_.insert(sum + delta);
    return end == CallEnd::Done;
  }

  void finish(Connection& connection) override { read_every_node(connection); }

 private:
  static constexpr std::int64_t kDeltaMax = 4;

  RequiredField read_field() const override {
    return {"value", [](const Json& value) { return integer_of(value).has_value(); }, "an integer"};
  }

  bool take_result(const Json& value, SimTime /*began*/, SimTime /*now*/) override {
    return std::ranges::any_of(unknown_sums_,
                               [&](std::int64_t sum) { return integer_of(value) == acknowledged_ + sum; });
  }

  std::int64_t delta_min_;
  std::int64_t acknowledged_ = 0;
  /// Of each subset of the adds with unknown outcomes.
  std::set<std::int64_t> unknown_sums_{0};
};

}  // namespace

std::unique_ptr<Workload> make_broadcast(const WorkloadSettings& settings) {
  return std::make_unique<SetWorkload>(settings, SetWorkload::Names{"broadcast", "message", "messages"});
}

std::unique_ptr<Workload> make_g_set(const WorkloadSettings& settings) {
  return std::make_unique<SetWorkload>(settings, SetWorkload::Names{"add", "element", "value"});
}

std::unique_ptr<Workload> make_g_counter(const WorkloadSettings& settings) {
  return std::make_unique<CounterWorkload>(settings, 0);
}

std::unique_ptr<Workload> make_pn_counter(const WorkloadSettings& settings) {
  return std::make_unique<CounterWorkload>(settings, -5);
}

}  // namespace pawl::sim::external
