#include "real/auth/decision.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/machine/requests/request_key.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/values_query.h"
#include "real/auth/system_state.h"

namespace pawl::real::auth {
namespace {

using store::Selection;

bool is_in_space(const Grant& grant, std::string_view space) {
  return grant.space == space || grant.space == kAllSpaces;
}

bool covers(const Grant& grant, const Selection& names) {
  if (!is_in_space(grant, names.space)) return false;
  if (!names.key.empty()) {
    if (!names.key.starts_with(grant.prefix)) return false;
    if (names.prefix.empty() && names.start.empty() && names.end.empty()) return true;
  }
  const store::KeyRange wanted = store::range_of(names.prefix, names.start, names.end);
  const store::KeyRange granted = store::range_of(grant.prefix, "", "");
  return wanted.start >= granted.start &&
         (granted.end.empty() || (!wanted.end.empty() && wanted.end <= granted.end));
}

std::string excerpt(std::string_view name) {
  constexpr std::size_t kShownBytes = 128;
  return "'" + absl::CHexEscape(std::string(name.substr(0, kShownBytes))) +
         (name.size() > kShownBytes ? "...'" : "'");
}

std::string describe(const Selection& names) {
  const std::string space = names.space.empty() ? "" : " in space " + excerpt(names.space);
  if (!names.key.empty()) return excerpt(names.key) + space;
  if (!names.prefix.empty()) return "the prefix " + excerpt(names.prefix) + space;
  return (names.start.empty() && names.end.empty() ? "all names" : "the whole range") + space;
}

/// Has no catch-all overload, so a new operation does not compile until it is given its rights.
class Decision {
 public:
  explicit Decision(const User* user) : user_(user) {}

  Denial take() { return std::move(denial_); }

  void need(Right right, const Selection& names) {
    need(right, names, right == Right::Read ? Use::Read : Use::Change);
  }

  void need(Right right, const Selection& names, Use use) {
    if (denial_) return;
    const bool is_lock = right == Right::Lock && names.space.empty();
    const SystemState* system = is_lock ? system_lock(names.key) : system_space(names.space);
    if (system != nullptr && use > (require_admin(user_) ? system->others : system->administrators)) {
      denial_ = {ErrorCode::PermissionDenied,
                 fmt::format("the {} {} is reserved for {}", is_lock ? "lock" : "space",
                             is_lock ? names.key : names.space, system->purpose)};
    } else if (!has(right, names)) {
      denial_ = {ErrorCode::PermissionDenied, fmt::format("user {} has no {} right on {}", user_->name,
                                                          right_name(right), describe(names))};
    }
  }

  template <class... Kinds>
  void check(const std::variant<Kinds...>& any) {
    std::visit([this](const auto& it) { this->check(it); }, any);
  }

 private:
  bool has_grant(const auto& fits) const { return user_ == nullptr || user_->grants.any(fits); }
  bool has(Right right, const Selection& names) const {
    return has_grant([&](const Grant& it) {
      return (it.right == right || it.right == Right::Admin) && covers(it, names);
    });
  }
  void need_name(Right right, std::string_view name) { need(right, {.space = "", .key = name}); }
  void need_read(const auto& request) { need(Right::Read, store::selection_of(request)); }
  void need_write(const auto& request, bool reveals_value, Use use = Use::Change) {
    need(Right::Write, store::selection_of(request), use);
    if (reveals_value) need_read(request);
  }
  /// For a request that depends on a lock without changing it.
  void need_to_name_lock(std::string_view name) { need(Right::Lock, {.space = "", .key = name}, Use::Read); }
  void need_read_or_lock(const Selection& names) {
    if (!has(Right::Lock, names)) need(Right::Read, names);
  }

  void check(const machine::Request& request) {
    check(request.operation);
    if (request.guard) need_to_name_lock(request.guard->lock);
  }
  void check(const machine::Transaction& transaction) {
    for (const machine::Condition& condition : transaction.conditions) check(condition);
    for (const machine::Branch branch : machine::kBranches)
      for (const machine::Step& step : steps_of(transaction, branch)) check(step);
  }
  /// Clients cannot send these. The node pins names for the retry of a script or transaction.
  void check(const machine::CommitOperation& /*pin*/) {}

  void check(const machine::SequenceCreate& it) { need_name(Right::Allocate, it.name); }
  void check(const machine::SequenceReserve& it) { need_name(Right::Allocate, it.name); }
  void check(const machine::SequenceDelete& it) { need_name(Right::Write, it.name); }
  void check(const machine::SequenceAlter& it) {
    need_name(Right::Write, it.name);
    need_name(Right::Read, it.name);
  }
  void check(const machine::SequenceGet& it) { need_name(Right::Read, it.name); }
  void check(const machine::SequenceStands& it) { need_name(Right::Read, it.name); }
  void check(const machine::SequenceCompare& it) { need_name(Right::Read, it.name); }
  void check(const machine::SequenceList& it) { need(Right::Read, {.space = "", .prefix = it.prefix}); }

  void check(const machine::LockAcquire& it) { need_name(Right::Lock, it.name); }
  void check(const machine::LockRenew& it) { need_name(Right::Lock, it.name); }
  void check(const machine::LockRelease& it) { need_name(Right::Lock, it.name); }
  void check(const machine::LockAwait& it) { need_name(Right::Lock, it.name); }
  void check(const machine::LockGet& it) { need_read_or_lock({.space = "", .key = it.name}); }
  void check(const machine::LockList& it) { need_read_or_lock({.space = "", .prefix = it.prefix}); }

  void check(const machine::StoreOperation& it) { check(it.step->value); }
  void check(const machine::StoreCondition& it) { need_read(*it.compare); }
  void check(const store::GetKeyRequest& it) { need_read(it); }
  void check(const store::KeyExistsRequest& it) { need_read(it); }
  void check(const store::ScanKeysRequest& it) {
    if (it.during_import) need(Right::Admin, {.space = it.space}, Use::Read);
    need_read(it);
  }
  void check(const store::ValuesQuery& it) {
    store::for_each_key(it, [&](std::string_view key) { need_name(Right::Read, key); });
  }
  void check(const store::ReadEventsRequest& it) { need_read(it); }
  /// Rights are on prefixes, so they also cover the key with a number appended.
  void check(const store::SetKeyRequest& it) {
    need_write(it, it.return_previous || it.if_value);
    if (it.session) need_to_name_lock(it.session->lock);
  }
  void check(const store::DeleteKeyRequest& it) {
    need_write(it, it.return_previous || it.if_value, Use::Delete);
  }
  void check(const store::ExtendKeyRequest& it) { need_write(it, it.return_previous); }
  void check(const store::IncrementKeyRequest& it) { need_write(it, true); }
  void check(const store::AppendKeyRequest& it) { need_write(it, false); }
  void check(const store::DeleteRangeRequest& it) { need_write(it, it.return_previous, Use::Delete); }
  void check(const store::ListRangesRequest& it) { need(Right::Read, {.space = it.space}); }
  void check(const store::SplitRangeRequest& it) { need(Right::Admin, {.space = it.space}); }
  void check(const store::MergeRangesRequest& it) { need(Right::Admin, {.space = it.space}); }
  void check(const store::MoveRangeRequest& it) { need(Right::Admin, {.space = it.space}); }
  void check(const store::CompactRequest& it) { need(Right::Admin, {.space = it.space}); }
  void check(const store::DeleteSpaceRequest& it) { need(Right::Admin, {.space = it.space}); }
  void check(const store::ImportRequest& it) {
    need(Right::Admin, {.space = it.space});
    for (const store::ImportedLease& lease : it.leases) need_name(Right::Lock, lease.name);
  }
  void check(const store::DeleteCounterRequest& it) {
    need(Right::Admin, {.space = it.space, .prefix = it.key});
  }
  /// Every interactive transaction takes its snapshot from the default space.
  void check(const store::GetSpaceRequest& it) { need_any_right_in_space(it); }
  /// A receipt neither reads nor writes its key, which may be a placeholder. It returns only what the same
  /// user stored; see scope_idempotency_key().
  void check(const store::Receipt& it) { need_any_right_in_space(it); }

  /// Streams are named like the keys of the default space.
  void check(const store::CreateStreamRequest& it) { need_name(Right::Write, it.stream); }
  void check(const store::DeleteStreamRequest& it) { need_name(Right::Write, it.stream); }
  void check(const store::AppendStreamRequest& it) { need_name(Right::Write, it.stream); }
  void check(const store::TrimStreamRequest& it) { need_name(Right::Write, it.stream); }
  void check(const store::DescribeStreamRequest& it) { need_name(Right::Read, it.stream); }
  void check(const store::ReadStreamRequest& it) { need_name(Right::Read, it.stream); }
  void check(const store::ListStreamsRequest& it) { need(Right::Read, {.space = "", .prefix = it.prefix}); }
  /// A grant on STREAM@CONSUMER lets a consumer commit without letting it append.
  void check(const store::CommitOffsetRequest& it) { need_name(Right::Write, it.stream + "@" + it.consumer); }

  void need_any_right_in_space(const auto& request) {
    const auto fits = [&](const Grant& it) {
      return it.right != Right::Backup && (request.space.empty() || is_in_space(it, request.space));
    };
    if (system_space(request.space) != nullptr || !has_grant(fits)) need_read(request);
  }

  const User* user_;
  Denial denial_;
};

}  // namespace

Denial decide(const User* user, const node::Ask& ask) {
  Decision decision(user);
  decision.check(ask);
  return decision.take();
}

Denial decide(const User* user, Right right, const Selection& names) {
  Decision decision(user);
  decision.need(right, names);
  return decision.take();
}

Denial require_admin(const User* user) {
  if (user == nullptr || user->is_admin()) return std::nullopt;
  return Error{ErrorCode::PermissionDenied, fmt::format("user {} is not an administrator", user->name)};
}

Denial require_backup_right(const User* user) {
  const Grant needed{Right::Backup, std::string(kAllSpaces)};
  if (!require_admin(user) || user->grants.any([&](const Grant& it) { return it == needed; }))
    return std::nullopt;
  return Error{ErrorCode::PermissionDenied,
               fmt::format("user {} is not an administrator and has no backup right", user->name)};
}

void scope_idempotency_key(const User& user, machine::Request& request) {
  if (!request.key) return;
  const std::string_view key = *request.key;
  const Digest hash =
      Hasher{}.add(std::string_view(user.salt)).add(key).add(std::string_view(user.salt)).finish();
  if (machine::time_of(machine::request_key("", key))) {
    constexpr std::size_t kTimeAndVersionChars = 15;
    request.key = fmt::format("{}{:03x}-{:04x}-{:012x}", key.substr(0, kTimeAndVersionChars),
                              hash.high & 0xfffU, 0x8000U | hash.high >> 50U, hash.low >> 16U);
  } else if (machine::validate(machine::Request{request.key, machine::SequenceDelete{"name"}})) {
    // An invalid key stays as it is, for the node to refuse.
    request.key = fmt::format("{:016x}{:016x}", hash.high, hash.low);
  }
}

}  // namespace pawl::real::auth
