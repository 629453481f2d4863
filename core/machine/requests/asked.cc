#include "core/machine/requests/asked.h"

#include <string>

#include "core/base/digest.h"
#include "core/base/marks.h"
#include "core/machine/refuse.h"
#include "core/machine/roots.h"
#include "core/machine/store/operations.h"

namespace pawl::machine {

std::string record_root(const Request& request) {
  std::string root(root_of(first_name(request)));
  if (!store::is_ranged(root)) return root;
  const auto* transaction = std::get_if<Transaction>(&request.operation);
  const auto* first = transaction != nullptr && !transaction->steps.empty()
                          ? std::get_if<StoreOperation>(&transaction->steps.front())
                          : std::get_if<StoreOperation>(&request.operation);
  if (first == nullptr || !store::is_ranged(*first)) return root;
  return root + ':' + std::to_string(Hasher{}.add(store::selection_of(*first->step).key).finish().low);
}

Asked asked_under(std::string_view root, std::string_view key, std::uint64_t fingerprint) {
  Asked asked{request_key(root, key), fingerprint};
  if (store::is_ranged(root)) asked.regrouped_key = request_key(root.substr(0, root.rfind(':')), key);
  return asked;
}

Asked asked_by(const Request& request, const legacy::FormerRules& former) {
  const std::string_view name = sequence_name(request.operation);
  const std::string_view counted = counted_name(request.operation);
  const std::string_view scope = former.scopes_keys_by_name ? name : root_of(counted);
  std::uint64_t asked_for = fingerprint(request);
  if (scope != name) asked_for = Hasher{}.add(asked_for).add(name).finish().low;
  const std::uint64_t root = former.counts_records_singly ? kUnknownRoot : number_of_root(counted);
  Asked asked{request_key(scope, *request.key), with_root(asked_for, root)};
  if (store::is_ranged(scope)) asked.regrouped_key = request_key(record_root(request), *request.key);
  return asked;
}

Outcome shortened(const Outcome& answer, std::uint64_t revision) {
  PAWL_SOMETIMES("machine.long-answer-is-remembered-as-its-revision", answer.has_value());
  if (!answer)
    return refuse(answer.error().code,
                  "an earlier attempt with this idempotency key failed with this error; nothing was changed");
  const auto* transacted = std::get_if<Transacted>(&*answer);
  const bool took_else = transacted != nullptr && transacted->branch == Branch::Else;
  std::string detail = "already done at revision " + std::to_string(revision);
  detail += took_else ? ", by the else branch" : "";
  return std::unexpected(
      Error{ErrorCode::AlreadyDone, detail + "; the response was too large to store", revision, took_else});
}

}  // namespace pawl::machine
