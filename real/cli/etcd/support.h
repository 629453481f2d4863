#pragma once
// What the parts of `pawl etcd import` share.

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <string>
#include <string_view>

#include "core/base/error.h"
#include "real/base/clock.h"
#include "real/cli/output.h"
#include "real/edges/etcd/lease_format.h"

namespace pawl::real::cli::etcd_import {

namespace pb = etcd::pb;

/// Thrown by all parts; it ends the command.
struct Failure {
  Error error;
};

/// Once a side has responded, it may be unavailable for this long.
inline constexpr Duration kOutageMax = seconds(60);

inline std::string quoted_key(std::string_view key) {
  constexpr std::size_t kShownBytes = 100;
  return fmt::format("'{}{}'", absl::CHexEscape(std::string(key.substr(0, kShownBytes))),
                     key.size() > kShownBytes ? "..." : "");
}

/// Why pawl cannot store the key; empty if it can.
inline std::string size_problem(const pb::KeyValue& entry) {
  if (entry.key().size() > store::kKeySizeMax)
    return fmt::format("the key {} has {} bytes; the limit is {}", quoted_key(entry.key()),
                       entry.key().size(), store::kKeySizeMax);
  if (entry.value().size() > store::kValueBytesMax)
    return fmt::format("the value of {} has {} bytes; the limit is {}", quoted_key(entry.key()),
                       entry.value().size(), store::kValueBytesMax);
  return {};
}

/// Writes a line to standard error at most every two seconds, so short work writes none.
class ProgressLine {
 public:
  template <class... Arguments>
  void show(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    if (read_monotonic() < next_at_) return;
    next_at_ = read_monotonic() + kInterval;
    write_error("pawl: " + fmt::format(format, std::forward<Arguments>(arguments)...) + "\n");
  }

 private:
  static constexpr Duration kInterval = seconds(2);
  Instant next_at_ = read_monotonic() + kInterval;
};

}  // namespace pawl::real::cli::etcd_import
