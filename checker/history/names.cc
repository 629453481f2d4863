#include "checker/history/names.h"

#include <algorithm>
#include <array>
#include <utility>

#include "checker/history/controls.h"

namespace pawl::checker {

namespace {

// By their numbers.
constexpr std::array<std::string_view, kKnownNames> kKnown = {
    "next",  "reserve",  "read",   "create",  "delete",    "write",    "cas",     "get",
    "put",   "append",   "add",    "acquire", "renew",     "release",  "enqueue", "dequeue",
    "txn",   "generate", "remove", "inc",     "dec",       "transfer", "push",    "pop",
    "drain", "send",     "poll",   "assign",  "subscribe", "crash",    "list"};

constexpr auto kKnownInOrder = [] {
  std::array<std::pair<std::string_view, Symbol>, kKnownNames> sorted;
  for (Symbol symbol = 0; symbol < kKnownNames; ++symbol) sorted[symbol] = {kKnown[symbol], symbol};
  std::ranges::sort(sorted);
  return sorted;
}();

}  // namespace

Symbol Names::intern(std::string_view name) {
  const auto known =
      std::ranges::lower_bound(kKnownInOrder, name, {}, [](const auto& it) { return it.first; });
  if (known != kKnownInOrder.end() && known->first == name) return known->second;
  if (auto found = numbers_.find(name); found != numbers_.end()) return found->second;
  const auto next = static_cast<Symbol>(kKnownNames + texts_.size());
  if (is_full()) return static_cast<Symbol>(next - 1);
  texts_.push_back(escape_controls(name));
  numbers_.emplace(name, next);
  return next;
}

std::string_view Names::text(Symbol symbol) const {
  return symbol < kKnownNames ? kKnown[symbol] : texts_[symbol - kKnownNames];
}

std::int64_t Names::intern_process(std::string_view name) {
  if (auto found = process_numbers_.find(name); found != process_numbers_.end()) return found->second;
  const std::int64_t number = kNamedProcessesBegin + static_cast<std::int64_t>(process_texts_.size());
  if (number >= kNamedProcessesEnd) return kNamedProcessesEnd;
  process_texts_.push_back(escape_controls(name));
  process_numbers_.emplace(name, number);
  return number;
}

std::string Names::process_text(std::int64_t process) const {
  if (process >= kNamedProcessesEnd) return std::to_string(process);
  const auto index = static_cast<std::size_t>(process - kNamedProcessesBegin);
  return index < process_texts_.size() ? process_texts_[index] : std::to_string(process);
}

}  // namespace pawl::checker
