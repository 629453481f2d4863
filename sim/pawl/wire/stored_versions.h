#pragma once
// The versions of one group as the bytes that pawld's checkpoint would hold, blocks included.

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/machine/store/boxes.h"
#include "core/wire/block_writer.h"

namespace pawl::sim {

class StoredVersions final : private wire::RowBatch {
 public:
  void apply(const store::VersionChanges& changes);
  /// A row of a snapshot.
  void add(const machine::StoreRow& row);
  /// Reads all rows as a start does, and checks that they are the versions among `expected`, in order.
  void reopen(const std::map<machine::StoreRowKey, machine::StoreRow>& expected);
  bool has_own_row(const machine::StoreRowKey& key) const;

 private:
  std::optional<std::string> get(std::string_view key) override;
  std::optional<std::string> seek(std::string_view key) override;
  void put(std::string_view key, std::string_view value) override;
  void erase(std::string_view key) override;

  std::map<std::string, std::string, std::less<>> rows_;
  wire::BlockDirectory directory_;
};

}  // namespace pawl::sim
