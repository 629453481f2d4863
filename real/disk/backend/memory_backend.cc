// An ordered map. Each snapshot keeps the previous values of the keys that changed during its life.

#include <list>
#include <map>
#include <mutex>

#include "real/disk/backend/buffered_batch.h"
#include "real/disk/backend/engines.h"

namespace pawl::real {
namespace {

class MemoryBackend final : public Backend {
 public:
  BackendResult<std::optional<std::string>> get(std::string_view key) const override {
    const std::lock_guard lock(mutex_);
    const auto found = rows_.find(key);
    return found == rows_.end() ? std::nullopt : std::optional(*found->second);
  }
  std::unique_ptr<Snapshot> snapshot(ReadAhead) const override { return std::make_unique<Cursor>(*this); }
  std::unique_ptr<Batch> batch(std::size_t) override {
    return std::make_unique<BufferedBatch>(std::bind_front(&MemoryBackend::apply, this));
  }
  BackendResult<> flush() override { return {}; }
  BackendResult<> verify(const Pace&) const override { return {}; }

 private:
  using Value = std::shared_ptr<const std::string>;
  using Rows = std::map<std::string, Value, std::less<>>;

  class Cursor final : public Snapshot {
   public:
    explicit Cursor(const MemoryBackend& backend) : backend_(backend) {
      const std::lock_guard lock(backend_.mutex_);
      undo_ = backend_.undos_.emplace(backend_.undos_.end());
    }
    Cursor(const Cursor&) = delete;
    Cursor& operator=(const Cursor&) = delete;
    ~Cursor() override {
      const std::lock_guard lock(backend_.mutex_);
      backend_.undos_.erase(undo_);
    }

    void seek(std::string_view key) override {
      const std::lock_guard lock(backend_.mutex_);
      const Rows& rows = backend_.rows_;
      auto current = rows.lower_bound(key);
      for (auto old = undo_->lower_bound(key); old != undo_->end(); ++old) {
        if (current != rows.end() && current->first < old->first) break;
        if (old->second) {
          row_ = *old;
          return;
        }
        if (current != rows.end() && current->first == old->first) ++current;
      }
      row_ = current == rows.end() ? Rows::value_type() : *current;
    }
    bool valid() const override { return row_.second != nullptr; }
    void next() override { seek(row_.first + '\0'); }
    std::string_view key() const override { return row_.first; }
    std::string_view value() const override { return *row_.second; }
    BackendResult<> status() const override { return {}; }

   private:
    const MemoryBackend& backend_;
    std::list<Rows>::iterator undo_;
    std::pair<std::string, Value> row_;
  };

  BackendResult<> apply(std::span<BufferedBatch::Change> changes) {
    const std::lock_guard lock(mutex_);
    for (auto& [key, end, value] : changes) {
      auto row = rows_.lower_bound(key);
      for (; row != rows_.end() && row->first < end; row = rows_.erase(row))
        for (Rows& undo : undos_) undo.insert(*row);
      if (!value) continue;
      for (Rows& undo : undos_) undo.try_emplace(key);
      rows_.emplace_hint(row, std::move(key), std::make_shared<const std::string>(*std::move(value)));
    }
    return {};
  }

  mutable std::mutex mutex_;
  Rows rows_;
  /// One per snapshot. A null value means that the key did not exist.
  mutable std::list<Rows> undos_;
};

}  // namespace

std::unique_ptr<Backend> make_memory_backend() { return std::make_unique<MemoryBackend>(); }

}  // namespace pawl::real
