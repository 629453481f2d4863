#pragma once
// How many messages the nodes needed and how long calls took, in one run or summed over many.

#include <cstdint>
#include <map>
#include <string>

#include "core/base/time.h"

namespace pawl::sim {

/// A histogram of simulated durations.
struct Latencies {
  /// By microseconds, rounded to three significant digits.
  std::map<std::int64_t, std::uint64_t> counts;

  void add(Duration latency);
  void add(const Latencies& others);
  std::uint64_t count() const;
  /// The least duration that so many thousandths of all do not exceed; 0 if there is none.
  std::int64_t quantile_us(std::uint64_t permille) const;
};

/// Empty for a system that measures nothing.
struct Performance {
  /// Requests of clients, and the answers that nodes sent.
  std::uint64_t operations = 0;
  std::uint64_t answers = 0;
  /// Sent between nodes, or between nodes and services, by type.
  std::map<std::string, std::uint64_t> messages;
  /// Of successful calls, by function.
  std::map<std::string, Latencies> latencies;
  /// From when an element of a set was known until no read lacked it any more.
  Latencies stable_latency;

  bool is_empty() const { return operations == 0; }
  /// Types beyond the first few dozen count as "other".
  void count_messages(const std::string& type, std::uint64_t count);
  std::uint64_t message_count() const;
  void add(const Performance& other);
};

/// Indented lines for people; none if it is empty.
std::string performance_text(const Performance& performance);
/// Such as "12.3 ms".
std::string latency_text(std::int64_t latency_us);

}  // namespace pawl::sim
