#include "core/machine/roots.h"

#include <algorithm>
#include <variant>

#include "core/base/overloaded.h"
#include "core/machine/requests/request_key.h"

namespace pawl::machine {
namespace {

/// A slash says nothing: a tag behind it would count instead.
std::optional<std::string_view> root_of_all_with(std::string_view prefix) {
  const std::size_t open = prefix.find('{');
  const std::size_t close = prefix.find('}', open);
  if (close == std::string_view::npos || close == open + 1) return std::nullopt;
  return root_of(prefix);
}

/// Without one, such an operation is invalid, which any group can say.
bool needs_a_name(const Operation& operation) {
  const auto* transaction = std::get_if<Transaction>(&operation);
  if (transaction == nullptr)
    return !std::holds_alternative<StoreOperation>(operation) &&
           !std::holds_alternative<CommitOperation>(operation);
  const auto is_on_keys = [](const Step& it) { return std::holds_alternative<StoreOperation>(it); };
  const auto compares_keys = [](const Condition& it) { return std::holds_alternative<StoreCondition>(it); };
  return std::ranges::none_of(transaction->conditions, compares_keys) &&
         std::ranges::none_of(transaction->steps, is_on_keys) &&
         std::ranges::none_of(steps_of(*transaction, Branch::Else), is_on_keys);
}

}  // namespace

std::string_view first_name(const Query& query) {
  return std::visit(Overloaded{[](const SequenceList&) { return std::string_view(); },
                               [](const LockList&) { return std::string_view(); },
                               [](const auto& it) { return std::string_view(it.name); }},
                    query);
}

std::optional<std::string_view> common_root(const Request& request) {
  const std::string_view root = root_of(first_name(request));
  // A store operation without a name needs every group.
  if (root.empty() && !needs_a_name(request.operation)) return std::nullopt;
  if (request.guard && root_of(request.guard->lock) != root) return std::nullopt;
  const auto* transaction = std::get_if<Transaction>(&request.operation);
  if (transaction == nullptr) return root;
  const auto is_under = [&](const auto& it) { return root_of(it.name) == root; };
  const auto are_under = [&](const auto& all) {
    return std::ranges::all_of(all, [&](const auto& one) { return std::visit(is_under, one); });
  };
  if (!are_under(steps_of(*transaction, Branch::Else))) return std::nullopt;
  const bool is_common = are_under(transaction->conditions) && are_under(transaction->steps);
  return is_common ? std::optional(root) : std::nullopt;
}

std::optional<std::string_view> common_root(const Query& query) {
  return std::visit(Overloaded{[](const SequenceList& it) { return root_of_all_with(it.prefix); },
                               [](const LockList& it) { return root_of_all_with(it.prefix); },
                               [](const StoreOperation& it) {
                                 return it.name.empty() ? std::nullopt : std::optional(root_of(it.name));
                               },
                               [](const auto& it) { return std::optional(root_of(it.name)); }},
                    query);
}

}  // namespace pawl::machine
