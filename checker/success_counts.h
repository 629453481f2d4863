#pragma once
// Counts the successes of each kind of operation. A system that refuses every cas is linearizable, but its
// history says nothing about cas.

#include <cstdint>
#include <string>
#include <vector>

#include "checker/history/history.h"

namespace pawl::checker {

class SuccessCounts {
 public:
  struct Kind {
    Symbol f = 0;
    std::uint64_t calls = 0;
    std::uint64_t successes = 0;
  };

  SuccessCounts() = default;
  explicit SuccessCounts(const History& history);

  void add(Symbol f, EventType type);
  /// The kinds that were called, except those that are not meant to succeed.
  std::vector<Kind> kinds(const Names& names) const;
  /// Says that reads were tried and none returned. Empty otherwise.
  std::string unanswered_reads() const;
  /// Describes the kinds that never succeeded. Empty if there are none.
  std::string never_succeeded(const Names& names) const;

 private:
  std::vector<Kind> by_symbol_;
};

}  // namespace pawl::checker
