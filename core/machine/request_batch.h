#pragma once
// The requests of one log entry, in order. Unconditional writes of small values are most of a busy store's
// log, so they lie in one flat buffer: such a write owns no memory, and takes little more than its bytes.

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/machine/operation.h"

namespace pawl::machine {

/// A request without a guard, whose operation is a SetKeyRequest with only these fields.
struct PlainSet {
  std::string_view space;
  std::string_view key;
  std::string_view value;
  std::uint64_t ttl_ms = 0;
  std::optional<std::string_view> idempotency_key{};
};

Request request_of(const PlainSet& set);

class RequestBatch {
 public:
  /// Presents every element as a Request. The reference lasts until the iterator moves; copies last longer.
  class Iterator {
   public:
    using value_type = Request;
    using difference_type = std::ptrdiff_t;

    explicit Iterator(const RequestBatch& batch) : batch_(&batch) {}
    const Request& operator*() const;
    /// None if the element is not in the buffer.
    std::optional<PlainSet> plain_set() const {
      if (!batch_->is_set(at_, sets_before_)) return std::nullopt;
      return batch_->view_of(batch_->sets_[sets_before_]);
    }
    Iterator& operator++();
    void operator++(int) { ++*this; }
    bool operator==(std::default_sentinel_t /*end*/) const { return at_ == batch_->size(); }

   private:
    const RequestBatch* batch_;
    std::size_t at_ = 0;
    std::size_t sets_before_ = 0;
    /// Reused for one write after another.
    mutable std::shared_ptr<store::Step> step_;
    mutable Request unpacked_;
  };

  RequestBatch() = default;
  // NOLINTNEXTLINE(google-explicit-constructor): it is a container of requests
  RequestBatch(std::vector<Request> requests);
  RequestBatch(std::initializer_list<Request> requests) : RequestBatch(std::vector(requests)) {}

  /// Each kind of element gets room for this many when its first one is added.
  void expect(std::size_t count) { expected_ = count; }
  void push_back(Request&& request);
  /// False, and nothing is added, if it is too large for the buffer.
  [[nodiscard]] bool try_push_back(const PlainSet& set);
  /// Adds a request that the caller fills in.
  Request& emplace_back();
  void shrink_to_fit();

  std::size_t size() const { return sets_.size() + others_.size(); }
  bool empty() const { return size() == 0; }
  Iterator begin() const { return Iterator(*this); }
  static std::default_sentinel_t end() { return {}; }
  std::vector<Request> unpack() const&;
  std::vector<Request> unpack() &&;
  /// The requests that are not in the buffer, in order.
  const std::vector<Request>& others() const { return others_; }
  std::size_t buffer_bytes() const { return bytes_.size(); }

  /// Calls `visitor` with a PlainSet or a Request, for at most `count` elements from position `first` on.
  void visit(const auto& visitor, std::size_t first = 0, std::size_t count = SIZE_MAX) const {
    for (std::size_t at = first, sets = sets_before(first); at < size() && at - first < count; ++at) {
      if (is_set(at, sets))
        visitor(view_of(sets_[sets++]));
      else
        visitor(others_[at - sets]);
    }
  }

  /// As machine::validate() within the limits of the log, for each request.
  std::expected<void, Error> validate() const;
  bool operator==(const RequestBatch& other) const;

 private:
  struct Packed {
    std::uint64_t ttl_ms = 0;
    std::uint32_t position = 0;
    /// In bytes_, where the four texts follow each other.
    std::uint32_t offset = 0;
    std::uint16_t space_size = 0;
    std::uint16_t key_size = 0;
    std::uint16_t value_size = 0;
    /// 0 if there is none.
    std::uint16_t idempotency_key_size = 0;
  };

  std::size_t sets_before(std::size_t position) const;
  bool is_set(std::size_t position, std::size_t sets_before) const {
    return sets_before < sets_.size() && sets_[sets_before].position == position;
  }
  PlainSet view_of(const Packed& set) const;

  std::vector<Packed> sets_;
  std::string bytes_;
  std::vector<Request> others_;
  std::size_t expected_ = 0;
};

}  // namespace pawl::machine
