// Maelstrom's g-counter and pn-counter. Reads may be stale, except those marked :final?, which must return
// the sum of the acknowledged adds and of some subset of the uncertain ones.

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "checker/workloads/workload.h"

namespace pawl::checker {
namespace {

/// The sums of all subsets of some amounts.
class SubsetSums {
 public:
  __extension__ using Wide = __int128;

  /// `work_left` bounds the effort, because the problem is NP-complete. Beyond it only the bounds are kept.
  SubsetSums(std::vector<Wide> amounts, std::size_t& work_left) {
    // Small amounts first: they close the gaps, which keeps the ranges few.
    std::ranges::sort(amounts, {}, [](Wide amount) { return amount < 0 ? -amount : amount; });
    for (const Wide amount : amounts) {
      if (ranges_.size() > 1 && (!is_exact_ || ranges_.size() > std::min(work_left, kRangesMax))) {
        ranges_ = {{least(), most()}};
        is_exact_ = false;
      }
      work_left -= ranges_.size() - 1;
      add(amount);
    }
  }

  Wide least() const { return ranges_.front().first; }
  Wide most() const { return ranges_.back().last; }
  /// If false, may_contain() can accept a number that is not a sum.
  bool is_exact() const { return is_exact_; }
  bool may_contain(Wide sum) const {
    const auto range = std::ranges::lower_bound(ranges_, sum, {}, &Range::last);
    return range != ranges_.end() && range->first <= sum;
  }

 private:
  struct Range {
    Wide first = 0;
    Wide last = 0;
  };
  static constexpr std::size_t kRangesMax = std::size_t{1} << 17;

  void add(Wide amount) {
    std::vector<Range> moved = ranges_;
    for (Range& range : moved) range = {range.first + amount, range.last + amount};
    std::vector<Range> both;
    std::ranges::merge(ranges_, moved, std::back_inserter(both), {}, &Range::first, &Range::first);
    ranges_.clear();
    for (const Range& range : both) {
      if (ranges_.empty() || range.first > ranges_.back().last + 1) ranges_.push_back(range);
      ranges_.back().last = std::max(ranges_.back().last, range.last);
    }
  }

  std::vector<Range> ranges_ = std::vector<Range>(1);  ///< sorted and disjoint
  bool is_exact_ = true;
};

class EventualCounter {
 public:
  explicit EventualCounter(const WorkloadQuestion& question) : question_(question) {}

  WorkloadAnswer judge() {
    for (const std::uint32_t index : question_.members) {
      const Operation& op = question_[index];
      if (op.f == f::Read && op.outcome == Outcome::Ok && op.witness->is_final) check_read(index);
    }
    if (reads_.count == 0) open_ = "no successful read is marked :final? true, and other reads may be stale";
    return {.tallies = {errors_, reads_}, .open = open_};
  }

 private:
  using Wide = SubsetSums::Wide;

  void check_read(std::uint32_t read_index) {
    const Operation& read = question_[read_index];
    Wide certain = question_.init.integer() ? *question_.init.integer() : 0;
    std::vector<Wide> uncertain;
    for (const std::uint32_t index : question_.members) {
      const Operation& op = question_[index];
      if (op.f != f::Add || op.outcome == Outcome::Fail || precedes(read, op)) continue;
      if (precedes(op, read))
        certain += *op.argument.integer();
      else
        uncertain.push_back(*op.argument.integer());
    }
    if (uncertain != uncertain_) {
      uncertain_ = std::move(uncertain);
      sums_ = SubsetSums(uncertain_, work_left_);
    }
    ++reads_.count;
    if (!sums_.may_contain(*read.result.integer() - certain))
      errors_.note(read.result, {read_index}, [&] { return explain(read, certain); });
    else if (!sums_.is_exact())
      open_ = "the adds with unknown outcome have too many possible sums: use smaller amounts";
  }

  std::string explain(const Operation& read, Wide certain) const {
    std::string text =
        fmt::format("the final read of process {} returned {}, but the acknowledged adds give {}",
                    question_.history.process_text(read), *read.result.integer(), certain);
    if (uncertain_.empty()) return text;
    return text +
           fmt::format(", and no subset of the {} uncertain adds makes up the difference", uncertain_.size());
  }

  const WorkloadQuestion& question_;
  std::size_t work_left_ = 100'000'000;
  /// The adds that the last read may or may not include, and their sums.
  std::vector<Wide> uncertain_;
  SubsetSums sums_{{}, work_left_};
  std::string open_;
  Tally errors_{.word = "errors", .weight = Weight::Wrong};
  Tally reads_{.word = "final-reads"};
};

std::string misfit_of_pn_counter(const History& history, const Operation& op) {
  if (op.f != f::Add && op.f != f::Read) return "this counter supports only add and read";
  return counter_bounds().misfit(history, op);
}

std::string misfit_of_g_counter(const History& history, const Operation& op) {
  if (op.f == f::Add && op.argument.integer() && *op.argument.integer() < 0)
    return "a g-counter only grows: use --model pn-counter for negative amounts";
  return misfit_of_pn_counter(history, op);
}

}  // namespace

Workload g_counter() { return judged_by<EventualCounter>("g-counter", misfit_of_g_counter); }
Workload pn_counter() { return judged_by<EventualCounter>("pn-counter", misfit_of_pn_counter); }

}  // namespace pawl::checker
