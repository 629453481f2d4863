#include "core/recovery/suspension_check.h"

#include <variant>

#include "core/base/groups.h"
#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/requests/asked.h"
#include "core/machine/slot.h"
#include "core/machine/store/ephemeral.h"
#include "core/machine/store/key_table.h"
#include "core/node/commit/transaction_driver.h"
#include "core/recovery/suspension.h"

namespace pawl::recovery {
namespace {

/// Judges by this node's replicas. A name that it cannot see counts as new.
class SuspensionCheck {
 public:
  using Refusal = std::optional<Error>;

  SuspensionCheck(const node::Node& node, bool assumes_all) : node_(node), assumes_all_(assumes_all) {}

  Refusal operator()(const machine::SequenceCreate& create) const {
    return create.parameters.follows_clock ? std::nullopt : check_sequence(create.name);
  }

  Refusal operator()(const machine::SequenceReserve& reserve) const {
    const bool creates = reserve.on_missing == machine::OnMissing::Create ||
                         (reserve.on_missing == machine::OnMissing::CreateOrAddToKey &&
                          machine_of(reserve.name).keys().find("", reserve.name) == nullptr);
    return creates ? check_sequence(reserve.name) : std::nullopt;
  }

  Refusal operator()(const machine::LockAcquire& /*acquire*/) const {
    if (!is_suspended(kLockGrants)) return std::nullopt;
    return Error{
        ErrorCode::Overloaded,
        "locks and leases are suspended after a restore until earlier leases have ended; retry later, or run "
        "`pawl resume locks`"};
  }

  Refusal operator()(const machine::StoreOperation& operation) const {
    if (Refusal refusal = check_numbering(operation); refusal || store::is_stream_step(*operation.step))
      return refusal;
    const std::string_view space = store::selection_of(*operation.step).space;
    // Timestamps continue above those of the old cluster, so they cannot repeat.
    if (store::spans_groups(space) || space.starts_with("pawl.") || !store::writes(operation) ||
        store::is_ephemeral(operation) || !is_suspended(kNewSpaces) ||
        machine_of(operation.name).keys().has_space(space))
      return std::nullopt;
    return Error{ErrorCode::Exhausted,
                 "new spaces are suspended after a restore, because their revisions could repeat; run `pawl "
                 "resume new-spaces`"};
  }

  Refusal operator()(const machine::Transaction& transaction) const {
    for (const machine::Branch branch : machine::kBranches)
      for (auto steps = steps_of(transaction, branch); !steps.empty(); steps = steps.subspan(1))
        if (Refusal refusal = std::visit(*this, steps.front()); refusal && !creates_and_restarts(steps))
          return refusal;
    return std::nullopt;
  }

  Refusal operator()(const auto& /*other*/) const { return std::nullopt; }

 private:
  /// This is how an operator gives an unknown sequence its next value.
  static bool creates_and_restarts(std::span<const machine::Step> steps) {
    const auto* create = std::get_if<machine::SequenceCreate>(&steps.front());
    const auto* alter = steps.size() > 1 ? std::get_if<machine::SequenceAlter>(&steps[1]) : nullptr;
    return create != nullptr && alter != nullptr && alter->name == create->name && alter->restart;
  }

  /// `min_number` is how an operator moves a prefix beyond the lost numbers.
  Refusal check_numbering(const machine::StoreOperation& operation) const {
    const auto* set = store::request_as<store::SetKeyRequest>(operation);
    if (set != nullptr && set->sequential && set->min_number == 0 &&
        (is_suspended(kSequentialKeys) || is_suspended(kNewSequences)))
      return Error{
          ErrorCode::Exhausted,
          "sequential keys are suspended after a restore, because their numbers could repeat; advance each "
          "prefix with --min-number, then run `pawl resume new-sequences sequential-keys`"};
    if (store::request_as<store::AppendStreamRequest>(operation) != nullptr && is_suspended(kStreamAppends))
      return Error{ErrorCode::Exhausted,
                   "appends are suspended after a restore, because they will reuse the offsets of lost "
                   "records; restart "
                   "the consumers, then run `pawl resume streams`"};
    if (store::request_as<store::CreateStreamRequest>(operation) != nullptr && is_suspended(kNewSequences))
      return Error{
          ErrorCode::Exhausted,
          "new streams are suspended after a restore, because their offsets could repeat; run `pawl resume "
          "new-sequences`"};
    return std::nullopt;
  }

  Refusal check_sequence(const std::string& name) const {
    const machine::Query get = machine::SequenceGet{name};
    if (!is_suspended(kNewSequences) || !machine::validate(get) || machine_of(name).query(get))
      return std::nullopt;
    return Error{ErrorCode::Exhausted,
                 "new sequences are suspended after a restore, because their values could repeat; run `pawl "
                 "resume sequence NAME NEXT` or `pawl resume new-sequences`"};
  }

  bool is_suspended(const char* what) const {
    return assumes_all_ || node_.group(kFirstGroup).machine().keys().find(kSuspensionSpace, what) != nullptr;
  }

  const machine::StateMachine& machine_of(std::string_view name) const {
    return node_.group(commit::group_of_name(name, node_.group_count())).machine();
  }

  const node::Node& node_;
  bool assumes_all_;
};

/// Whether the request's idempotency key is on record or has expired.
bool cannot_run_again(const node::Node& node, const machine::Request& request) {
  if (const auto group = commit::group_of(request, node.group_count()))
    return node.group(*group).machine().answered().is_settled(request);
  const std::string root = machine::record_root(request);
  const node::Group& home = node.group(group_of_slot(machine::slot_of_root(root), node.group_count()));
  const machine::Asked asked =
      machine::asked_under(root, *request.key, machine::asked_by(request).fingerprint);
  const auto known =
      home.machine().answered().recognise({.index = {}, .now = {}, .wall = home.machine().calendar()}, asked);
  return known && (*known || (known->error().code != ErrorCode::KeyFromFuture &&
                              known->error().code != ErrorCode::KeysFull));
}

}  // namespace

std::optional<Error> check_suspensions(const node::Node& node, const machine::Request& request,
                                       bool assumes_all) {
  auto refusal = std::visit(SuspensionCheck(node, assumes_all), request.operation);
  if (!refusal || !request.key || assumes_all) return refusal;
  // A refusal says that nothing was done, which is wrong for a retry.
  const bool is_retry = cannot_run_again(node, request);
  PAWL_SOMETIMES("restore.retry-passes-a-suspension", is_retry);
  return is_retry ? std::nullopt : refusal;
}

bool is_joining(const node::Node& node) {
  const raft::Raft& first = node.group(kFirstGroup).raft();
  return node_of(first.options().self) != first.options().self && first.status().commit == LogIndex{};
}

bool has_suspensions(const node::Node& node) {
  return node.group(kFirstGroup).machine().keys().space(kSuspensionSpace).key_count() != 0;
}

}  // namespace pawl::recovery
