#include "core/machine/store/cold_value.h"

#include <utility>

#include "core/machine/store/fields.h"

namespace pawl::store {
namespace {

/// An estimate of the memory of a ColdValue.
constexpr std::uint64_t kColdValueBytes = 128;
/// The host reads the access policy straight from the state machine.
constexpr std::string_view kResidentSpacePrefix = "pawl.auth.";

}  // namespace

Bytes start_of(const Bytes& value, std::size_t size) {
  if (size >= value.size()) return value;
  if (!value.is_cold()) return Bytes(value.view().substr(0, size));
  const ColdValue& whole = cold_part(value);
  return Bytes::cold(std::make_shared<const ColdValue>(
      ColdValue{Bytes::Placeholder(size), whole.digest, whole.row, whole.owner, whole_of(value)}));
}

Digest value_digest(const Bytes& value) {
  return value.is_cold() ? cold_part(value).digest : Hasher().add(value.view()).finish();
}

std::uint64_t evictable_bytes(std::string_view space, const Version& version) {
  const std::size_t size = version.value.size();
  return size <= kSmallValueBytesMax || space.starts_with(kResidentSpacePrefix) ? 0 : size - kColdValueBytes;
}

const machine::StoreRow* if_evictable(const machine::Row& row) {
  const auto* it = std::get_if<machine::StoreRow>(&row);
  return it != nullptr && it->version && evictable_bytes(it->space, *it->version) != 0 ? it : nullptr;
}

void evict(const VersionPtr& version, machine::StoreRowKey row) {
  Bytes& value = version->value;
  value = Bytes::cold(std::make_shared<const ColdValue>(
      ColdValue{Bytes::Placeholder(value.size()), value_digest(value), std::move(row), version}));
}

machine::StoreRow evicted(machine::StoreRow row) {
  if (!row.version || evictable_bytes(row.space, *row.version) == 0) return row;
  row.version = std::make_shared<const Version>(*row.version);
  evict(row.version, key_of(row));
  return row;
}

bool holds_value(const machine::StoreRow& row, const Bytes& cold) {
  return row.version && !row.version->value.is_cold() &&
         value_digest(row.version->value) == value_digest(cold);
}

bool has_cold_value(const machine::Outcome& outcome) {
  bool found = false;
  visit_payloads(outcome, [&](const Bytes& it) { found = found || it.is_cold(); });
  return found;
}

bool has_large_value(const machine::Outcome& outcome) {
  bool found = false;
  visit_payloads(outcome, [&](const Bytes& it) { found = found || it.size() > kSmallValueBytesMax; });
  return found;
}

}  // namespace pawl::store
