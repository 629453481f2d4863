#include "core/machine/store/importing.h"

#include <algorithm>
#include <expected>
#include <functional>
#include <utility>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/machine/locks/validate.h"
#include "core/machine/refuse.h"
#include "core/machine/requests/request_key.h"

namespace pawl::store {
namespace {

constexpr std::uint64_t kImportedRevisionMax = 1'000'000'000'000'000'000;

Duration duration_of(const ImportedLease& lease) {
  return milliseconds(static_cast<std::int64_t>(std::min<std::uint64_t>(lease.lease_ms, INT32_MAX)));
}

bool is_strictly_ascending(const auto& items, auto field) {
  return std::ranges::adjacent_find(items, std::greater_equal{}, field) == items.end();
}

machine::Valid validate_lease_name(const std::string& name, const std::string& space) {
  if (name.starts_with(space + "/") && machine::root_of(name) == space) return {};
  return machine::invalid("the name of an imported lease must begin with " + space + "/ and have no {tag}");
}

machine::Valid validate_imported(const ImportedLease& lease, const std::string& space,
                                 const machine::RequestLimits& limits) {
  if (auto valid = validate_lease_name(lease.name, space); !valid) return valid;
  if (auto valid = machine::validate_operation(machine::LockAcquire{lease.name, lease.owner}, limits); !valid)
    return valid;
  return lease.lease_ms == 0 ? machine::Valid{} : machine::validate_lease(duration_of(lease), limits);
}

machine::Valid validate_imported(const ImportedKey& key, const std::string& space) {
  if (key.key.empty()) return machine::invalid("an imported key must not be empty");
  if (auto valid = machine::validate_length("an imported key", key.key, kKeySizeMax); !valid) return valid;
  if (auto valid = machine::validate_length("an imported value", key.value.view(), kValueBytesMax); !valid)
    return valid;
  if (key.version == 0)
    return key == ImportedKey{key.key} ? machine::Valid{} : machine::invalid("a deletion has only a key");
  if (key.create_revision == 0 || key.create_revision > key.revision ||
      std::max(key.revision, key.version) > kImportedRevisionMax)
    return machine::invalid("an imported key needs 1 <= create_revision <= revision <= 10^18");
  return key.lease.empty() ? machine::Valid{} : validate_lease_name(key.lease, space);
}

std::unexpected<Error> conflict(const std::string& cause, ErrorReason reason = ErrorReason::None) {
  return std::unexpected(
      Error{.code = ErrorCode::Conflict, .detail = "nothing was changed: " + cause, .reason = reason});
}

class ImportStep {
 public:
  ImportStep(const ImportRequest& request, const ImportTarget& target)
      : request_(request), target_(target), keys_(target.keys), locks_(target.locks) {}

  std::expected<void, Error> check() const {
    const Space& space = keys_.space(request_.space);
    const commit::SpaceHead& head = space.head();
    if (request_.step == 0) {
      if (space.is_importing() || space.key_count() == 0) return {};
      return conflict("the space has keys, and an import needs an empty one");
    }
    if (request_.step != head.import_step)
      return conflict(space.is_importing() ? "another client has taken over the import"
                                           : "no import into this space is under way",
                      ErrorReason::ImportLost);
    const std::uint64_t least = std::max(head.revision, space.key_count() == 0 ? 0 : head.import_highest);
    if (request_.finish_at != 0 && request_.finish_at < least)
      return conflict("the space has reached revision " + std::to_string(least));
    const std::uint64_t writes = request_.keys.size() + request_.leases.size();
    if (!keys_.work().can_afford(writes * kVisitsPerWrite)) return std::unexpected(too_much_work());
    const bool has_used_up_ordinals = head.import_highest != 0 && head.dropped_ordinal > INT32_MAX &&
                                      head.dropped_revision == head.revision;
    if (request_.leases.size() > target_.tokens_left || (has_used_up_ordinals && !request_.keys.empty()))
      return std::unexpected(Error{ErrorCode::Exhausted, "nothing was changed: the import is too long"});
    return check_leases();
  }

  ImportReply run() {
    commit::SpaceHead& head = keys_.head_to_change(request_.space);
    ImportReply reply{.timestamp = target_.timestamp};
    PAWL_SOMETIMES("store.import-is-taken-over", request_.step == 0 && head.import_step != 0);
    ++head.import_step;
    head.is_deleted = false;
    if (request_.step == 0)
      reply.progress = head.import_progress;
    else
      head.import_progress = request_.progress;
    for (const ImportedLease& lease : request_.leases)
      if (lease.lease_ms != 0) put_lease(lease, reply);
    for (const ImportedKey& key : request_.keys) write_key(key, head);
    for (const ImportedLease& lease : request_.leases)
      if (lease.lease_ms == 0) remove_lease(lease);
    keys_.work().charge(request_.leases.size() * kVisitsPerWrite);
    if (request_.finish_at != 0) finish(head);
    // Nobody may read or watch what came before, not even in the recent history.
    head.first_read = head.imported_revision = head.revision;
    head.first_event = head.revision + 1;
    head.dropped_timestamp = target_.timestamp;
    keys_.recent().on_drop(keys_.space(request_.space), false, target_.now);
    keys_.advance_clock(target_.timestamp);
    reply.step = head.import_step;
    reply.revision = head.revision;
    return reply;
  }

 private:
  const machine::Lock* imported_lease(const std::string& name) const {
    const machine::Lock* lock = locks_.first_holder(name);
    return lock != nullptr && is_imported_lease(*lock) ? lock : nullptr;
  }

  std::expected<void, Error> check_leases() const {
    for (const ImportedLease& lease : request_.leases)
      if (lease.lease_ms != 0 && locks_.first_holder(lease.name) != nullptr &&
          imported_lease(lease.name) == nullptr)
        return conflict("the lock " + lease.name + " is in use");
    for (const ImportedKey& key : request_.keys) {
      if (key.lease.empty() || imported_lease(key.lease) != nullptr) continue;
      const auto added = std::ranges::lower_bound(request_.leases, key.lease, {}, &ImportedLease::name);
      if (added == request_.leases.end() || added->name != key.lease || added->lease_ms == 0)
        return conflict("the lease " + key.lease + " has not been imported");
    }
    return {};
  }

  void put_lease(const ImportedLease& lease, ImportReply& reply) {
    const machine::Lock* known = imported_lease(lease.name);
    const std::uint64_t token = known != nullptr ? known->token : target_.issue(lease.name);
    if (known == nullptr && reply.first_token == 0) reply.first_token = token;
    locks_.put({.name = lease.name,
                .owner = lease.owner,
                .token = token,
                .lease = duration_of(lease),
                .ends = machine::kNoEnd});
  }

  void remove_lease(const ImportedLease& lease) {
    const machine::Lock* lock = imported_lease(lease.name);
    if (lock == nullptr) return;
    const bool has_keys = !keys_.lifetimes().keys_of({lock->name, lock->token}).empty();
    PAWL_SOMETIMES("store.import-keeps-a-lease-for-its-keys", has_keys);
    if (!has_keys) locks_.end({lock->name, lock->token}, target_.now);
  }

  void write_key(const ImportedKey& key, commit::SpaceHead& head) {
    if (key.version == 0 && keys_.find(request_.space, key.key) == nullptr) return;
    // Readers may have seen the space empty at its revision so far.
    if (head.import_highest == 0) ++head.revision;
    head.import_highest = std::max(head.import_highest, key.revision);
    Lifetime lifetime;
    if (!key.lease.empty()) lifetime.session = {key.lease, imported_lease(key.lease)->token};
    keys_.add(request_.space, {.key = key.key,
                               .value = key.value,
                               .timestamp = target_.timestamp,
                               .create_revision = key.create_revision,
                               .count = key.version,
                               .lifetime = lifetime,
                               .moved_revision = key.version == 0 ? head.revision : key.revision});
  }

  void finish(commit::SpaceHead& head) {
    PAWL_FAULT_POINT("store.import-is-finished");
    head.revision = request_.finish_at;
    head.import_step = head.import_highest = 0;
    head.import_progress.clear();
    machine::LockList list{.prefix = request_.space + "/", .limit = kListPageMax};
    for (bool has_more = true; has_more;) {
      machine::LocksListed page = locks_.list(list);
      has_more = page.more;
      for (auto& [lock, holds] : page.claims) {
        list.after = lock.name;
        list.after_token = lock.token;
        if (!is_imported_lease(lock) || machine::root_of(lock.name) != request_.space) continue;
        PAWL_SOMETIMES("store.imported-lease-begins");
        lock.ends = machine::end_of_holding(target_.now, lock.lease);
        locks_.put(std::move(lock));
      }
    }
  }

  const ImportRequest& request_;
  const ImportTarget& target_;
  KeyTable& keys_;
  machine::LockTable& locks_;
};

}  // namespace

machine::Valid validate_import(const ImportRequest& request, const machine::RequestLimits& limits) {
  const bool has_data = !request.keys.empty() || !request.leases.empty();
  if (request.step == 0 && (has_data || request.finish_at != 0 || !request.progress.empty()))
    return machine::invalid("step 0 of an import carries nothing but the space");
  if (request.finish_at != 0 && has_data) return machine::invalid("finish_at excludes keys and leases");
  if (encoded_size(request) > kImportStepBytesMax)
    return machine::invalid("a step of an import has at most 2 MiB");
  if (!is_strictly_ascending(request.keys, &ImportedKey::key) ||
      !is_strictly_ascending(request.leases, &ImportedLease::name))
    return machine::invalid("the keys and the leases of a step must each be in ascending order");
  for (const ImportedLease& lease : request.leases)
    if (auto valid = validate_imported(lease, request.space, limits); !valid) return valid;
  for (const ImportedKey& key : request.keys)
    if (auto valid = validate_imported(key, request.space); !valid) return valid;
  return {};
}

machine::Outcome run_import(const ImportRequest& request, const ImportTarget& target) {
  ImportStep step(request, target);
  if (auto allowed = step.check(); !allowed) return std::unexpected(std::move(allowed.error()));
  return result({step.run()});
}

Error import_in_progress(std::string_view space) {
  PAWL_SOMETIMES("store.request-meets-an-import");
  return {ErrorCode::Unsupported,
          "an import into the space " + std::string(space) + " is not finished; nothing was changed"};
}

std::optional<Error> check_conditions_for_imports(const KeyTable& keys,
                                                  const machine::Transaction& transaction) {
  for (const machine::Condition& condition : transaction.conditions)
    if (const auto* it = std::get_if<machine::StoreCondition>(&condition);
        it != nullptr && is_refused_by_import(keys, *it->compare))
      return import_in_progress(it->compare->space);
  return std::nullopt;
}

}  // namespace pawl::store
