#pragma once
// An immutable byte string whose copies share one buffer.

#include <cstddef>
#include <cstring>
#include <memory>
#include <string_view>
#include <utility>

namespace pawl {

class Bytes {
 public:
  Bytes() = default;
  explicit Bytes(std::string_view bytes) {
    const std::size_t length = bytes.size();
    if (length == 0) return;
    auto buffer = std::make_shared_for_overwrite<char[]>(sizeof length + length);
    std::memcpy(buffer.get(), &length, sizeof length);
    std::memcpy(buffer.get() + sizeof length, bytes.data(), length);
    buffer_ = std::move(buffer);
  }

  bool empty() const { return buffer_ == nullptr; }
  const char* data() const { return empty() ? "" : buffer_.get() + sizeof(std::size_t); }
  std::size_t size() const {
    std::size_t length = 0;
    if (!empty()) std::memcpy(&length, buffer_.get(), sizeof length);
    return length;
  }
  std::string_view view() const { return {data(), size()}; }
  bool operator==(const Bytes& other) const { return view() == other.view(); }

 private:
  /// The length, then the bytes.
  std::shared_ptr<const char[]> buffer_;
};

}  // namespace pawl
