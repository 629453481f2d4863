#pragma once
// Copies many short strings into few buffers. One copy keeps its whole buffer, so this is for values that
// are dropped together, such as those of a reply.

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <string_view>

#include "core/base/bytes.h"

namespace pawl {

class BytesPool {
 public:
  /// `more` is how many copies may follow.
  Bytes copy(std::string_view text, std::size_t more) {
    if (text.empty()) return {};
    const std::size_t length = text.size();
    const std::size_t needed = sizeof length + length;
    if (needed > left_) {
      left_ = std::max(needed, std::min(needed * (more + 1), kBufferBytesMax));
      buffer_ = std::make_shared_for_overwrite<char[]>(left_);
      next_ = buffer_.get();
    }
    std::memcpy(next_, &length, sizeof length);
    std::memcpy(next_ + sizeof length, text.data(), length);
    Bytes bytes;
    bytes.buffer_ = {buffer_, next_};
    next_ += needed;
    left_ -= needed;
    return bytes;
  }

 private:
  static constexpr std::size_t kBufferBytesMax = 8192;

  std::shared_ptr<char[]> buffer_;
  char* next_ = nullptr;
  std::size_t left_ = 0;
};

}  // namespace pawl
