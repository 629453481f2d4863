// Keys that are written once each, one in a transaction, and groups of them that are read together: two reads
// of one group must not have seen its writes in different orders, as parallel snapshot isolation lets them.

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <unordered_map>
#include <utility>

#include "checker/decide/value_numbers.h"
#include "checker/workloads/steps.h"
#include "checker/workloads/workload.h"

namespace pawl::checker {
namespace {

using Keys = std::vector<std::uint32_t>;  ///< numbers, ascending

struct GroupRead {
  std::uint32_t operation = 0;
  Keys seen;  ///< those that had a value
};

bool is_write(std::string_view word) { return word == "w" || word == "write"; }

class LongFork {
 public:
  explicit LongFork(const WorkloadQuestion& question) : question_(question) {}

  WorkloadAnswer judge() {
    for (const std::uint32_t index : question_.members) {
      if (question_[index].outcome != Outcome::Fail) note_writes(index);
    }
    for (const std::uint32_t index : question_.members) {
      if (question_[index].outcome == Outcome::Ok) note_read(index);
    }
    for (auto& [keys, reads] : groups_) compare(reads);
    WorkloadAnswer answer{.tallies = {forks_, unexpected_, multiple_, early_, late_, reads_}};
    if (multiple_.count > 0) {
      answer.open = fmt::format("{}: use --model rw-register for such histories", multiple_.reason);
    } else if (reads_.count == 0) {
      answer.open = "no group of keys was read";
    }
    return answer;
  }

 private:
  void note_writes(std::uint32_t index) {
    for (const Value& step : *steps_of(question_[index])) {
      if (!is_write(word_of(step))) continue;
      const Value& key = (*step.list())[1];
      const std::uint32_t number = keys_.of(key);
      if (number >= written_.size()) written_.resize(number + 1);
      if (written_[number]) {
        multiple_.note(key, {index},
                       [&] { return fmt::format("{} was written more than once", to_edn(key)); });
      }
      written_[number] = &step.list()->back();
    }
  }

  void note_read(std::uint32_t index) {
    Keys group;
    GroupRead read{.operation = index, .seen = {}};
    for (const Value& step : *steps_of(question_[index])) {
      if (is_write(word_of(step))) return;
      const Value& key = (*step.list())[1];
      const Value& value = step.list()->back();
      const std::uint32_t number = keys_.of(key);
      group.push_back(number);
      if (value.is_nil()) continue;
      read.seen.push_back(number);
      if (number >= written_.size() || !written_[number] || *written_[number] != value) {
        unexpected_.note(value, {index}, [&] {
          return fmt::format("{} was read from {}, but no write of it can have taken effect", to_edn(value),
                             to_edn(key));
        });
      }
    }
    if (group.size() < 2) return;
    ++reads_.count;
    if (read.seen.empty()) ++early_.count;
    if (read.seen.size() == group.size()) ++late_.count;
    std::ranges::sort(group);
    std::ranges::sort(read.seen);
    groups_[std::move(group)].push_back(std::move(read));
  }

  // Sorted by how much they saw, each must have seen what the one before did: else that one saw something
  // that this one did not, and this one, having seen no less, something that that one did not.
  void compare(std::vector<GroupRead>& reads) {
    std::ranges::sort(reads, {},
                      [](const GroupRead& read) { return std::pair(read.seen.size(), read.operation); });
    for (std::size_t i = 1; i < reads.size(); ++i) {
      const GroupRead& one = reads[i - 1];
      const GroupRead& other = reads[i];
      if (std::ranges::includes(other.seen, one.seen)) continue;
      Keys ours;
      Keys theirs;
      std::ranges::set_difference(one.seen, other.seen, std::back_inserter(ours));
      std::ranges::set_difference(other.seen, one.seen, std::back_inserter(theirs));
      const std::string first = keys_.text(ours.front());
      const std::string second = keys_.text(theirs.front());
      forks_.note(Value::of(fmt::format("{} {}", first, second)), {one.operation, other.operation}, [&] {
        return fmt::format(
            "long fork: one read saw the write to {0} but not to {1}, and another saw {1} but not {0}", first,
            second);
      });
    }
  }

  const WorkloadQuestion& question_;
  NumberedValues keys_;
  std::vector<const Value*> written_;  ///< by key
  std::map<Keys, std::vector<GroupRead>> groups_;
  Tally forks_{.word = "forks", .weight = Weight::Wrong};
  Tally unexpected_{.word = "unexpected", .weight = Weight::Wrong};
  Tally multiple_{.word = "multiple-writes"};
  Tally early_{.word = "early-read"};
  Tally late_{.word = "late-read"};
  Tally reads_{.word = "reads"};
};

std::string misfit_of_long_fork(const History&, const Operation& op) {
  const Value::List* steps = steps_of(op);
  std::size_t writes = 0;
  bool fits = op.f == f::Txn && steps;
  for (std::size_t i = 0; fits && i < steps->size(); ++i) {
    const Value& step = (*steps)[i];
    fits = step.list() && step.list()->size() == 3 && word_of(step) != "append";
    writes += is_write(word_of(step)) ? 1 : 0;
  }
  if (fits && (writes == 0 || steps->size() == 1)) return {};
  return "long-fork supports only single writes, [[:w k v]], and read-only transactions, [[:r k v] [:r k2 "
         "v2]]; use --model rw-register for others";
}

}  // namespace

Workload long_fork() {
  Workload workload = judged_by<LongFork>("long-fork", misfit_of_long_fork);
  workload.is_of_transactions = true;
  return workload;
}

}  // namespace pawl::checker
