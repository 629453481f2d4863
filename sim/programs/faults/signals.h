#pragma once
// What the servers show that a rule can follow: a line of a log, a site, a new connection or an action.
//
// A rule that names no line follows one of the rare signals. No list of them is needed: the rule ranks all
// signals by a hash with its own salt, and follows the first of those that the run has shown. So each is
// equally likely however often it comes, and a new line in a program changes the choice of few rules.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace pawl::sim::external {

/// Identifies a line without its numbers, and so without most names of hosts, times and IDs.
std::uint64_t signal_of_line(std::string_view line);

class SignalCensus {
 public:
  explicit SignalCensus(std::uint32_t server_count) : server_count_(server_count) {}

  /// Counts a showing. Returns whether the signal is still rare.
  bool count(std::uint64_t signal);
  /// Each fault allows each server to show a rare signal once more.
  void count_fault() { ++fault_count_; }
  /// Makes a rare signal one that rules can draw.
  void offer(std::uint64_t signal) { signals_.at(signal).is_offered = true; }
  /// Whether the rule with this salt follows this signal, which has just been offered.
  bool is_drawn(std::uint64_t signal, std::uint64_t salt) const;

 private:
  struct Showings {
    std::uint64_t count = 0;
    bool is_offered = false;
  };
  bool is_rare(const Showings& showings) const;

  std::uint32_t server_count_;
  std::uint64_t fault_count_ = 0;
  std::map<std::uint64_t, Showings> signals_;
};

}  // namespace pawl::sim::external
