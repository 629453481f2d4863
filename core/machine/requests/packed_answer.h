#pragma once
// The answer in an idempotency record, in a few bytes that own no memory. Numbers from a sequence fit, and so
// do the replies of writes that return no key or value, alone or as the steps of a transaction. Any other
// answer is kept in a box, and this holds the box's number.

#include <array>
#include <cstdint>
#include <optional>

#include "core/machine/operation.h"

namespace pawl::machine {

class PackedAnswer {
 public:
  /// None if it does not fit.
  static std::optional<PackedAnswer> of(const Outcome& answer);
  static std::optional<PackedAnswer> of(const Reserved& numbers);
  static PackedAnswer in_box(std::uint32_t number);

  /// None if the answer is packed here.
  std::optional<std::uint32_t> box() const;
  /// It has no box.
  Outcome unpack() const;

 private:
  using Body = std::array<std::uint8_t, 32>;

  /// Not 0 for numbers from a sequence. Otherwise the first byte of the body says what follows.
  std::int64_t count_ = 0;
  Body body_{};
};

}  // namespace pawl::machine
