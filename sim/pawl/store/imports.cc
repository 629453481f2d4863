// The model's import, as core/wire/store/keys.proto describes it.

#include <algorithm>

#include "core/machine/store/operations.h"
#include "sim/pawl/store/execution.h"

namespace pawl::sim::model {

bool Execution::allows(const store::ImportRequest& request) const {
  const auto import = objects_.imports.find(request.space);
  const bool is_empty = state_.keys.live({request.space}).empty();
  if (import == objects_.imports.end()) return request.step == 0 && is_empty;
  const Import& it = import->second;
  if (request.step == 0) return true;
  if (request.step != it.step) return false;
  if (request.finish_at != 0)
    return request.finish_at >= it.revision && (is_empty || request.finish_at >= it.highest);
  const auto is_held = [&](const std::string& name, bool by_import) {
    const machine::Lock* lock = objects_.holder({name, 0});
    return lock != nullptr && is_imported(*lock) == by_import;
  };
  const auto is_added = [&](const std::string& name) {
    return std::ranges::any_of(request.leases,
                               [&](const auto& lease) { return lease.name == name && lease.lease_ms != 0; });
  };
  return std::ranges::none_of(
             request.leases,
             [&](const auto& lease) { return is_added(lease.name) && is_held(lease.name, false); }) &&
         std::ranges::all_of(request.keys, [&](const store::ImportedKey& key) {
           return key.lease.empty() || is_added(key.lease) || is_held(key.lease, true);
         });
}

void Execution::import_key(const std::string& space, const store::ImportedKey& key, Import& import) {
  if (key.version == 0 && state_.keys.live({space, key.key}).empty()) return;
  if (import.highest == 0) state_.keys.mark_import(space, ++import.revision);
  import.highest = std::max(import.highest, key.revision);
  KeyWrite added{.entry = {.key = key.key,
                           .value = key.value,
                           .revision = key.version == 0 ? import.revision : key.revision,
                           .create_revision = key.create_revision,
                           .version = key.version,
                           .timestamp = choices_.timestamp,
                           .size = key.value.size()},
                 .serial = state_.serial(),
                 .group = state_.keys.group_of({space, key.key}),
                 .is_imported = true};
  if (!key.lease.empty()) added.entry.session = {key.lease, objects_.holder({key.lease, 0})->token};
  state_.keys.writes_to({space, key.key}).push_back(std::move(added));
  written_.emplace_back(space, key.key);
}

machine::Outcome Execution::write(const store::ImportRequest& request) {
  const std::string& space = request.space;
  start_counter(space);
  if (objects_.imports.contains(space) && objects_.imports.at(space).step == request.step &&
      request.leases.size() > INT64_MAX - objects_.counters.of(space).value)
    return failure(ErrorCode::Exhausted);
  if (!allows(request)) return failure(ErrorCode::Conflict);
  Import& import =
      objects_.imports.try_emplace(space, Import{.revision = state_.keys.revision(space)}).first->second;
  store::ImportReply reply{.step = ++import.step, .timestamp = choices_.timestamp};
  if (request.step == 0)
    reply.progress = import.progress;
  else
    import.progress = request.progress;
  use_space(space);
  touched_.push_back({space});

  const Moment& now = moment({space, ""});
  for (const store::ImportedLease& lease : request.leases) {
    if (lease.lease_ms == 0) continue;
    const machine::Lock* known = objects_.holder({lease.name, 0});
    const std::uint64_t token = known != nullptr ? known->token : objects_.counters.issue(space);
    objects_.counters.end_request();
    if (known == nullptr && reply.first_token == 0) reply.first_token = token;
    objects_.locks.change([&](Locks& locks) {
      locks.import(now,
                   {lease.name, lease.owner, token, milliseconds(static_cast<std::int64_t>(lease.lease_ms))});
    });
  }
  for (const store::ImportedKey& key : request.keys) import_key(space, key, import);
  for (const store::ImportedLease& lease : request.leases) {
    const machine::Lock* lock = objects_.holder({lease.name, 0});
    if (lease.lease_ms != 0 || lock == nullptr || !is_imported(*lock)) continue;
    const machine::Guard claim{lock->name, lock->token};
    const auto is_attached = [&](const KeyWrite* it) { return it->entry.session == claim; };
    // Keys of the default space can have it as their session too.
    if (std::ranges::none_of(state_.keys.live({space}), is_attached) &&
        std::ranges::none_of(state_.keys.live(KeySet{}), is_attached))
      objects_.locks.change([&](Locks& locks) { locks.end(now, claim); });
    may_have_emptied_a_root_ = true;
  }

  reply.revision = std::max(import.revision, request.finish_at);
  state_.keys.skip(space, state_.serial(), reply.revision);
  objects_.compactions[space].revision = reply.revision;
  objects_.imported_revisions[space] = reply.revision;
  if (request.finish_at != 0) {
    reply.step = 0;
    objects_.imports.erase(space);
    // The oracles for leases count from here.
    change_locks([&](Locks& locks) { locks.finish_import(now, space); });
  }
  return store::result({reply});
}

}  // namespace pawl::sim::model
