// A counter of which every read must lie between what was surely added before it began and what can have been
// added before it ended. Less than linearizability (the model `counter`): reads may disagree with each other.

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

#include "checker/workloads/workload.h"

namespace pawl::checker {
namespace {

__extension__ using Sum = __int128;  // of at most 2^32 numbers of 64 bits

std::int64_t amount_of(const Operation& op) {
  const std::int64_t amount = op.argument.integer() ? *op.argument.integer() : 1;
  return op.f == f::Dec ? -amount : amount;
}

bool is_read(const Operation& op) { return op.f == f::Read || op.f == f::Get; }

struct Moment {
  EventNumber at = 0;
  std::uint32_t operation = 0;
};

std::string text_of(Sum sum) { return std::to_string(static_cast<std::int64_t>(sum)); }

class CounterBounds {
 public:
  explicit CounterBounds(const WorkloadQuestion& question) : question_(question) {
    if (const std::int64_t* initial = question.init.integer()) least_ = most_ = *initial;
  }

  WorkloadAnswer judge() {
    for (const Moment& moment : moments()) {
      const Operation& op = question_[moment.operation];
      const bool is_call = moment.at == op.call;
      if (is_read(op)) {
        is_call ? void(least_at_call_.emplace(moment.operation, least_)) : look_at(moment.operation);
        continue;
      }
      // What adds counts for the most as soon as it begins, and for the least when it has ended; what takes
      // away the other way round.
      const std::int64_t amount = amount_of(op);
      (is_call == (amount > 0) ? most_ : least_) += amount;
    }
    WorkloadAnswer answer{.tallies = {errors_, reads_}};
    if (reads_.count == 0) answer.open = "the counter was never read";
    return answer;
  }

 private:
  std::vector<Moment> moments() const {
    std::vector<Moment> all;
    for (const std::uint32_t index : question_.members) {
      const Operation& op = question_[index];
      if (op.outcome == Outcome::Fail || (is_read(op) && op.outcome != Outcome::Ok)) continue;
      all.push_back({.at = op.call, .operation = index});
      if (op.ret != kNever) all.push_back({.at = op.ret, .operation = index});
    }
    std::ranges::sort(all, {}, &Moment::at);
    return all;
  }

  void look_at(std::uint32_t index) {
    const Sum least = least_at_call_.extract(index).mapped();
    const std::int64_t seen = *question_[index].result.integer();
    ++reads_.count;
    if (least <= seen && seen <= most_) return;
    errors_.note(question_[index].result, {index}, [&] {
      return fmt::format("a read returned {}, but the acknowledged and attempted adds allow only {} to {}",
                         seen, text_of(least), text_of(most_));
    });
  }

  const WorkloadQuestion& question_;
  Sum least_ = 0;
  Sum most_ = 0;
  std::unordered_map<std::uint32_t, Sum> least_at_call_;  ///< of the reads that are open
  Tally errors_{.word = "errors", .weight = Weight::Wrong};
  Tally reads_{.word = "reads"};
};

std::string misfit_of_counter_bounds(const History&, const Operation& op) {
  if (is_read(op)) {
    const bool fits = op.outcome != Outcome::Ok || op.result.integer();
    return fits ? "" : "a counter read must return a 64-bit integer";
  }
  if (op.f != f::Add && op.f != f::Inc && op.f != f::Dec)
    return "a counter supports only add, inc, dec and read";
  return op.argument.integer() || (op.f != f::Add && op.argument.is_nil())
             ? ""
             : "the amount added to a counter must be a 64-bit integer";
}

}  // namespace

Workload counter_bounds() { return judged_by<CounterBounds>("counter-bounds", misfit_of_counter_bounds); }

}  // namespace pawl::checker
