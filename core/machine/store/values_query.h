#pragma once
// Many plain reads of one group as one request. Their keys share a buffer and their values are shared with
// the store, so a single read allocates nothing.

#include <cstddef>
#include <string>
#include <string_view>

#include "core/machine/store/reader.h"
#include "core/machine/validate.h"

namespace pawl::store {

inline constexpr std::size_t kValuesQueryKeysMax = 256;

/// Adds a key of at most kKeySizeMax bytes to ValuesQuery::keys.
inline void pack_key(std::string& keys, std::string_view key) {
  keys.push_back(static_cast<char>(key.size()));
  keys.push_back(static_cast<char>(key.size() >> 8U));
  keys.append(key);
}

/// Takes the first key from ValuesQuery::keys. Empty at the end, and if the rest is malformed.
inline std::string_view unpack_key(std::string_view& keys) {
  if (keys.size() < 2) return {};
  const std::size_t size =
      static_cast<unsigned char>(keys[0]) | std::size_t{static_cast<unsigned char>(keys[1])} << 8U;
  if (size == 0 || size > keys.size() - 2) return {};
  const std::string_view key = keys.substr(2, size);
  keys.remove_prefix(2 + size);
  return key;
}

void for_each_key(const ValuesQuery& query, const auto& visit) {
  std::string_view rest = query.keys;
  for (std::string_view key = unpack_key(rest); !key.empty(); key = unpack_key(rest)) visit(key);
}

machine::Valid validate_values_query(const ValuesQuery& query);
Result<ValuesQueryReply> read_values(const Reader& reader, const ValuesQuery& query);

}  // namespace pawl::store
