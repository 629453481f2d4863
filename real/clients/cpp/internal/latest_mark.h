#pragma once
// The greatest mark that any cluster has given a client. Every call sends it, and a cluster that a restored
// one has replaced then refuses the call. Thread-safe.

#include <mutex>
#include <string>
#include <string_view>

namespace pawl::client {

class LatestMark {
 public:
  static constexpr const char* kHeader = "pawl-mark";

  std::string get() const {
    const std::lock_guard lock(mutex_);
    return mark_;
  }

  void observe(std::string_view mark) {
    // gRPC aborts on a header that is not printable.
    if (mark.find_first_not_of("0123456789abcdef-") != std::string_view::npos) return;
    const std::lock_guard lock(mutex_);
    if (mark > mark_) mark_ = mark;
  }

 private:
  mutable std::mutex mutex_;
  std::string mark_;
};

}  // namespace pawl::client
