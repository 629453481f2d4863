#pragma once
// Reads the reason of an error. Releases before 0.4 send and store none, so theirs follows from the text.

#include <array>
#include <cstdint>
#include <string_view>

#include "core/base/error.h"

namespace pawl::wire {

/// A number from a newer version is no reason.
inline ErrorReason read_error_reason(std::int64_t number, ErrorCode code, std::string_view detail) {
  if (number != 0)
    return number > 0 && number < kErrorReasonCount ? static_cast<ErrorReason>(number) : ErrorReason::None;
  struct OlderError {
    ErrorCode code;
    std::string_view text;
    ErrorReason reason;
  };
  // The wording of those releases. It does not follow later changes.
  constexpr std::array<OlderError, 7> kOlderErrors{{
      {ErrorCode::WrongType, "value is not an integer or out of range", ErrorReason::NotAnInteger},
      {ErrorCode::WrongType, "value is not a valid float", ErrorReason::NotADecimal},
      {ErrorCode::Exhausted, "increment or decrement would overflow", ErrorReason::Overflow},
      {ErrorCode::Exhausted, "the value would exceed", ErrorReason::ValueTooLong},
      {ErrorCode::Exhausted, "nothing was deleted: the range has more than", ErrorReason::TooManyDeletions},
      {ErrorCode::Conflict, "nothing was changed: another client has taken over", ErrorReason::ImportLost},
      {ErrorCode::Conflict, "nothing was changed: no import into this space", ErrorReason::ImportLost},
  }};
  // The error of a transaction's step begins with the step's name, which is the user's text.
  constexpr std::string_view kEndOfStep = "): ";
  if (const std::size_t at = detail.rfind(kEndOfStep); at != std::string_view::npos)
    detail.remove_prefix(at + kEndOfStep.size());
  for (const OlderError& it : kOlderErrors)
    if (it.code == code && detail.starts_with(it.text)) return it.reason;
  return ErrorReason::None;
}

}  // namespace pawl::wire
