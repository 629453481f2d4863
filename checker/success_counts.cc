#include "checker/success_counts.h"

#include <fmt/format.h>

namespace pawl::checker {

SuccessCounts::SuccessCounts(const History& history) {
  for (const Operation& op : history.operations) {
    add(op.f, EventType::Invoke);
    if (op.outcome == Outcome::Ok) add(op.f, EventType::Ok);
  }
}

void SuccessCounts::add(Symbol f, EventType type) {
  while (by_symbol_.size() <= f) by_symbol_.push_back({.f = static_cast<Symbol>(by_symbol_.size())});
  if (type == EventType::Invoke) ++by_symbol_[f].calls;
  if (type == EventType::Ok) ++by_symbol_[f].successes;
}

std::vector<SuccessCounts::Kind> SuccessCounts::kinds(const Names& names) const {
  std::vector<Kind> called = by_symbol_;
  // Jepsen's Kafka test crashes its clients on purpose, and ignores its diagnostic calls.
  std::erase_if(called, [&](const Kind& kind) {
    return kind.calls == 0 || kind.f == f::Crash || names.text(kind.f) == "debug-topic-partitions";
  });
  return called;
}

std::string SuccessCounts::unanswered_reads() const {
  Kind reads;
  for (const Kind& kind : by_symbol_) {
    if (kind.f != f::Read && kind.f != f::Get) continue;
    reads.calls += kind.calls;
    reads.successes += kind.successes;
  }
  return reads.calls > 0 && reads.successes == 0
             ? fmt::format("no read succeeded ({} attempted)", reads.calls)
             : "";
}

std::string SuccessCounts::never_succeeded(const Names& names) const {
  std::string text;
  for (const Kind& kind : kinds(names)) {
    if (kind.successes > 0) continue;
    text += fmt::format("{}no {} succeeded ({} attempted)", text.empty() ? "" : ", ", names.text(kind.f),
                        kind.calls);
  }
  return text;
}

}  // namespace pawl::checker
