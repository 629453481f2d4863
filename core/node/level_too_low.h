#pragma once
// The refusal of an operation that the cluster's feature level does not include.

#include <string>

#include "core/base/error.h"
#include "core/base/feature_level.h"

namespace pawl::node {

inline Error level_too_low(FeatureLevel required) {
  return {ErrorCode::Unsupported, "this operation needs feature level " + std::to_string(required) +
                                      ": upgrade every node, then run `pawl upgrade finalize`"};
}

}  // namespace pawl::node
