// By what requests are told apart, and the names that they are about.

#include "core/base/overloaded.h"
#include "core/machine/commit/messages.h"
#include "core/machine/kinds.h"
#include "core/machine/locks/digest.h"
#include "core/machine/operation.h"
#include "core/machine/sequences/digest.h"
#include "core/machine/store/fields.h"
#include "core/machine/store/operations.h"

namespace pawl::machine {
namespace {

void add_condition(Hasher& fields, const SequenceStands& stands) {
  fields.add(std::string_view(stands.name)).add(stands.incarnation).add(stands.revision);
}

void add_condition(Hasher& fields, const SequenceCompare& compare) {
  fields.add(std::string_view(compare.name)).add(static_cast<std::uint64_t>(compare.what));
  fields.add(static_cast<std::uint64_t>(compare.relation)).add(compare.number);
}

void add_condition(Hasher& fields, const StoreCondition& condition) {
  add_to_hash(fields, *condition.compare);
}

Hasher fields_of(const StoreOperation& operation) {
  Hasher fields = begin_hash(RequestKind::Store);
  add_to_hash(fields, *operation.step);
  return fields;
}

Hasher fields_of(const CommitOperation& operation) {
  Hasher fields = begin_hash(RequestKind::Commit);
  add_to_hash(fields, *operation.request);
  return fields;
}

/// What a plain transaction lacks: the kind of each condition, and where the else branch begins.
Hasher begin_with_shape(const Transaction& transaction) {
  Hasher fields = begin_hash(RequestKind::ComparingTransaction);
  fields.add(std::uint64_t{transaction.steps.size()}).add(std::uint64_t{transaction.else_steps.has_value()});
  for (const Condition& condition : transaction.conditions) fields.add(std::uint64_t{condition.index()});
  return fields;
}

Hasher fields_of(const Transaction& transaction) {
  Hasher fields =
      is_plain(transaction) ? begin_hash(RequestKind::Transaction) : begin_with_shape(transaction);
  fields.add(std::uint64_t{transaction.conditions.size()});
  for (const Condition& condition : transaction.conditions)
    std::visit([&](const auto& it) { add_condition(fields, it); }, condition);
  const auto add_step = [&](const auto& it) {
    fields.add(std::string_view(it.name)).add(fields_of(it).finish().low);
  };
  for (const Branch branch : kBranches)
    for (const Step& step : steps_of(transaction, branch)) std::visit(add_step, step);
  return fields;
}

}  // namespace

std::string_view sequence_name(const Operation& operation) {
  return std::visit(Overloaded{[](const Transaction&) { return std::string_view(); },
                               [](const auto& any) { return std::string_view(any.name); }},
                    operation);
}

std::string_view counted_name(const Operation& operation) {
  const auto* transaction = std::get_if<Transaction>(&operation);
  if (transaction == nullptr) return sequence_name(operation);
  const auto steps = steps_of(*transaction, transaction->steps.empty() ? Branch::Else : Branch::Then);
  if (steps.empty()) return {};
  return std::visit([](const auto& step) { return std::string_view(step.name); }, steps.front());
}

void add_to_hash(Hasher& hasher, const Transaction& transaction) {
  hasher.add(fields_of(transaction).finish().low);
}

std::uint64_t fingerprint(const Request& request) {
  if (const store::Receipt* receipt = store::receipt_of(request.operation))
    return begin_hash(RequestKind::Receipt).add(receipt->fingerprint).finish().low;
  Hasher fields = std::visit([](const auto& it) { return fields_of(it); }, request.operation);
  if (request.guard && std::holds_alternative<LockAcquire>(request.operation))
    fields.add(std::string_view(request.guard->lock)).add(request.guard->token);
  return fields.finish().low;
}

}  // namespace pawl::machine
