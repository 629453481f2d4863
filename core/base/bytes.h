#pragma once
// An immutable byte string whose copies share one buffer. A cold one has a size but no bytes: it stands for
// a value in storage (core/machine/store/cold_value.h), and never leaves the node.

#include <cstddef>
#include <cstring>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "core/base/check.h"

namespace pawl {

class Bytes {
 public:
  /// The base of what a cold value has instead of its bytes.
  struct Placeholder {
    explicit Placeholder(std::size_t size) : header(size | kColdBit) {}
    std::size_t header;
  };

  Bytes() = default;
  explicit Bytes(std::string_view bytes) {
    const std::size_t length = bytes.size();
    if (length == 0) return;
    auto buffer = std::make_shared_for_overwrite<char[]>(sizeof length + length);
    std::memcpy(buffer.get(), &length, sizeof length);
    std::memcpy(buffer.get() + sizeof length, bytes.data(), length);
    buffer_ = std::move(buffer);
  }
  static Bytes cold(const std::shared_ptr<const Placeholder>& placeholder) {
    Bytes bytes;
    bytes.buffer_ = {placeholder, reinterpret_cast<const char*>(placeholder.get())};
    return bytes;
  }

  bool is_cold() const { return (header() & kColdBit) != 0; }
  const Placeholder& placeholder() const {
    PAWL_CHECK(is_cold());
    return *reinterpret_cast<const Placeholder*>(buffer_.get());
  }

  bool empty() const { return buffer_ == nullptr; }
  const char* data() const {
    PAWL_CHECK(!is_cold());
    return empty() ? "" : buffer_.get() + sizeof(std::size_t);
  }
  std::size_t size() const { return header() & ~kColdBit; }
  std::string_view view() const { return {data(), size()}; }
  bool operator==(const Bytes& other) const { return view() == other.view(); }

 private:
  static constexpr std::size_t kColdBit = ~(~std::size_t{0} >> 1U);

  std::size_t header() const {
    std::size_t word = 0;
    if (!empty()) std::memcpy(&word, buffer_.get(), sizeof word);
    return word;
  }

  /// The length and then the bytes, or a Placeholder.
  std::shared_ptr<const char[]> buffer_;
};

using PayloadVisitor = std::function<void(const Bytes&)>;
using PayloadReplacer = std::function<void(Bytes&)>;

}  // namespace pawl
