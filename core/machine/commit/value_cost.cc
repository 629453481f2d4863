#include "core/machine/commit/value_cost.h"

#include <algorithm>

#include "core/base/overloaded.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/fields.h"
#include "core/machine/store/operations.h"

namespace pawl::commit {
namespace {

std::uint64_t if_large(std::uint64_t bytes) { return bytes > store::kSmallValueBytesMax ? bytes : 0; }

class CostEstimator {
 public:
  explicit CostEstimator(const store::KeyTable& keys) : keys_(keys) {}

  void add(const machine::StoreOperation& operation) {
    std::visit(Overloaded{[&](const store::GetKeyRequest& it) { add_use(it, !it.omit_value, false); },
                          [&](const store::DeleteKeyRequest& it) { add_use(it, it.return_previous, false); },
                          [&](const store::ExtendKeyRequest& it) { add_use(it, it.return_previous, true); },
                          [&](const store::SetKeyRequest& it) {
                            add_use(it, it.return_previous, it.keep_value);
                            largest_written_ = std::max<std::uint64_t>(largest_written_, it.value.size());
                          },
                          [&](const store::AppendKeyRequest& it) {
                            largest_written_ = std::max(size_of(it), it.offset.value_or(0)) + it.value.size();
                            cost_.rewritten += if_large(largest_written_);
                          },
                          [](const auto&) {}},
               operation.step->value);
  }

  void add(const machine::Transaction& transaction) {
    for (const machine::Branch branch : machine::kBranches)
      for (const machine::Step& step : steps_of(transaction, branch))
        if (const auto* operation = std::get_if<machine::StoreOperation>(&step)) add(*operation);
  }

  ValueCost cost() const { return cost_; }

 private:
  /// An earlier step may have written the key.
  std::uint64_t size_of(const auto& request) const {
    const store::Version* version = keys_.find(request.space, request.key);
    return std::max<std::uint64_t>(version == nullptr ? 0 : version->stored_size(), largest_written_);
  }

  void add_use(const auto& request, bool returns, bool rewrites) {
    if (!returns && !rewrites) return;
    const std::uint64_t bytes = if_large(size_of(request));
    if (returns) cost_.returned += bytes;
    if (rewrites) cost_.rewritten += bytes;
  }

  const store::KeyTable& keys_;
  std::uint64_t largest_written_ = 0;
  ValueCost cost_;
};

}  // namespace

ValueCost value_cost(const store::KeyTable& keys, const machine::Request& request) {
  CostEstimator estimator(keys);
  if (const auto* operation = std::get_if<machine::StoreOperation>(&request.operation)) {
    estimator.add(*operation);
  } else if (const auto* transaction = std::get_if<machine::Transaction>(&request.operation)) {
    estimator.add(*transaction);
  } else if (const auto* prepare = request_as<Prepare>(request)) {
    // A second Prepare must not wait, because its transaction holds keys in other groups.
    if (prepare->replaces == 0) estimator.add(*prepare->part);
  } else if (const auto* read = request_as<LoggedRead>(request)) {
    if (const auto* query = std::get_if<machine::StoreOperation>(&*read->query)) estimator.add(*query);
  }
  return estimator.cost();
}

std::uint64_t returned_bytes(const machine::Outcome& outcome) {
  std::uint64_t bytes = 0;
  if (outcome && !std::holds_alternative<machine::Reserved>(*outcome))
    visit_payloads(outcome, [&](const Bytes& it) { bytes += if_large(it.size()); });
  return bytes;
}

}  // namespace pawl::commit
