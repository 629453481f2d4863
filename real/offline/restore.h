#pragma once
// `pawld restore`: a new cluster from a file or an archive of `pawl backup`.

#include <expected>
#include <span>
#include <string>

#include "real/base/failure.h"
#include "real/base/progress.h"

namespace pawl::real {

/// `words` follow `restore`. Verifies the whole file before it creates anything. Returns what to do next.
std::expected<std::string, Failure> restore(std::span<const char* const> words, ProgressReporter& progress);

}  // namespace pawl::real
