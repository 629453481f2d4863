#pragma once
// A batch for back ends that have no batch type of their own.

#include <span>
#include <utility>

#include "real/disk/backend/backend.h"

namespace pawl::real {

class BufferedBatch final : public Backend::Batch {
 public:
  /// Replaces all keys from `key` up to `end` with `key` = `value`, or with nothing.
  struct Change {
    std::string key;
    std::string end;
    std::optional<std::string> value;
  };
  using Apply = std::function<BackendResult<>(std::span<Change>)>;

  explicit BufferedBatch(Apply apply) : apply_(std::move(apply)) {}

  void put(std::string_view key, std::string_view value) override {
    erase(key);
    changes_.back().value = value;
  }
  void erase(std::string_view key) override { erase_range(key, std::string(key) + '\0'); }
  void erase_range(std::string_view begin, std::string_view end) override {
    changes_.push_back({std::string(begin), std::string(end), std::nullopt});
  }
  BackendResult<> commit() override { return apply_(changes_); }

 private:
  Apply apply_;
  std::vector<Change> changes_;
};

}  // namespace pawl::real
