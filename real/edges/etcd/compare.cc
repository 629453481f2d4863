#include "real/edges/etcd/compare.h"

#include <compare>

#include "real/edges/etcd/range.h"

namespace pawl::real::etcd {
namespace {

std::strong_ordering order_of(const pb::KeyValue& entry, const pb::Compare& compare) {
  switch (compare.target()) {
    case pb::Compare::VERSION: return entry.version() <=> compare.version();
    case pb::Compare::CREATE: return entry.create_revision() <=> compare.create_revision();
    case pb::Compare::MOD: return entry.mod_revision() <=> compare.mod_revision();
    case pb::Compare::VALUE: return entry.value() <=> compare.value();
    case pb::Compare::LEASE: return entry.lease() <=> compare.lease();
    default: return std::strong_ordering::equal;
  }
}

bool satisfies(const pb::KeyValue& entry, const pb::Compare& compare) {
  const std::strong_ordering order = order_of(entry, compare);
  switch (compare.result()) {
    case pb::Compare::EQUAL: return std::is_eq(order);
    case pb::Compare::GREATER: return std::is_gt(order);
    case pb::Compare::LESS: return std::is_lt(order);
    case pb::Compare::NOT_EQUAL: return std::is_neq(order);
    default: return true;
  }
}

}  // namespace

std::optional<store::KeyCompare> store_compare(const pb::Compare& compare) {
  auto result = is_single_key(compare) ? store::KeyCompare{.space = kSpace, .key = compare.key()}
                                       : request_for<store::KeyCompare>(key_range(compare));
  switch (compare.result()) {
    case pb::Compare::EQUAL: result.relation = store::Relation::Equal; break;
    case pb::Compare::GREATER: result.relation = store::Relation::Greater; break;
    case pb::Compare::LESS: result.relation = store::Relation::Less; break;
    case pb::Compare::NOT_EQUAL: result.relation = store::Relation::NotEqual; break;
    default: return std::nullopt;
  }
  const auto against = [&](store::Target target, std::int64_t number, std::string_view value = {}) {
    result.target = target;
    result.number = number;
    result.value = Bytes(value);
    return std::move(result);
  };
  switch (compare.target()) {
    case pb::Compare::VERSION: return against(store::Target::Version, compare.version());
    case pb::Compare::CREATE: return against(store::Target::CreateRevision, compare.create_revision());
    case pb::Compare::MOD: return against(store::Target::Revision, compare.mod_revision());
    case pb::Compare::VALUE: return against(store::Target::Value, 0, compare.value());
    case pb::Compare::LEASE:
      // Lock names do not sort like signed lease IDs.
      if (compare.result() == pb::Compare::GREATER || compare.result() == pb::Compare::LESS)
        return std::nullopt;
      return against(store::Target::Session, 0, lease_lock(compare.lease()));
    default: return std::nullopt;
  }
}

Task<Status> evaluate(Context& context, const pb::Compare& compare, std::uint64_t revision, bool& holds) {
  auto scan = request_for<store::ScanKeysRequest>(key_range(compare));
  scan.revision = revision;
  scan.omit_values = compare.target() != pb::Compare::VALUE;
  // The result for a range without keys.
  holds = scan.omit_values && satisfies(pb::KeyValue::default_instance(), compare);
  const KeyVisitor test = [&](const store::KeyValue& entry) {
    return holds = satisfies(key_value(entry), compare);
  };
  co_return co_await for_each_key(context, scan, test);
}

}  // namespace pawl::real::etcd
