#include "core/machine/store/cold_value.h"

#include <ranges>
#include <utility>

#include "core/base/check.h"
#include "core/machine/store/fields.h"

namespace pawl::store {
namespace {

/// An estimate of the memory of a ColdValue.
constexpr std::uint64_t kColdValueBytes = 128;
/// The host reads the access policy straight from the state machine.
constexpr std::string_view kResidentSpacePrefix = "pawl.auth.";

}  // namespace

Bytes borrow_from(const Bytes& value, std::size_t size, std::vector<Patch> patches) {
  if (size >= value.size() && patches.empty()) return value;
  if (value.is_cold()) {
    const ColdValue& whole = cold_part(value);
    PAWL_CHECK(whole.whole.empty());
    return Bytes::cold(std::make_shared<const ColdValue>(ColdValue{
        Bytes::Placeholder(size), whole.digest, whole.row, whole.owner, value, std::move(patches)}));
  }
  Bytes borrowed(value.view().substr(0, size));
  for (const auto& [offset, bytes] : std::views::reverse(patches))
    if (offset < size) borrowed.write(offset, bytes.view().substr(0, size - offset));
  return borrowed;
}

Digest value_digest(const Bytes& value) {
  return value.is_cold() ? cold_part(value).digest : Hasher().add(value.view()).finish();
}

Digest value_digest(LargeValue& value) {
  if (!value.digest) value.digest = value_digest(value.bytes);
  return *value.digest;
}

std::uint64_t evictable_bytes(std::string_view space, const Version& version) {
  if (!version.large_value() || space.starts_with(kResidentSpacePrefix)) return 0;
  return version.stored_size() - kColdValueBytes;
}

const machine::StoreRow* if_evictable(const machine::Row& row) {
  const auto* it = std::get_if<machine::StoreRow>(&row);
  return it != nullptr && it->version && evictable_bytes(it->space, *it->version) != 0 ? it : nullptr;
}

void evict(const std::shared_ptr<LargeValue>& value, machine::StoreRowKey row) {
  Bytes& bytes = value->bytes;
  bytes = Bytes::cold(std::make_shared<const ColdValue>(
      ColdValue{Bytes::Placeholder(bytes.size()), value_digest(*value), std::move(row), value}));
}

machine::StoreRow evicted(machine::StoreRow row) {
  if (!row.version || evictable_bytes(row.space, *row.version) == 0) return row;
  row.version = row.version->copy();
  evict(row.version->large_value(), key_of(row));
  return row;
}

VersionPtr with_loaded_value(const Version& version, Bytes value) {
  VersionFields fields = version.fields();
  fields.value = std::move(value);
  return Version::make(fields);
}

bool holds_value(const machine::StoreRow& row, const Bytes& cold) {
  return row.version && !row.version->is_cold() && value_digest(row.version->value()) == value_digest(cold);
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
