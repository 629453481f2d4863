#pragma once
// Computes what a step on one name would do, by running it on a scratch state machine.

#include <expected>
#include <optional>
#include <string>

#include "core/base/feature_level.h"
#include "core/machine/store/operations.h"

namespace pawl::transactions {

/// Of a key or a sequence.
struct Name {
  std::string space;
  std::string key;
  auto operator<=>(const Name&) const = default;
};

/// The key is empty for a range.
Name name_of(const machine::Step& step);
Name name_of(const machine::Condition& condition);

/// What a name holds. A sequence has both fields.
struct Content {
  std::optional<store::KeyValue> entry{};
  std::optional<machine::Sequence> sequence{};
};

struct Preview {
  machine::StepAnswer answer;
  /// None if the step changes nothing.
  std::optional<Content> written{};
};

/// The step is valid, and has no `append_number`. It follows the rules of `level`.
std::expected<Preview, Error> preview(const machine::Step& step, const Content& content, WallTime now,
                                      FeatureLevel level);

}  // namespace pawl::transactions
