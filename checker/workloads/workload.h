#pragma once
// What the workloads of Jepsen ask beside linearizability: whether anything happened that must not, whatever
// the order. Each counts the kinds of things that it looks for, under the words that Jepsen has for them.

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/history/history.h"

namespace pawl::checker {

/// Whether one of a kind is enough for a no.
enum class Weight : std::uint8_t { Told, Wrong };

/// One kind of thing that a workload looks for.
struct Tally {
  std::string_view word;  ///< "lost", "stale": as Jepsen has it
  Weight weight = Weight::Told;
  std::uint64_t count = 0;
  std::vector<Value> first = {};               ///< the first of them, at most kTalliedMax
  std::string reason = {};                     ///< the first one in a sentence
  std::vector<std::uint32_t> operations = {};  ///< those that show the first one
  bool is_provisional = false;  ///< later operations can clear it, so it counts only in a complete history

  static constexpr std::size_t kTalliedMax = 10;

  /// Counts `what`. `explain()` is asked for the sentence of the first one alone.
  template <typename Explain>
  void note(const Value& what, std::initializer_list<std::uint32_t> shown_by, const Explain& explain) {
    if (count++ == 0) {
      reason = explain();
      operations = shown_by;
    }
    if (first.size() < kTalliedMax) first.push_back(what);
  }
  void note(const Value& what) {
    note(what, {}, [] { return std::string(); });
  }
};

struct WorkloadQuestion {
  const History& history;
  Members members;                         ///< of one object, by call
  Value init = {};                         ///< the first state, if somebody said it
  std::optional<std::int64_t> total = {};  ///< of all accounts of a bank, if somebody said it

  const Operation& operator[](std::uint32_t index) const { return history.operations[index]; }
};

struct WorkloadAnswer {
  std::vector<Tally> tallies;  ///< the same ones in the same order, whatever was found
  /// Nothing is wrong, and yet the history does not show that all is right: why. Else empty.
  std::string open = {};
  std::vector<std::string> remarks = {};  ///< what else a reader should know
};

struct Workload {
  std::string_view name;
  /// What is wrong with an operation that is none of this workload; empty: it is one.
  std::string (*misfit)(const History& history, const Operation& operation);
  WorkloadAnswer (*judge)(const WorkloadQuestion& question);
  bool is_of_transactions = false;  ///< its values are lists of [:r k v], [:w k v]
};

/// A workload that `Judge` judges: made from a question, it gives the answer.
template <typename Judge>
Workload judged_by(std::string_view name,
                   std::string (*misfit)(const History& history, const Operation& operation)) {
  return {.name = name, .misfit = misfit, .judge = [](const WorkloadQuestion& question) {
            return Judge(question).judge();
          }};
}

/// All of them, by name.
const std::vector<Workload>& workloads();
/// The one of that name; null: there is none.
const Workload* find_workload(std::string_view name);

// The workloads themselves.
Workload set_full();
Workload bank();
Workload long_fork();
Workload counter_bounds();
Workload total_queue();
Workload kafka();
Workload gapless_log();
Workload g_counter();
Workload pn_counter();

}  // namespace pawl::checker
