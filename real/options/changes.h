#pragma once
// What a running node does with a configuration that it has read again. Pure.

#include <string>
#include <vector>

#include "real/options/config.h"

namespace pawl::real {

/// For the log.
struct Changes {
  /// What holds from now on, as "flag value".
  std::vector<std::string> taken;
  /// What differs and needs a start.
  std::vector<std::string> left;
};

/// Brings into `running` what of `fresh` may change while a node runs.
Changes take_changes(Config& running, const Config& fresh);

}  // namespace pawl::real
