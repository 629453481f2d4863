#pragma once
// The operations of a workload's clients, for the checker and the timeline.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sim/trace/story.h"

namespace pawl::sim::external {

struct Operation {
  std::string function;
  /// The value and the key are EDN. The key is empty if the workload has one object.
  std::string value = "nil";
  std::string key{};
  bool is_final = false;
  /// False if the checker's model does not know it, and the workload checks it instead.
  bool is_for_checker = true;
  /// It calls no server, so its success says nothing about them.
  bool is_local = false;
};

struct Completion {
  CallEnd end = CallEnd::Open;
  /// EDN; empty: the value of the operation.
  std::string value{};
  /// Why it did not succeed, for people.
  std::string error{};
  /// The checker would draw a wrong conclusion from this failure, so it does not get the operation.
  bool is_omitted = false;
  /// The server has refused it because its condition does not hold, which is an answer.
  bool is_condition_refused = false;
  /// A final read of a replica that may still catch up. The checker takes it as an ordinary read.
  bool is_provisional = false;
};

/// A reason of the checker, with each "process N" replaced by the name of its client, such as c2.
std::string with_client_names(std::string_view reason);

class OperationHistory {
 public:
  struct Call {
    std::uint32_t client = 0;
    /// A process of the checker ends with an unknown outcome; the client continues as a new one.
    std::uint64_t process = 0;
    Operation operation;
    SimTime began;
    Completion completion{};
    SimTime ended = kSimNever;
  };

  /// Returns the number of the call.
  std::size_t begin(std::uint32_t client, Operation operation, SimTime now);
  void end(std::size_t call, Completion completion, SimTime now);

  const std::vector<Call>& calls() const { return calls_; }
  std::string to_edn() const;
  std::vector<Story::Call> told() const;

 private:
  struct Event {
    std::size_t call = 0;
    bool is_end = false;
  };

  std::vector<Call> calls_;
  std::vector<Event> events_;
  /// By client.
  std::map<std::uint32_t, std::uint64_t> unknown_outcomes_;
};

}  // namespace pawl::sim::external
