#include "real/disk/pending_rows.h"

#include <algorithm>

#include "core/base/overloaded.h"
#include "core/wire/request_page.h"
#include "core/wire/row.h"

namespace pawl::real {
namespace {

/// The bytes from there on as a number that is in their order; what is not there counts as zeros.
std::uint64_t number_at(std::string_view key, std::size_t from) {
  std::uint64_t number = 0;
  for (std::size_t at = from; at < from + 8; ++at)
    number = number << 8U | (at < key.size() ? static_cast<unsigned char>(key[at]) : 0U);
  return number;
}

}  // namespace

void PendingRows::add(char prefix, const machine::Row& row) {
  const auto* request = std::get_if<machine::RememberedRequest>(&row);
  put(prefix + wire::encode_row_key(machine::key_of(row)),
      request == nullptr ? wire::encode_row(row) : wire::encode_request(*request));
}

void PendingRows::add(char prefix, const machine::RowChanges& changes) {
  std::string key;
  std::string value;
  changes.for_each(Overloaded{[&](const machine::SequenceView& sequence) {
                                key.assign(1, prefix);
                                wire::append_row_key(sequence, key);
                                value.clear();
                                wire::append_row(sequence, value);
                                put(key, value);
                              },
                              [&](const machine::RememberedNumbers& request) {
                                value.clear();
                                wire::append_request(request, value);
                                put(prefix + wire::encode_row_key(machine::RequestRowKey{request.order}),
                                    value);
                              },
                              [&](const machine::RowChange& change) {
                                if (change.row) return add(prefix, *change.row);
                                remove(prefix + wire::encode_row_key(change.key));
                              }});
}

void PendingRows::gather(std::string_view key, std::string_view value, bool is_there) {
  const std::string_view beginning = key.substr(0, 2);
  auto kind = kinds_.find(beginning);
  if (kind == kinds_.end()) kind = kinds_.emplace(beginning, Kind{}).first;
  kind->second.push_back({.sign = 0,
                          .at = bytes_.size(),
                          .key_size = static_cast<std::uint32_t>(key.size()),
                          .value_size = static_cast<std::uint32_t>(value.size()),
                          .is_there = is_there});
  bytes_.append(key).append(value);
}

/// Names of one maker mostly begin alike. Where they differ a number decides, and few are compared whole.
void PendingRows::sort(Kind& kind) const {
  const std::string_view first = key_of(kind.front());
  std::size_t alike = first.size();
  for (const Change& change : kind) {
    const std::string_view key = key_of(change).substr(0, alike);
    if (key == first.substr(0, alike)) continue;
    alike = static_cast<std::size_t>(std::ranges::mismatch(first.substr(0, alike), key).in1 - first.begin());
  }
  for (Change& change : kind) change.sign = number_at(key_of(change), alike);
  std::ranges::sort(kind, [&](const Change& a, const Change& b) {
    if (a.sign != b.sign) return a.sign < b.sign;
    const int keys = key_of(a).compare(key_of(b));
    return keys != 0 ? keys < 0 : a.at > b.at;
  });
}

}  // namespace pawl::real
