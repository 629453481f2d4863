// A register replicated with majority quorums. Each operation asks a majority for the newest version, then
// stores a version on a majority. The knob `local_reads` plants a bug.

#include <algorithm>
#include <map>
#include <set>

#include "sim/workload/simulate.h"

using namespace pawl::workload_api;

struct Version {
  std::uint64_t number = 0;
  std::optional<std::int64_t> value;
  auto operator<=>(const Version&) const = default;
  std::string describe() const { return value ? fmt::format("v{}={}", number, *value) : "empty"; }
};

struct Message {
  enum Type : std::uint8_t { Query, Current, Store, Stored } type = Query;
  RequestId request;
  Version version{};
  std::string describe() const {
    return type == Query ? "query"
                         : std::array{"", "current ", "store ", "stored "}[type] + version.describe();
  }
};

class Replica : public WorkloadNode<Message, Version> {
 public:
  static constexpr std::array kKnobs{PlainKnob{"local_reads", 0}};

  void on_start() override { newest_ = disk(); }
  std::string describe() const override { return disk().describe(); }

  void on_request(RequestId request, const Operation& operation) override {
    rounds_[request].operation = operation;
    broadcast({Message::Query, request});
    after(pawl::milliseconds(30), [this, request, is_read = operation.op == Op::Read] {
      const bool has_timed_out = rounds_.erase(request) != 0;
      // The bug: a read that reaches no majority falls back to the local copy, which may be stale.
      if (has_timed_out && is_read && knob("local_reads") != 0) reply(request, disk().value);
    });
  }

  void on_message(HostId from, const Message& message) override {
    if (message.type == Message::Query) {
      send(from, {Message::Current, message.request, disk()});
    } else if (message.type == Message::Store) {
      newest_ = std::max(newest_, message.version);
      store(newest_,
            [this, from, message] { send(from, {Message::Stored, message.request, message.version}); });
    } else if (rounds_.contains(message.request)) {
      count_response(rounds_[message.request], from, message);
    }
  }

 private:
  struct Round {
    Operation operation;
    Message::Type awaited = Message::Current;
    std::set<HostId> responders;
    Version version;
  };

  void count_response(Round& round, HostId from, const Message& message) {
    if (message.type != round.awaited) return;
    round.version = std::max(round.version, message.version);
    round.responders.insert(from);
    if (round.responders.size() <= node_count() / 2) return;
    if (round.awaited == Message::Stored) {
      reply(message.request, round.operation.op == Op::Read ? round.version.value : std::nullopt);
      rounds_.erase(message.request);
      return;
    }
    if (round.operation.op == Op::Write) round.version = {round.version.number + 1, round.operation.value};
    round.awaited = Message::Stored;
    round.responders.clear();
    broadcast({Message::Store, message.request, round.version});
  }

  Version newest_;
  std::map<RequestId, Round> rounds_;
};

int main(int argc, char** argv) { return simulate<Workload::Register, Replica>(argc, argv); }
