#pragma once
// The latencies, throughput and message counts of one run as a self-contained HTML page. Decides nothing.

#include <string>
#include <string_view>

#include "sim/run/performance.h"
#include "sim/trace/story.h"

namespace pawl::sim {

/// `performance` must not be empty.
std::string plots_page(std::string_view title, const Story& story, const Performance& performance);

}  // namespace pawl::sim
