#pragma once
// The requests and responses of the ready-made workloads (docs/simulator/own-system.md).

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace pawl::sim {

enum class Workload : std::uint8_t { Register, KeyValue, Counter, Set, Lock };

enum class Op : std::uint8_t { Read, Write, Cas, Add, Acquire, Release };

struct Operation {
  Op op = Op::Read;
  /// Empty except in the key/value workload.
  std::string key{};
  /// The value to write, the amount or element to add, or the owner of a lock. Always positive, and unique
  /// within a run, except that a counter adds 1 and a Release repeats the owner of its Acquire.
  std::int64_t value = 0;
  /// The value that a Cas requires.
  std::int64_t expected = 0;
};

struct Response {
  /// False: the operation did not take effect and never will.
  bool is_ok = true;
  /// The result of a Read; absent if nothing was written yet.
  std::optional<std::int64_t> value{};
  /// The result of a Read of a set.
  std::vector<std::int64_t> elements{};
};

std::string to_text(const Operation& operation);
std::string to_text(const Response& response);

}  // namespace pawl::sim
