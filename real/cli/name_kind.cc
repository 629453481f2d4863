#include "real/cli/name_kind.h"

#include <fmt/format.h>

#include "core/machine/store/operations.h"

namespace pawl::real::cli {
namespace {

struct ExpectedKind {
  std::string name;
  bool is_sequence = false;
};

/// Comparing a revision, version or incarnation with 0 is how a transaction asks whether a name is free for
/// one kind, so only `exists` counts among those.
std::optional<ExpectedKind> expected_kind(const machine::Condition& condition) {
  if (const auto* compare = std::get_if<machine::SequenceCompare>(&condition)) {
    if (compare->what != machine::Compared::Value && compare->number == 0) return std::nullopt;
    return ExpectedKind{compare->name, true};
  }
  const auto* on_store = std::get_if<machine::StoreCondition>(&condition);
  if (on_store == nullptr) return std::nullopt;
  const store::KeyCompare& compare = *on_store->compare;
  if (!compare.space.empty() || compare.key.empty() || compare.ephemeral) return std::nullopt;
  const bool tests_value = compare.target == store::Target::Value || compare.target == store::Target::Number;
  if (!tests_value && compare.number == 0 && compare.relation != store::Relation::Greater)
    return std::nullopt;
  return ExpectedKind{compare.key, false};
}

}  // namespace

std::optional<Error> find_condition_on_other_kind(
    const machine::Transaction& transaction, const std::function<machine::Outcome(machine::Query)>& read) {
  for (const machine::Condition& condition : transaction.conditions) {
    const auto expected = expected_kind(condition);
    if (!expected) continue;
    const machine::Outcome outcome = read(store::operation(
        {store::GetKeyRequest{.key = expected->name, .omit_value = true, .include_sequence = true}}));
    const auto* reply = outcome ? store::reply_as<store::GetKeyReply>(*outcome) : nullptr;
    if (reply == nullptr) break;
    if (!reply->entry || reply->entry->is_sequence == expected->is_sequence) continue;
    return Error{ErrorCode::WrongType,
                 expected->is_sequence
                     ? fmt::format("{0} is a key, not a sequence: compare it as in `key {0} number lt 100`",
                                   expected->name)
                     : fmt::format("{0} is a sequence, not a key: compare it as in `{0} value lt 100`",
                                   expected->name)};
  }
  return std::nullopt;
}

Error with_remedy(Error error) {
  if (error.code != ErrorCode::WrongType) return error;
  if (error.detail.starts_with("the name belongs to a sequence"))
    error.detail =
        "the name belongs to a sequence, not a key: change it with next-sequence or alter-sequence, or free "
        "the name with delete-sequence";
  else if (error.detail.starts_with("the name belongs to a key"))
    error.detail =
        "the name belongs to a key, not a sequence: use get, set or increment, or free the name with delete";
  else if (error.detail.starts_with("value is not") && !error.detail.contains(':'))
    error.detail += ": store a number with set first, or pass --fractional if it has a fraction";
  return error;
}

}  // namespace pawl::real::cli
