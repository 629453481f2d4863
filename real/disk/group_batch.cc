#include "real/disk/group_batch.h"

#include <utility>

namespace pawl::real {

std::optional<std::string> GroupBatch::get(std::string_view key) {
  auto value = backend_.get(with_prefix(key));
  if (value) return *std::move(value);
  status_ = std::unexpected(value.error());
  return std::nullopt;
}

std::optional<std::string> GroupBatch::seek(std::string_view key) {
  const auto rows = backend_.snapshot();
  rows->seek(with_prefix(key));
  if (const auto read = rows->status(); !read) status_ = read;
  if (!rows->valid() || !rows->key().starts_with(prefix_)) return std::nullopt;
  return std::string(rows->key().substr(prefix_.size()));
}

}  // namespace pawl::real
