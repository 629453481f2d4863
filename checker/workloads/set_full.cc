// A set that is read now and then, as a whole: what was acknowledged must be there, sooner or later, and
// stay. Reads may be late, except those marked :final?; that none is, is a question of linearizability (the
// model `set`).

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "checker/decide/value_numbers.h"
#include "checker/workloads/workload.h"

namespace pawl::checker {
namespace {

constexpr std::uint32_t kNobody = std::numeric_limits<std::uint32_t>::max();

struct Element {
  const Value* value = nullptr;
  std::uint32_t add = kNobody;       ///< the first one that did not fail
  std::uint32_t known_by = kNobody;  ///< who first showed that it is there, by acknowledging or reading it
  std::uint32_t seen_by = kNobody;   ///< of the reads that have it, the one that ended last
  std::size_t reads_since = 0;       ///< how many of the last reads, by call, have it without a gap
  std::uint32_t counted_by = kNobody;
  std::size_t final_reads_since = 0;  ///< as reads_since, of the final reads alone
  bool is_duplicated = false;
};

class SetFull {
 public:
  explicit SetFull(const WorkloadQuestion& question) : question_(question) {}

  WorkloadAnswer judge() {
    for (const std::uint32_t index : question_.members) {
      const Operation& op = question_[index];
      if (op.f != f::Read && op.outcome != Outcome::Fail) note_add(index);
      if (op.f == f::Read && op.outcome == Outcome::Ok) reads_.push_back(index);
    }
    for (std::size_t i = reads_.size(); i-- > 0;) note_read(reads_[i], reads_.size() - 1 - i);
    for (const Element& element : elements_) classify(element);
    WorkloadAnswer answer{
        .tallies = {lost_, unexpected_, duplicated_, stale_, never_read_, recovered_, stable_}};
    if (stable_.count == 0)
      answer.open = reads_.empty() ? "the set was never read" : "the last read contains no element";
    return answer;
  }

 private:
  Element& element_of(const Value& value) {
    const std::uint32_t number = numbers_.of(value);
    if (number == elements_.size()) elements_.push_back({.value = &value});
    return elements_[number];
  }
  EventNumber end_of(std::uint32_t index) const { return question_[index].ret; }

  void note_known(Element& element, std::uint32_t by) {
    if (element.known_by == kNobody || end_of(by) < end_of(element.known_by)) element.known_by = by;
  }

  void note_add(std::uint32_t index) {
    Element& element = element_of(question_[index].argument);
    if (element.add == kNobody) element.add = index;
    if (question_[index].f != f::Add) duplicated_.weight = Weight::Told;  // a broadcast may arrive twice
    if (question_[index].outcome == Outcome::Ok) note_known(element, index);
  }

  void note_read(std::uint32_t index, std::size_t later_reads) {
    const Value::List* items = question_[index].result.items();
    const bool is_final = question_[index].witness->is_final;
    if (is_final) final_reads_.push_back(index);
    if (!items) return;
    for (const Value& value : *items) {
      Element& element = element_of(value);
      if (element.counted_by == index) {
        if (std::exchange(element.is_duplicated, true)) continue;
        duplicated_.note(value, {index},
                         [&] { return fmt::format("{} appears twice in one read", to_edn(value)); });
        continue;
      }
      element.counted_by = index;
      if (element.reads_since == later_reads) ++element.reads_since;
      if (is_final && element.final_reads_since + 1 == final_reads_.size()) ++element.final_reads_since;
      if (element.seen_by == kNobody || end_of(index) > end_of(element.seen_by)) element.seen_by = index;
      note_known(element, index);
    }
  }

  // The read that began last of those that lack it; nobody if all have it.
  std::uint32_t last_without(const Element& element) const {
    const std::size_t with = element.reads_since;
    return with == reads_.size() ? kNobody : reads_[reads_.size() - 1 - with];
  }

  // Counts the element as lost if a final read lacks it although it was known before that read started.
  bool note_final_miss(const Element& element) {
    if (element.known_by == kNobody || element.final_reads_since == final_reads_.size()) return false;
    const std::uint32_t read = final_reads_[element.final_reads_since];
    if (question_[read].call < end_of(element.known_by)) return false;
    lost_.note(*element.value, {element.known_by, read}, [&] {
      return fmt::format("{} is lost: it was {}, but the final read of process {} does not contain it",
                         to_edn(*element.value), element.known_by == element.add ? "acknowledged" : "read",
                         question_.history.process_text(question_[read]));
    });
    return true;
  }

  void classify(const Element& element) {
    const Value& value = *element.value;
    const bool was_seen = element.seen_by != kNobody;
    if (was_seen && element.add == kNobody) {
      unexpected_.note(value, {element.known_by}, [&] {
        return fmt::format("{} was read, but no add of it can have taken effect", to_edn(value));
      });
      return;
    }
    if (was_seen && question_[element.add].call > end_of(element.known_by)) {
      unexpected_.note(value, {element.add, element.known_by}, [&] {
        return fmt::format("{} was read before any add of it started", to_edn(value));
      });
      return;
    }
    if (note_final_miss(element)) return;
    const std::uint32_t without = last_without(element);
    const bool was_missed = element.known_by != kNobody && without != kNobody &&
                            question_[without].call > end_of(element.known_by);
    // As in Jepsen, the read that was invoked last decides, even if it overlaps reads that have the element.
    const bool is_in_last_read = element.reads_since > 0;
    if (was_missed && !is_in_last_read) {
      lost_.note(value, {element.known_by, without}, [&] {
        return fmt::format(
            "{} is lost: it was {} before the last read started, but that read does not contain it",
            to_edn(value), element.known_by == element.add ? "acknowledged" : "read");
      });
      return;
    }
    if (!was_seen || (!is_in_last_read && end_of(without) > question_[element.add].call)) {
      never_read_.note(value);
      return;
    }
    stable_.note(value);
    if (question_[element.add].outcome == Outcome::Unknown) recovered_.note(value);
    if (was_missed) {
      stale_.note(value, {element.known_by, without, element.seen_by}, [&] {
        return fmt::format("stale read: {} is missing from a read that started after it was added",
                           to_edn(value));
      });
    }
  }

  const WorkloadQuestion& question_;
  NumberedValues numbers_;
  std::vector<Element> elements_;  ///< by number of the value
  std::vector<std::uint32_t> reads_;
  std::vector<std::uint32_t> final_reads_;  ///< the one that began last comes first
  Tally lost_{.word = "lost", .weight = Weight::Wrong, .is_provisional = true};
  Tally unexpected_{.word = "unexpected", .weight = Weight::Wrong};
  Tally duplicated_{.word = "duplicated", .weight = Weight::Wrong};
  Tally stale_{.word = "stale"};
  Tally never_read_{.word = "never-read"};
  Tally recovered_{.word = "recovered"};
  Tally stable_{.word = "stable"};
};

std::string misfit_of_set_full(const History& history, const Operation& op) {
  if (op.f != f::Add && op.f != f::Read && history.f_name(op) != "broadcast")
    return "set-full supports only add, broadcast and read; use --model set for histories with remove";
  if (op.f == f::Read && op.outcome == Outcome::Ok && !op.result.is_nil() && !op.result.items())
    return "a set read must return a collection of elements";
  return {};
}

}  // namespace

Workload set_full() { return judged_by<SetFull>("set-full", misfit_of_set_full); }

}  // namespace pawl::checker
