#pragma once
// The checkpoint of all groups at one instant. Any one thread may use it while the store goes on writing.

#include <functional>
#include <memory>
#include <string_view>

#include "real/disk/row_store.h"

namespace pawl::real {

/// Keeps the table files of that instant on disk. Errors are kExitDisk.
class RowSnapshot {
 public:
  /// Returns whether to continue. Keys are those of core/wire/row.h and core/wire/request_page.h.
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;

  /// `store` must outlive the snapshot.
  explicit RowSnapshot(const RowStore& store);

  std::expected<wire::AppliedMark, Failure> mark(GroupId group);
  /// In key order.
  std::expected<void, Failure> for_each(GroupId group, const Visit& visit);

 private:
  std::unique_ptr<Backend::Snapshot> rows_;
};

}  // namespace pawl::real
