#include "core/machine/commit/operations.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "core/machine/commit/footprint.h"
#include "core/machine/ranges/transfer.h"
#include "core/machine/sequences/validate.h"
#include "core/machine/slot.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/validate.h"

namespace pawl::commit {
namespace {

using machine::Valid;

Valid require(bool is_valid) { return is_valid ? Valid{} : machine::invalid("invalid commit message"); }

/// Leaves the clock room to count on.
bool is_timestamp(std::uint64_t timestamp) { return timestamp <= store::kTimestampMax / 2; }

bool are_claims(const Claims& claims) {
  return std::ranges::all_of(claims, [](const Claim& it) { return it.key.empty() || !it.root.empty(); });
}

Valid validate_message(const Prepare& prepare) {
  if (!prepare.part || (prepare.transfer && !ranges::is_valid(*prepare.transfer)) ||
      !are_claims(prepare.claims) || (prepare.guard && !machine::validate_name(prepare.guard->lock, {})))
    return require(false);
  for (const machine::Condition& condition : prepare.part->conditions)
    if (auto valid = validate_condition(condition, {}); !valid) return valid;
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : steps_of(*prepare.part, branch))
      if (auto valid = std::visit([](const auto& it) { return validate_operation(it, {}); }, step); !valid)
        return valid;
  return validate_store_steps(*prepare.part);
}

Valid validate_message(const Decide& decide) { return require(is_timestamp(decide.timestamp)); }
Valid validate_message(const Finish& finish) { return require(is_timestamp(finish.timestamp)); }
Valid validate_message(const ReserveRevisions& reserve) { return require(reserve.count <= UINT32_MAX); }
Valid validate_message(const Pin& pin) {
  return require(pin.owner != 0 && pin.duration_ms != 0 && pin.duration_ms <= kPinMsMax &&
                 are_claims(pin.claims));
}
Valid validate_message(const LoggedRead& read) {
  return read.query && is_timestamp(read.known_timestamp) ? machine::validate(*read.query) : require(false);
}
Valid validate_message(const auto&) { return {}; }

}  // namespace

machine::Request request(GroupId group, CommitRequest message) {
  return {.key = {},
          .operation =
              machine::CommitOperation{{}, std::make_shared<const CommitRequest>(std::move(message)), group}};
}

machine::Outcome reply(CommitReply message) {
  return machine::CommitResult{std::make_shared<const CommitReply>(std::move(message))};
}

bool releases_holds(const machine::Request& request) {
  return std::holds_alternative<machine::CommitOperation>(request.operation) &&
         request_as<Prepare>(request) == nullptr && request_as<Pin>(request) == nullptr &&
         request_as<LoggedRead>(request) == nullptr;
}

std::vector<machine::Request> pins_for(const machine::Request& attempt, std::uint64_t groups,
                                       const Pin& settings) {
  std::map<GroupId, Pin> pins;
  for (Claim& claim : claims_of(attempt)) {
    claim.writes = false;
    // Any group may own a key of a ranged space.
    const bool is_anywhere = claim.root.empty() || store::is_ranged(claim.root);
    const GroupId first =
        is_anywhere ? kFirstGroup : group_of_slot(machine::slot_of_root(claim.root), groups);
    for (GroupId group = first; group == first || (is_anywhere && group.value < groups); group = group.next())
      pins.try_emplace(group, settings).first->second.claims.push_back(claim);
  }
  std::vector<machine::Request> requests;
  requests.reserve(pins.size());
  for (auto& [group, pin] : pins) requests.push_back(request(group, {std::move(pin)}));
  return requests;
}

}  // namespace pawl::commit

namespace pawl::machine {

Valid validate_operation(const CommitOperation& operation, const RequestLimits& /*limits*/) {
  if (encoded_size(*operation.request) > kEntryBytesMax / 8 * 7)
    return invalid("the transaction is too large: split it");
  return std::visit([](const auto& it) { return commit::validate_message(it); }, operation.request->value);
}

}  // namespace pawl::machine
