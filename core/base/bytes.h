#pragma once
// A byte string whose copies share one buffer. A cold one has a size but no bytes: it stands for
// a value in storage (core/machine/store/cold_value.h), and never leaves the node.

#include <algorithm>
#include <bit>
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
    if (!bytes.empty()) buffer_ = copy_of(bytes, bytes.size());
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
  std::size_t size() const { return header() & ~(kColdBit | kRoundedBit); }
  std::string_view view() const { return {data(), size()}; }
  bool operator==(const Bytes& other) const { return view() == other.view(); }

  /// Writes `part` at the offset, after zeros if that is beyond the end. Other copies keep their bytes.
  /// Without any, a series of writes takes time only for its own bytes.
  void write(std::size_t offset, std::string_view part) {
    const std::size_t before = size();
    const std::size_t after = std::max(before, offset + part.size());
    if (part.empty() && after == before) return;
    std::size_t rounded = header() & kRoundedBit;
    const bool is_only_copy = buffer_.use_count() == 1;
    if (!is_only_copy || after > (rounded != 0 ? round_up(before) : before)) {
      rounded = is_only_copy ? kRoundedBit : 0;
      buffer_ = copy_of(view(), is_only_copy ? round_up(after) : after);
    }
    char* const bytes = const_cast<char*>(data());
    if (offset > before) std::memset(bytes + before, 0, offset - before);
    std::ranges::copy(part, bytes + offset);
    const std::size_t word = after | rounded;
    std::memcpy(bytes - sizeof word, &word, sizeof word);
  }

 private:
  friend class BytesPool;

  static constexpr std::size_t kColdBit = ~(~std::size_t{0} >> 1U);
  /// The buffer has room for round_up() of the size.
  static constexpr std::size_t kRoundedBit = kColdBit >> 1U;

  /// By at most a sixteenth.
  static std::size_t round_up(std::size_t size) {
    const std::size_t step = std::max<std::size_t>(std::bit_floor(size) / 16, 1);
    return (size + step - 1) / step * step;
  }

  static std::shared_ptr<const char[]> copy_of(std::string_view bytes, std::size_t capacity) {
    const std::size_t length = bytes.size();
    auto buffer = std::make_shared_for_overwrite<char[]>(sizeof length + capacity);
    std::memcpy(buffer.get(), &length, sizeof length);
    std::memcpy(buffer.get() + sizeof length, bytes.data(), length);
    return buffer;
  }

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
