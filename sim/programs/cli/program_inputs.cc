#include "sim/programs/cli/program_inputs.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string.hpp>
#include <filesystem>
#include <fstream>
#include <set>

#include "core/base/digest.h"
#include "sim/base/secrets.h"
#include "sim/base/strings.h"
#include "sim/base/user_files.h"
#include "sim/linux/base/text.h"
#include "sim/programs/cli/command.h"

namespace pawl::sim::external {
namespace {

std::string cpu_model() {
  std::ifstream cpus("/proc/cpuinfo");
  for (std::string line; std::getline(cpus, line);)
    if (line.starts_with("model name")) return boost::trim_copy(line.substr(line.find(':') + 1));
  return "unknown";
}

bool may_hold_credentials(const std::filesystem::path& path) {
  const std::string name = path.filename();
  return is_secret_name(name) || is_secret_name(path.stem().string()) || name.starts_with(".env") ||
         name.ends_with(".env");
}

/// Hosts may have different files of one name, so the digests of a name are joined.
void add_input(const std::string& name, const std::string& digest, RunInputs& inputs) {
  std::string& digests = inputs[single_line(name)];
  if (!digests.contains(digest)) digests += digests.empty() ? digest : ' ' + digest;
}

void add_copies(const std::vector<CopiedFile>& files, const std::vector<std::string>& secrets,
                RunInputs& inputs) {
  for (const CopiedFile& file : files)
    if (file.content && !may_hold_credentials(file.name) && std::ranges::count(secrets, *file.content) == 0)
      add_input(file.name, fmt::format("{:016x}", Hasher().add(*file.content).finish().low), inputs);
}

/// The name has no directory, so that a checkout can move.
void add_real_file(const std::string& path, RunInputs& inputs) {
  std::error_code error;
  if (path.starts_with('/') && !lies_in(path, "/proc") && !lies_in(path, "/sys") && !lies_in(path, "/dev") &&
      std::filesystem::is_regular_file(path, error) && !may_hold_credentials(path))
    add_input(path.substr(path.rfind('/') + 1), content_hash(path), inputs);
}

void add_words(const std::string& command, std::set<std::string>& words) {
  std::vector<std::string> split;
  boost::split(split, command, boost::is_any_of(" \t\n;&|<>()'\"`="));
  words.insert(split.begin(), split.end());
}

}  // namespace

RunInputs inputs_of_programs(const Cluster& cluster) {
  RunInputs inputs{{"the CPU model", cpu_model()}};
  std::set<std::string> words;
  for (const HostSetup& host : cluster.hosts) {
    if (host.container)
      add_input("the image " + host.container->image->name, host.container->image->digest, inputs);
    else
      add_words(host.command, words);
    if (host.files) add_copies(*host.files, host.secrets, inputs);
  }
  for (const OperatorAction& action : cluster.actions) add_words(action.command, words);
  if (cluster.nodes) {
    words.insert(cluster.nodes->program.path);
    for (const std::string& argument : cluster.nodes->program.arguments) {
      words.insert(argument);
      add_words(argument, words);
    }
    if (cluster.nodes->directories) add_copies(*cluster.nodes->directories, {}, inputs);
  }
  for (const std::string& word : words)
    add_real_file(word.empty() || word.contains('/') ? word : find_executable(word).value_or(""), inputs);
  return inputs;
}

}  // namespace pawl::sim::external
