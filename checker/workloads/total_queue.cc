// What goes in must come out: of the acknowledged elements of a queue none is lost, and none comes from
// nowhere. They may come in any order, and more than once. As in Jepsen, an element that never came out makes
// the history invalid; the findings say whether it is certainly lost. A `drain` returns all that it took.

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "checker/decide/value_numbers.h"
#include "checker/workloads/workload.h"

namespace pawl::checker {
namespace {

struct Queued {
  const Value* value = nullptr;
  std::uint32_t enqueue = 0;  ///< the first one
  std::uint32_t dequeue = 0;  ///< the one that ended first
  std::uint64_t enqueued_count = 0;
  std::uint64_t dequeued_count = 0;
  std::vector<std::uint32_t> acknowledged = {};  ///< by call
};

class TotalQueue {
 public:
  explicit TotalQueue(const WorkloadQuestion& question) : question_(question) {}

  WorkloadAnswer judge() {
    for (const std::uint32_t index : question_.members) {
      if (question_[index].outcome != Outcome::Fail) note(index);
    }
    for (const Queued& element : elements_) classify(element);
    return answer();
  }

 private:
  Queued& element_of(const Value& value) {
    const std::uint32_t number = numbers_.of(value);
    if (number == elements_.size()) elements_.push_back({.value = &value});
    return elements_[number];
  }

  void note(std::uint32_t index) {
    const Operation& op = question_[index];
    if (op.f == f::Enqueue) {
      Queued& element = element_of(op.argument);
      if (element.enqueued_count++ == 0) element.enqueue = index;
      if (op.outcome == Outcome::Ok) element.acknowledged.push_back(index);
      return;
    }
    if (op.outcome == Outcome::Unknown) {
      ++(op.f == f::Drain ? lost_drains_ : lost_dequeues_);
      return;
    }
    if (op.f == f::Drain && op.result.items()) {
      for (const Value& value : *op.result.items()) take(index, value);
    }
    if (op.f == f::Dequeue && !op.result.is_nil()) take(index, op.result);
    const bool found_nothing = op.f == f::Drain || op.result.is_nil();
    if (found_nothing && (!was_empty_ || op.call > question_[empty_by_].call)) {
      was_empty_ = true;
      empty_by_ = index;
    }
  }

  void take(std::uint32_t index, const Value& value) {
    Queued& element = element_of(value);
    if (element.dequeued_count++ == 0 || question_[index].ret < question_[element.dequeue].ret)
      element.dequeue = index;
  }

  void classify(const Queued& element) {
    const Value& value = *element.value;
    if (element.dequeued_count > 0) {
      if (element.enqueued_count == 0) {
        unexpected_.note(value, {element.dequeue}, [&] {
          return fmt::format("{} was dequeued, but no enqueue of it can have taken effect", to_edn(value));
        });
        return;
      }
      if (question_[element.enqueue].call > question_[element.dequeue].ret) {
        unexpected_.note(value, {element.dequeue, element.enqueue}, [&] {
          return fmt::format("{} was dequeued before any enqueue of it started", to_edn(value));
        });
        return;
      }
    }
    if (element.dequeued_count > element.enqueued_count) duplicated_.note(value);
    if (std::min(element.dequeued_count, element.enqueued_count) > element.acknowledged.size())
      recovered_.note(value);
    for (std::size_t i = element.dequeued_count; i < element.acknowledged.size(); ++i) {
      // Of equal elements those that were enqueued first are taken for those that came out.
      const std::uint32_t enqueue = element.acknowledged[i];
      const bool was_missed = was_empty_ && question_[empty_by_].call > question_[enqueue].ret;
      if (!was_missed) {
        left_.note(value, {enqueue},
                   [&] { return fmt::format("{} was acknowledged and never dequeued", to_edn(value)); });
        continue;
      }
      lost_.note(value, {enqueue, empty_by_}, [&] {
        return fmt::format(
            "{} is lost: it was acknowledged and never dequeued, and the queue was later found empty",
            to_edn(value));
      });
    }
  }

  WorkloadAnswer answer() {
    // Each dequeue that nobody had an answer of can have taken one of them, a drain all.
    Tally taken{.word = "perhaps-taken", .weight = Weight::Wrong, .is_provisional = true};
    if (lost_drains_ > 0 || lost_.count <= lost_dequeues_) {
      std::swap(taken.count, lost_.count);
      std::swap(taken.first, lost_.first);
      taken.operations = lost_.operations;
      taken.reason = lost_.reason + "; a dequeue with unknown outcome may have removed it";
    } else if (lost_dequeues_ > 0) {
      lost_.reason +=
          fmt::format("; {} elements are missing, and dequeues with unknown outcome explain at most {}",
                      lost_.count, lost_dequeues_);
    }
    // Jepsen gives no verdict after a crashed drain.
    if (lost_drains_ > 0) taken.weight = left_.weight = Weight::Told;
    WorkloadAnswer answer{.tallies = {lost_, unexpected_, duplicated_, recovered_, taken, left_}};
    if (lost_drains_ > 0) {
      answer.open = "a drain has an unknown outcome, so the history does not show what the queue held";
    } else if (std::ranges::none_of(elements_, [](const Queued& each) { return each.dequeued_count > 0; })) {
      answer.open = "no element was dequeued";
    }
    if (left_.count > 0) {
      answer.remarks.emplace_back(
          "elements counted as left are lost or still queued: end the test with a drain");
    }
    return answer;
  }

  const WorkloadQuestion& question_;
  NumberedValues numbers_;
  std::vector<Queued> elements_;  ///< by number of the value
  std::uint64_t lost_dequeues_ = 0;
  std::uint64_t lost_drains_ = 0;
  bool was_empty_ = false;
  std::uint32_t empty_by_ = 0;  ///< who found it empty, and began last
  Tally lost_{.word = "lost", .weight = Weight::Wrong, .is_provisional = true};
  Tally unexpected_{.word = "unexpected", .weight = Weight::Wrong};
  Tally duplicated_{.word = "duplicated"};
  Tally recovered_{.word = "recovered"};
  Tally left_{.word = "left", .weight = Weight::Wrong, .is_provisional = true};
};

std::string misfit_of_total_queue(const History&, const Operation& op) {
  if (op.f != f::Enqueue && op.f != f::Dequeue && op.f != f::Drain)
    return "total-queue supports only enqueue, dequeue and drain";
  if (op.f == f::Drain && op.outcome == Outcome::Ok && !op.result.is_nil() && !op.result.items())
    return "drain must return a collection of the removed elements";
  return {};
}

}  // namespace

Workload total_queue() { return judged_by<TotalQueue>("total-queue", misfit_of_total_queue); }

}  // namespace pawl::checker
