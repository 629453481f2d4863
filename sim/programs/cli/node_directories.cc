#include "sim/programs/cli/node_directories.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <set>

#include "sim/base/strings.h"
#include "sim/base/user_files.h"
#include "sim/cli/complain.h"
#include "sim/programs/cli/command.h"
#include "sim/programs/cli/shared_fields.h"
#include "sim/programs/host/preparation.h"
#include "sim/programs/maelstrom/setup_messages.h"

namespace pawl::sim::external {
namespace {

/// An argument that names a real directory, or a new file in one.
struct PlaceArgument {
  std::size_t index = 0;
  std::string path;
  /// The whole argument if the place moves to the node's disk.
  std::string moved;
  /// The directory that must exist there, relative to the working directory.
  std::filesystem::path directory;
  /// The node may need what is in it.
  bool has_content = false;
};

/// Whether what follows this option or variable is where a runtime looks for code.
bool names_search_path(std::string_view name) {
  constexpr std::array kEndings{"-cp", "-classpath", "-class-path", "-module-path", "-I",
                                "-pa", "-pz",        "PATH",        "HOME",         "ROOT"};
  return std::ranges::any_of(kEndings, [&](const char* ending) { return name.ends_with(ending); });
}

std::optional<PlaceArgument> place_argument(const std::vector<std::string>& command, std::size_t index) {
  namespace fs = std::filesystem;
  const std::string& word = command[index];
  const std::string& previous = command[index - 1];
  std::error_code error;
  const std::size_t equals =
      word.starts_with('/') || fs::exists(word, error) ? std::string::npos : word.find('=');
  const bool has_name = equals != std::string::npos;
  const fs::path path = word.substr(equals + 1);
  if (names_search_path(has_name ? word.substr(0, equals) : previous) || previous == "-m" || path == "/" ||
      (has_name && path.is_relative()))
    return std::nullopt;
  const bool is_directory = fs::is_directory(path, error);
  // A single name after a slash is more likely part of a URL, and a name with a space a shell command.
  const bool is_new = path.is_absolute() && !fs::exists(path, error) && path.parent_path() != "/" &&
                      !path.string().contains(':') && !path.filename().string().contains(' ') &&
                      fs::is_directory(path.parent_path(), error);
  if (!is_directory && !is_new) return std::nullopt;
  const bool stays_inside = path.is_relative() && std::ranges::count(path, "..") == 0;
  const fs::path own = (stays_inside ? path : fs::absolute(path)).lexically_normal().relative_path();
  return PlaceArgument{.index = index,
                       .path = path,
                       .moved = stays_inside ? word
                                             : fmt::format("{}{}/{}", word.substr(0, equals + 1),
                                                           kNodeDirectory, own.string()),
                       .directory = is_directory ? own : own.parent_path(),
                       .has_content = is_directory && !fs::is_empty(path, error)};
}

/// A file directly in /tmp may need its neighbours.
std::vector<std::string> real_paths_of(const Program& program) {
  std::vector<std::string> paths = real_paths_in(
      fmt::format("{}\n{}", fmt::join(program.arguments, "\n"), fmt::join(program.environment, "\n")),
      {kDataMount, kTemporaryMount, kMemoryMount});
  for (const char* mount : {kTemporaryMount, kMemoryMount}) {
    const auto uses_mount = [&](const std::string& text) {
      for (std::size_t at = 0; (at = text.find(mount, at)) != std::string::npos; ++at) {
        const std::filesystem::path path = text.substr(at, text.find_first_of(": '\"", at) - at);
        std::error_code error;
        if (path.parent_path() == mount && std::filesystem::is_regular_file(path, error)) return true;
      }
      return false;
    };
    const auto is_search_path = [&](const std::string& setting) {
      return setting.ends_with(fmt::format("PATH={}", mount));
    };
    if (std::ranges::any_of(program.arguments, uses_mount) ||
        std::ranges::any_of(program.environment, is_search_path))
      paths.emplace_back(mount);
  }
  return paths;
}

Cluster with_moved(Cluster cluster, const std::vector<PlaceArgument>& places) {
  NodeSetup& node = cluster.nodes.value();
  std::set<std::string> directories;
  for (const PlaceArgument& place : places) {
    node.program.arguments[place.index] = place.moved;
    std::filesystem::path ancestor;
    for (const std::filesystem::path& part : place.directory)
      if (!part.empty() && part != ".") directories.insert(ancestor /= part);
  }
  std::vector<CopiedFile> files;
  for (const std::string& directory : directories) files.push_back({directory, std::nullopt, 0755});
  if (!files.empty()) node.directories = std::make_shared<const std::vector<CopiedFile>>(std::move(files));
  cluster.real_paths = real_paths_of(node.program);
  return cluster;
}

/// All, if the node starts without their content. Otherwise it needs one of the directories, or else all.
std::vector<PlaceArgument> movable(const Cluster& cluster, std::vector<PlaceArgument> places) {
  const auto starts = [&](const std::vector<PlaceArgument>& moved) {
    return does_node_answer(with_nodes(with_moved(cluster, moved), 1), line_of(init_message(0, 1)));
  };
  const auto doubtful_count = std::ranges::count_if(places, &PlaceArgument::has_content);
  if (doubtful_count == 0 || starts(places)) return places;
  for (std::size_t i = 0; doubtful_count > 1 && i < places.size(); ++i) {
    std::vector<PlaceArgument> others = places;
    others.erase(others.begin() + static_cast<std::ptrdiff_t>(i));
    if (places[i].has_content && starts(others)) return others;
  }
  std::erase_if(places, [](const PlaceArgument& place) { return place.has_content; });
  return places;
}

}  // namespace

void place_node_directories(const std::vector<std::string>& command, Cluster& cluster) {
  for (const std::string& argument : cluster.nodes.value().program.arguments)
    require_no_complaint(claim_input(argument));
  std::vector<PlaceArgument> places;
  for (std::size_t index = 1; index < command.size(); ++index)
    if (auto place = place_argument(command, index)) places.push_back(std::move(*place));
  places = movable(cluster, std::move(places));
  for (const PlaceArgument& place : places)
    complain(single_line(
        fmt::format("note: each node has its own {} on its simulated disk, {}", place.path,
                    place.has_content ? "without the content of the real one" : "not the real one")));
  cluster = with_moved(std::move(cluster), places);
}

}  // namespace pawl::sim::external
