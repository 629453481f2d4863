#pragma once
// The content of a log line, an event with named fields, and its text and JSON encodings.

#include <fmt/format.h>

#include <initializer_list>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace pawl::real {

struct LogField {
  std::string key;
  std::string value;
  /// An integer or a boolean, which JSON does not quote.
  bool is_integral = false;
};

struct LogMessage {
  std::string event;
  std::vector<LogField> fields;

  /// `event key=value key="quoted value"`, always on one line.
  std::string text() const;
  /// `"event":"...","key":value`, without the enclosing braces.
  std::string json_members() const;
};

/// The type-erased part of log_message(). `is_integral` has one element per argument.
LogMessage format_log_message(fmt::string_view pattern, fmt::format_args arguments,
                              std::initializer_list<bool> is_integral);

/// Builds a message from a pattern such as `cannot reach peer: retrying peer={} error={}`. Words of the form
/// key=value or key="several words" become fields, and the other words the event. The pattern is split before
/// the arguments are substituted, so an argument cannot add a field. Long values are truncated. The keys
/// time, level, node and event are reserved.
template <class... Parts>
LogMessage log_message(fmt::format_string<Parts...> pattern, Parts&&... parts) {
  return format_log_message(
      pattern, fmt::make_format_args(parts...),
      {(std::is_integral_v<std::decay_t<Parts>> && !std::is_same_v<std::decay_t<Parts>, char>)...});
}

}  // namespace pawl::real
