// The numbers and idempotency records of the first two editions (former_rules.h).

#include "core/base/limits.h"
#include "core/machine/legacy/former_rules.h"
#include "core/machine/requests/answered_requests.h"
#include "core/machine/requests/asked.h"
#include "core/machine/state_machine.h"

namespace pawl::machine {

/// For FormerRules::has_group_counter.
std::optional<std::uint64_t> StateMachine::take_former_number(What what, std::uint64_t revision) {
  if (what == What::End || what == What::Lock) return 0;
  if (what == What::Advance) return revision == kNumberMax ? std::nullopt : std::optional(revision + 1);
  return next_incarnation_ == kNumberMax ? std::nullopt : std::optional(next_incarnation_++);
}

std::optional<Outcome> AnsweredRequests::former_answer(const Request& request) const {
  const std::string_view name = sequence_name(request.operation);
  const bool has_same_key_today = !name.empty() && is_root(name);
  if (has_same_key_today || request.key->starts_with(kPortKeyMark)) return std::nullopt;
  // A fingerprint reads the whole request, so it is taken only for a key that is on record.
  const RequestTable::Record* record =
      requests_.find(request_key(name, *request.key), number_of_root(counted_name(request.operation)));
  if (record == nullptr) return std::nullopt;
  const Asked asked = asked_by(request, legacy::former_rules(kNoLevel, legacy::Edition::Second));
  if (!is_same_request(record->fingerprint, asked.fingerprint)) return std::nullopt;
  return requests_.answer_of(*record);
}

}  // namespace pawl::machine
