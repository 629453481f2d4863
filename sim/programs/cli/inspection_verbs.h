#pragma once
// The verbs `exec` and `gdb`, which look at one host at a moment of a run.

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "sim/cli/subject.h"

namespace pawl::sim::external {

/// If the arguments call one of these verbs, moves what follows their first `--` to `words`. Returns how many
/// arguments are left.
int take_inspection_words(int argc, char** argv, std::vector<std::string>& words);

/// `subject` and `words` must outlive the verbs. `scratch` gives a directory for temporary files.
std::vector<Verb> inspection_verbs(const Subject& subject, const std::string& program,
                                   const std::vector<std::string>& words,
                                   const std::function<std::filesystem::path()>& scratch);

}  // namespace pawl::sim::external
