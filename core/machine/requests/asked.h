#pragma once
// By what a request under a key is recognised, and what is kept of its answer.

#include <cstdint>

#include "core/machine/apply_context.h"
#include "core/machine/operation.h"
#include "core/machine/requests/request_key.h"

namespace pawl::machine {

/// What is read out of a request's texts once for all who ask.
struct Asked {
  RequestKey key;
  /// With the number of its root.
  std::uint64_t fingerprint = 0;
};

/// The request has a key.
Asked asked_by(const Request& request, Edition edition);
/// Whether earlier editions remembered it under another key.
bool had_another_key(const Request& request);

/// What a repetition is told instead of an answer that is too long. `revision`: of its root, behind it.
Outcome shortened(const Outcome& answer, std::uint64_t revision);

}  // namespace pawl::machine
