#include "sim/pawl/store/validity.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "sim/pawl/store/branches.h"
#include "sim/pawl/store/idempotency_records.h"
#include "sim/pawl/store/sequence_model.h"

namespace pawl::sim::model {
namespace {

bool is_text(const std::string& text, std::uint64_t bytes_max) {
  return text.size() <= bytes_max &&
         std::ranges::none_of(text, [](char c) { return (c >= 0 && c < ' ') || c == '\x7f'; });
}

struct Validity {
  const machine::RequestLimits& limits;
  bool is_guarded = false;

  bool is_name(const std::string& text) const {
    return !text.empty() && is_text(text, limits.name_bytes_max);
  }
  bool is_lease(Duration lease) const { return limits.lease_min <= lease && lease <= limits.lease_max; }
  bool is_key(const std::string& key) const {
    if (key.starts_with(machine::kPortKeyMark)) return time_inside(key).has_value();
    return is_text(key, limits.key_bytes_max) && key.find_first_not_of(' ') != std::string::npos;
  }
  bool is_page(std::uint64_t limit, const std::string& prefix, const std::string& after) const {
    return limit >= 1 && limit <= limits.list_page_max &&
           std::max(prefix.size(), after.size()) <= limits.name_bytes_max;
  }

  bool operator()(const machine::SequenceCreate& it) const {
    return is_name(it.name) && has_values(it.parameters);
  }
  bool operator()(const machine::SequenceReserve& it) const {
    return is_name(it.name) && it.count > 0 && it.count <= limits.reserve_count_max;
  }
  bool operator()(const machine::SequenceAlter& it) const {
    return is_name(it.name) && it.increment != 0 &&
           (it.restart || it.increment || it.min || it.max || it.cycle);
  }
  bool operator()(const machine::SequenceList& it) const {
    return is_page(it.limit, it.prefix, it.after.value_or(""));
  }
  bool operator()(const machine::LockAcquire& it) const {
    return is_name(it.name) && is_text(it.owner, limits.name_bytes_max) &&
           (is_lease(it.lease) || (is_guarded && it.lease.ns == 0)) && it.holders_max >= 1 &&
           it.holders_max <= limits.lock_holders_max && (it.wait.ns == 0 || is_lease(it.wait));
  }
  bool operator()(const machine::LockRenew& it) const {
    return !is_guarded && is_name(it.name) && is_lease(it.lease) &&
           is_text(it.owner.value_or(""), limits.name_bytes_max);
  }
  bool operator()(const machine::LockRelease& it) const { return !is_guarded && is_name(it.name); }
  bool operator()(const machine::LockGet& it) const {
    return is_name(it.name) && (!it.seen || is_text(it.seen->owner, limits.name_bytes_max));
  }
  bool operator()(const machine::LockList& it) const { return is_page(it.limit, it.prefix, it.after); }
  bool operator()(const auto& it) const { return is_name(it.name); }

  /// Each condition and step counts as its name and 32 bytes, or 64 if it has parameters. A response counts
  /// 112 bytes and the name for each step that shows a sequence, and 80 for each other. Both start at 32.
  bool operator()(const machine::Transaction& transaction) const {
    const auto name_bytes = [](const auto& it) { return it.name.size(); };
    std::uint64_t bytes = 32;
    for (const machine::Condition& condition : transaction.conditions) {
      if (!std::visit(*this, condition)) return false;
      bytes += 32 + std::visit(name_bytes, condition);
    }
    std::uint64_t step_count = 0;
    for (const auto steps : branches_of(transaction)) {
      std::uint64_t answer_bytes = 32;
      for (const machine::Step& step : steps) {
        if (!std::visit(*this, step)) return false;
        const bool has_parameters = std::holds_alternative<machine::SequenceCreate>(step) ||
                                    std::holds_alternative<machine::SequenceAlter>(step);
        const bool shows_sequence = has_parameters || std::holds_alternative<machine::SequenceGet>(step);
        bytes += (has_parameters ? 64 : 32) + std::visit(name_bytes, step);
        answer_bytes += shows_sequence ? 112 + std::visit(name_bytes, step) : 80;
      }
      if (answer_bytes > limits.transaction_answer_bytes_max) return false;
      step_count += steps.size();
    }
    return step_count > 0 && bytes <= limits.transaction_bytes_max;
  }
};

}  // namespace

bool is_without_keys(const node::Ask& ask) {
  const auto* request = std::get_if<machine::Request>(&ask);
  if (request == nullptr)
    return !std::holds_alternative<machine::StoreOperation>(std::get<machine::Query>(ask));
  const auto is_on_keys = [](const auto& it) { return std::holds_alternative<machine::StoreOperation>(it); };
  const auto* transaction = std::get_if<machine::Transaction>(&request->operation);
  if (transaction == nullptr)
    return !is_on_keys(request->operation) &&
           !std::holds_alternative<machine::CommitOperation>(request->operation);
  const auto [then, otherwise] = branches_of(*transaction);
  return std::ranges::none_of(then, is_on_keys) && std::ranges::none_of(otherwise, is_on_keys) &&
         std::ranges::none_of(transaction->conditions, [](const machine::Condition& it) {
           return std::holds_alternative<machine::StoreCondition>(it);
         });
}

bool is_valid(const machine::Request& request, const machine::RequestLimits& limits) {
  const Validity check{limits, request.guard.has_value()};
  return (!request.guard || check.is_name(request.guard->lock)) &&
         (!request.key || check.is_key(*request.key)) && std::visit(check, request.operation);
}

bool is_valid(const machine::Query& query, const machine::RequestLimits& limits) {
  return std::visit(Validity{limits}, query);
}

}  // namespace pawl::sim::model
