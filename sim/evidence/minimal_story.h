#pragma once
// A run in a few sentences: its faults and its calls, in their order.

#include <string>
#include <vector>

#include "sim/trace/story.h"

namespace pawl::sim {

/// One for each fault, in the order of their beginnings. Holds of threads are left out.
std::vector<std::string> fault_sentences(const Story& story);

/// A heading with the numbers of faults and calls, and then a line for each. Long stretches are only counted.
std::string story_lines(const Story& story);

}  // namespace pawl::sim
