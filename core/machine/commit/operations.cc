#include "core/machine/commit/operations.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "core/machine/commit/footprint.h"
#include "core/machine/commit/probe.h"
#include "core/machine/ranges/transfer.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/sequences/validate.h"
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
  // All parts commit at one timestamp.
  if (store::has_several_revisions(*prepare.part)) return require(false);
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
  if (pin.reads)
    if (auto valid = validate_message(Prepare{.part = pin.reads}); !valid) return valid;
  return require(pin.owner != 0 && pin.duration_ms != 0 && pin.duration_ms <= kPinMsMax &&
                 are_claims(pin.claims));
}
Valid validate_message(const Probe& probe) {
  if (auto valid = validate_message(Prepare{.part = probe.part}); !valid) return valid;
  return require(is_timestamp(probe.since) && std::ranges::all_of(probe.part->steps, can_probe) &&
                 std::ranges::all_of(steps_of(*probe.part, machine::Branch::Else), can_probe));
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
         request_as<LoggedRead>(request) == nullptr && request_as<Probe>(request) == nullptr;
}

bool only_reads(const machine::Request& request) {
  if (request_as<LoggedRead>(request) != nullptr) return true;
  const auto* prepare = request_as<Prepare>(request);
  const machine::Transaction* transaction = prepare != nullptr && prepare->part
                                                ? &*prepare->part
                                                : std::get_if<machine::Transaction>(&request.operation);
  if (transaction == nullptr || request.key || (prepare != nullptr && prepare->transfer)) return false;
  const auto reads_keys = [](const machine::Step& step) {
    const auto* operation = std::get_if<machine::StoreOperation>(&step);
    return operation != nullptr && !store::writes(*operation);
  };
  return !transaction->steps.empty() && std::ranges::all_of(transaction->steps, reads_keys) &&
         std::ranges::all_of(steps_of(*transaction, machine::Branch::Else), reads_keys);
}

bool is_barrier(const machine::Transaction& transaction) {
  const auto* scan = transaction.steps.size() == 1
                         ? store::request_as<store::ScanKeysRequest>(transaction.steps.front())
                         : nullptr;
  return scan != nullptr && scan->prefix.starts_with(kBarrierPrefix);
}

bool is_unlogged_read(const machine::Request& request) {
  if (const auto* it = request_as<Decide>(request))
    return it->number == 0 && it->others.empty() && it->timestamp == 0 && !it->record;
  return request_as<Probe>(request) != nullptr;
}

std::string describe_keys(const Prepare& prepare) {
  constexpr std::size_t kKeysMax = 16;
  constexpr std::size_t kKeyBytesShown = 128;
  std::set<std::string> names;
  for (const Claim& claim : claims_of(prepare)) {
    if (names.size() == kKeysMax) break;
    const bool is_in_space = !claim.key.empty() && machine::root_of(claim.key) != claim.root;
    const std::string name = claim.key.empty() ? claim.root + '*' : claim.key;
    names.insert((is_in_space ? claim.root + '/' + name : name).substr(0, kKeyBytesShown));
  }
  std::string text;
  for (const std::string& name : names) {
    if (!text.empty()) text += ',';
    for (const char c : name) {
      constexpr std::string_view kHex = "0123456789abcdef";
      const auto byte = static_cast<unsigned char>(c);
      if (byte > ' ' && byte < 0x7f && c != '%' && c != ',')
        text += c;
      else
        text += {'%', kHex[byte / 16U], kHex[byte % 16U]};
    }
  }
  return text;
}

}  // namespace pawl::commit

namespace pawl::machine {

Valid validate_operation(const CommitOperation& operation, const RequestLimits& /*limits*/) {
  if (encoded_size(*operation.request) > kEntryBytesMax / 8 * 7)
    return invalid("the transaction is too large: split it");
  return std::visit([](const auto& it) { return commit::validate_message(it); }, operation.request->value);
}

}  // namespace pawl::machine
