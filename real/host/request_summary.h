#pragma once
// A request in a few words, for operators.

#include <string_view>

#include "core/node/ask.h"

namespace pawl::real {

/// It points into the request.
struct RequestSummary {
  /// As the command of `pawl`. Static.
  std::string_view operation;
  std::string_view space{};
  /// The first key, prefix, sequence, lock or stream.
  std::string_view name{};
  /// It is meant to wait for a change.
  bool waits = false;
  /// It has hundreds of steps.
  bool is_large = false;
};

RequestSummary summarize(const node::Ask& ask);
bool has_deleted_many(const machine::Answer& answer);

}  // namespace pawl::real
