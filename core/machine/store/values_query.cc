#include "core/machine/store/values_query.h"

#include "core/base/bytes_pool.h"
#include "core/base/marks.h"
#include "core/machine/store/key_prefetch.h"
#include "core/machine/store/writer.h"

namespace pawl::store {
namespace {

void prefetch_next_keys(const KeyTable& keys, std::string_view rest) {
  KeyPrefetch prefetch(keys);
  for (std::size_t count = 0; count < KeyPrefetch::kKeysMax && !rest.empty(); ++count)
    prefetch.add("", unpack_key(rest));
  prefetch.run();
}

}  // namespace

machine::Valid validate_values_query(const ValuesQuery& query) {
  std::string_view rest = query.keys;
  for (std::size_t count = 0; count < kValuesQueryKeysMax && query.space.empty(); ++count) {
    const std::string_view key = unpack_key(rest);
    if (key.empty() || key.size() > kKeySizeMax) break;
    if (rest.empty()) return {};
  }
  return machine::invalid("the query of values is malformed");
}

Result<ValuesQueryReply> read_values(const Reader& reader, const ValuesQuery& query) {
  const Space& space = reader.keys.space("");
  std::size_t count = 0;
  for_each_key(query, [&](std::string_view) { ++count; });
  ValuesQueryReply reply{.values = std::vector<Bytes>(count), .found = std::string(count, '\0')};
  BytesPool pool;
  std::string_view rest = query.keys;
  for (std::size_t at = 0; at < count; ++at) {
    if (at % KeyPrefetch::kKeysMax == 0) prefetch_next_keys(reader.keys, rest);
    const std::string_view key = unpack_key(rest);
    if (const Version* version = space.live_keys().find(key)) {
      version->mark_read();
      reply.values[at] =
          version->large_value() ? version->value() : pool.copy(version->view(), count - at - 1);
    } else if (const auto place = reader.sequences.find(key); place != machine::SequenceTable::Place::None) {
      PAWL_SOMETIMES("store.values-query-finds-a-sequence");
      reply.values[at] = Bytes(std::to_string(reader.sequences[place].current));
    } else {
      continue;
    }
    reply.found[at] = 1;
  }
  reader.keys.work().charge(count);
  if (kResponseBytes.is_exceeded_by(encoded_size(reply))) return std::unexpected(response_too_large());
  return reply;
}

}  // namespace pawl::store
