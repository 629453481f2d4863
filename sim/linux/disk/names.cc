#include "sim/linux/disk/names.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "core/base/check.h"

namespace pawl::sim::external {
namespace {

/// Out of order, a move between directories or the removal of one could cut durable files off from the root.
/// No file system does that.
bool needs_all_earlier(const NameChange& change) {
  return std::ranges::any_of(change.edits, [&](const NameEdit& edit) {
    return edit.directory != change.edits.front().directory ||
           (edit.before && edit.before->kind == DirectoryEntry::Kind::Directory);
  });
}

}  // namespace

std::optional<DirectoryEntry> entry_in(const DirectoryTree& tree, FileId directory, const std::string& name) {
  const auto entries = tree.find(directory);
  if (entries == tree.end()) return std::nullopt;
  const auto entry = entries->second.find(name);
  return entry == entries->second.end() ? std::nullopt : std::optional(entry->second);
}

void apply_change(const NameChange& change, DirectoryTree& tree) {
  for (const NameEdit& edit : change.edits) {
    // The changes of one name reach the disk in order.
    PAWL_CHECK(entry_in(tree, edit.directory, edit.name) == edit.before);
    if (edit.after)
      tree[edit.directory][edit.name] = *edit.after;
    else
      tree[edit.directory].erase(edit.name);
  }
}

std::map<std::string, DirectoryEntry> paths_in(const DirectoryTree& tree) {
  std::map<std::string, DirectoryEntry> paths;
  std::set<FileId> seen;
  for (std::vector<std::pair<FileId, std::string>> open{{kRootDirectory, ""}}; !open.empty();) {
    const auto [directory, prefix] = std::move(open.back());
    open.pop_back();
    PAWL_CHECK(seen.insert(directory).second);
    const auto entries = tree.find(directory);
    if (entries == tree.end()) continue;
    for (const auto& [name, entry] : entries->second) {
      paths[prefix + name] = entry;
      if (entry.kind == DirectoryEntry::Kind::Directory) open.emplace_back(entry.file, prefix + name + '/');
    }
  }
  return paths;
}

void mark_predecessors(const std::vector<NameChange>& changes, FileSystem rules, std::vector<bool>& marked) {
  PAWL_CHECK(marked.size() == changes.size());
  std::set<std::pair<FileId, std::string_view>> names;
  bool needs_all = false;
  for (std::size_t i = changes.size(); i-- > 0;) {
    const auto is_needed = [&](const NameEdit& edit) { return names.contains({edit.directory, edit.name}); };
    marked[i] = marked[i] || needs_all || std::ranges::any_of(changes[i].edits, is_needed);
    if (!marked[i]) continue;
    needs_all = needs_all || rules == FileSystem::Ext4 || needs_all_earlier(changes[i]);
    for (const NameEdit& edit : changes[i].edits) names.emplace(edit.directory, edit.name);
  }
}

}  // namespace pawl::sim::external
