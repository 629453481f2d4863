#include "core/machine/store/validate.h"

#include <algorithm>

#include "core/machine/ranges/routing.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/store/catalog.h"
#include "core/machine/store/decimal.h"
#include "core/machine/store/ephemeral.h"
#include "core/machine/store/importing.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/sequential.h"
#include "core/machine/store/values_query.h"

namespace pawl::machine {
namespace {

Valid validate_fields(const auto& request) {
  if constexpr (requires { request.as_of + request.revision; })
    if (request.as_of != 0 && request.revision != 0) return invalid("give revision or as_of, not both");
  return {};
}

Valid validate_fields(const store::SetKeyRequest& set) {
  if (set.if_absent && (set.if_present || set.if_value || set.if_revision))
    return invalid("if_absent cannot be combined with another condition");
  if (set.ttl_ms != 0 && set.expire_at_ms != 0) return invalid("give ttl_ms or expire_at_ms, not both");
  if (set.keep_ttl && (set.ttl_ms != 0 || set.expire_at_ms != 0 || set.session))
    return invalid("keep_ttl cannot be combined with a time to live or a session");
  if (set.keep_value && !set.value.empty()) return invalid("keep_value cannot be combined with a value");
  if (set.sequential || set.min_number != 0 || set.number_only) return store::validate_sequential(set);
  if (!set.append_number)
    return set.digits == 0 ? Valid{} : invalid("digits requires append_number or sequential");
  return validate_length("the key before its number", set.key, store::kKeySizeMax - 20);
}

Valid validate_fields(const store::ExtendKeyRequest& extend) {
  if (int{extend.ttl_ms != 0} + int{extend.expire_at_ms != 0} + int{extend.persist} == 1) return {};
  return invalid("give exactly one of ttl_ms, expire_at_ms and persist");
}

Valid validate_fields(const store::IncrementKeyRequest& increment) {
  if (increment.fractional)
    return store::add_decimals("0", increment.delta) ? Valid{}
                                                     : invalid("delta is not a decimal number below 1e20");
  return store::parse_integer(increment.delta) ? Valid{} : invalid("delta is not a signed 64-bit integer");
}

Valid validate_fields(const store::DeleteRangeRequest& range) {
  if (range.within_history && range.ephemeral)
    return invalid("ephemeral keys have no historical reads: omit within_history");
  if (!range.prefix.empty() || !range.start.empty() || !range.end.empty()) return {};
  return invalid("give a prefix, a start or an end; a start of one zero byte selects every key");
}

Valid validate_fields(const store::CompactRequest& compact) {
  return compact.revision != 0 || compact.manual || compact.skip_to != 0
             ? Valid{}
             : invalid("give revision, manual or skip_to");
}

Valid validate_fields(const store::Receipt& receipt) {
  return receipt.next_revision && receipt.ephemeral ? invalid("ephemeral keys cannot use next_revision")
                                                    : Valid{};
}

Valid validate_fields(const store::ValuesQuery& query) { return store::validate_values_query(query); }

Valid validate_fields(const store::ScanKeysRequest& scan) {
  if (scan.as_of != 0 && scan.revision != 0) return invalid("give revision or as_of, not both");
  if (scan.ttl_ago_ms && scan.of_session) return invalid("give ttl_ago_ms or of_session, not both");
  const bool is_plain = !store::spans_groups(scan.space) && scan.as_of == 0 && scan.revision == 0 &&
                        !scan.count && !scan.ephemeral;
  if (is_plain || (!scan.of_session && !scan.during_import)) return {};
  return invalid("of_session and during_import read the current keys of a named space, without a count");
}

Valid validate_fields(const store::DeleteSpaceRequest& request) {
  return store::is_system_space(request.space) ? invalid("a space of pawl itself cannot be deleted")
                                               : Valid{};
}

Valid validate_session(const StoreOperation& operation, const Guard& session, const RequestLimits& limits) {
  if (auto valid = validate_name(session.lock, limits); !valid)
    return invalid("invalid session lock: " + valid.error().detail);
  if (root_of(session.lock) == root_of(operation.name)) return {};
  return invalid(
      "a key and its session lock need the same partition key: give both the same {tag} or first path "
      "segment; in a named space, name the lock SPACE/NAME");
}

Valid validate_store_step(const StoreOperation& operation, bool has_number) {
  if (std::visit([]<class T>(const T&) { return T::kStandalone; }, operation.step->value) ||
      store::as_catalog_scan(operation) != nullptr)
    return invalid("a step uses an operation that is not allowed in a transaction");
  if (store::read_timestamp(operation) != 0)
    return invalid("a step of a transaction cannot read as of a timestamp");
  const auto* scan = store::request_as<store::ScanKeysRequest>(operation);
  if (scan != nullptr && (scan->of_session || scan->during_import))
    return invalid("a step of a transaction cannot use of_session or during_import");
  if (scan != nullptr && scan->ttl_ago_ms) return invalid("a step of a transaction cannot use ttl_ago_ms");
  if (const auto* range = store::request_as<store::DeleteRangeRequest>(operation);
      range != nullptr && range->within_history)
    return invalid("a step of a transaction cannot use within_history");
  const auto* set = store::request_as<store::SetKeyRequest>(operation);
  if (set != nullptr && set->append_number && !has_number)
    return invalid("append_number requires an earlier step that takes a number from a sequence");
  return {};
}

Valid validate_receipt_position(const Transaction& transaction, const Step& step) {
  const auto* receipt = store::request_as<store::Receipt>(step);
  if (receipt == nullptr) return {};
  const bool is_first = &step == transaction.steps.data();
  if (transaction.else_steps || (!is_first && !receipt->next_revision))
    return invalid("a receipt must be the first step of a transaction without an else branch");
  if (receipt->next_revision &&
      (is_first || store::request_as<store::Receipt>(transaction.steps.front()) == nullptr))
    return invalid("next_revision requires an earlier receipt as the first step");
  return {};
}

}  // namespace

Valid validate_space(std::string_view space) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:-";
  if (space.find_first_not_of(kAllowed) == std::string_view::npos)
    return validate_length("the space name", space, 128);
  return invalid("a space name may contain only letters, digits and _ . : -");
}

Valid validate_operation(const StoreOperation& operation, const RequestLimits& limits) {
  if (std::string error = check_limits(*operation.step); !error.empty()) return invalid(std::move(error));
  if (auto valid = store::validate_durability(operation); !valid) return valid;
  if (store::is_stream_step(*operation.step)) return store::validate_stream_step(*operation.step);
  if (const auto* scan = store::as_catalog_scan(operation);
      scan != nullptr && scan->revision == 0 && scan->as_of == 0 && !scan->count && !scan->ephemeral &&
      !scan->of_session && !scan->during_import && !scan->ttl_ago_ms)
    return {};
  if (auto valid = validate_space(store::selection_of(*operation.step).space); !valid) return valid;
  if (auto valid = ranges::validate(*operation.step); !valid) return valid;
  if (const auto* set = store::request_as<store::SetKeyRequest>(operation); set != nullptr && set->session)
    if (auto valid = validate_session(operation, *set->session, limits); !valid) return valid;
  if (const auto* step = store::request_as<store::ImportRequest>(operation))
    return store::validate_import(*step, limits);
  return std::visit([](const auto& request) { return validate_fields(request); }, operation.step->value);
}

Valid validate_condition(const Condition& condition, const RequestLimits& limits) {
  const auto* on_keys = std::get_if<StoreCondition>(&condition);
  if (on_keys == nullptr)
    return std::visit([&](const auto& it) { return validate_name(it.name, limits); }, condition);
  const store::KeyCompare& compare = *on_keys->compare;
  if (std::string error = check_limits(compare); !error.empty()) return invalid("condition: " + error);
  if (!compare.key.empty() && (!compare.prefix.empty() || !compare.start.empty() || !compare.end.empty()))
    return invalid("a condition names a key or a range, not both");
  if (on_keys->name.empty() && compare.target != store::Target::UnchangedSince)
    return invalid("a comparison needs a key, a prefix with a {tag}, or a named space");
  if (store::is_ranged(compare.space) && compare.key.empty() &&
      compare.target != store::Target::UnchangedSince)
    return invalid("a comparison in a ranged space needs a key");
  if (store::is_ranged(compare.space) && compare.ephemeral)
    return invalid("a key in a ranged space cannot be ephemeral");
  return validate_space(compare.space);
}

Valid validate_alone(const StoreOperation& operation, bool is_logged) {
  if (store::writes(operation) != is_logged)
    return invalid("a read was sent as a write, or a write as a read");
  if (store::request_as<store::Receipt>(operation) != nullptr)
    return invalid("a receipt requires a transaction");
  const auto* set = store::request_as<store::SetKeyRequest>(operation);
  return set != nullptr && set->append_number ? invalid("append_number requires a transaction") : Valid{};
}

Valid validate_store_steps(const Transaction& transaction) {
  if (auto valid = store::validate_durability(transaction); !valid) return valid;
  for (const Branch branch : kBranches) {
    bool has_number = false;
    for (const Step& step : steps_of(transaction, branch)) {
      has_number = has_number || std::holds_alternative<SequenceReserve>(step);
      const auto* operation = std::get_if<StoreOperation>(&step);
      if (operation == nullptr) continue;
      if (auto valid = validate_store_step(*operation, has_number); !valid) return valid;
      if (auto valid = validate_receipt_position(transaction, step); !valid) return valid;
    }
  }
  return {};
}

}  // namespace pawl::machine
