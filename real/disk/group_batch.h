#pragma once
// One group's view of a batch of the back end: its keys lack the prefix of the group's range (row_keys.h).

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "core/wire/block_writer.h"
#include "real/disk/backend/backend.h"

namespace pawl::real {

class GroupBatch final : public wire::RowBatch {
 public:
  GroupBatch(const Backend& backend, Backend::Batch& batch, const std::string& prefix)
      : backend_(backend), batch_(batch), prefix_(prefix), key_(prefix) {}

  std::optional<std::string> get(std::string_view key) override;
  std::optional<std::string> seek(std::string_view key) override;
  void put(std::string_view key, std::string_view value) override { batch_.put(with_prefix(key), value); }
  void erase(std::string_view key) override { batch_.erase(with_prefix(key)); }

  /// A read that fails finds nothing. The batch must then not be committed.
  const BackendResult<>& status() const { return status_; }

 private:
  std::string_view with_prefix(std::string_view key) {
    return key_.replace(prefix_.size(), key_.size(), key);
  }

  const Backend& backend_;
  Backend::Batch& batch_;
  std::string prefix_;
  std::string key_;
  BackendResult<> status_;
};

}  // namespace pawl::real
