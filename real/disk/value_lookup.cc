#include "real/disk/value_lookup.h"

#include <string>
#include <utility>

#include "core/machine/store/cold_value.h"
#include "core/wire/row.h"
#include "real/disk/row_keys.h"

namespace pawl::real {
namespace {

std::expected<std::string, Failure> get_existing(const Backend& backend, const std::string& key) {
  auto bytes = backend.get(key);
  if (!bytes) return std::unexpected(row_keys::damaged(bytes.error()));
  if (!*bytes) return std::unexpected(row_keys::damaged("a stored value is missing"));
  return **std::move(bytes);
}

}  // namespace

std::expected<node::ValuesRead, Failure> load_values(const Backend& backend, const node::ReadValues& wanted) {
  const auto stored_mark = get_existing(backend, row_keys::in_group(wanted.group, row_keys::kMark));
  if (!stored_mark) return std::unexpected(stored_mark.error());
  const auto mark = wire::decode_applied(*stored_mark);
  if (!mark) return std::unexpected(row_keys::damaged(mark.error().detail));
  const std::string prefix = row_keys::prefix_of(wanted.group, mark->is_second_range);
  node::ValuesRead read{.values = {}, .group = wanted.group};
  for (const Bytes& cold : wanted.values) {
    const std::string key = wire::encode_row_key(store::cold_part(cold).row);
    const auto bytes = get_existing(backend, prefix + key);
    if (!bytes) return std::unexpected(bytes.error());
    const auto row = wire::decode_row(key, *bytes);
    const auto* stored = row ? std::get_if<machine::StoreRow>(&*row) : nullptr;
    if (stored == nullptr || !store::holds_value(*stored, cold))
      return std::unexpected(row_keys::damaged("a stored value does not match its digest"));
    read.values.push_back(stored->version->value());
  }
  return read;
}

}  // namespace pawl::real
