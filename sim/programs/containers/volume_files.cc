#include "sim/programs/containers/volume_files.h"

#include <fmt/format.h>

#include <filesystem>

#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/text.h"

namespace pawl::sim::external {

void VolumeFiles::add(const std::string& place, std::vector<CopiedFile> content) {
  const std::string name = place.substr(1);
  for (auto parent = std::filesystem::path(name).parent_path(); !parent.empty();
       parent = parent.parent_path()) {
    const CopiedFile& above =
        files_.try_emplace(parent, CopiedFile{parent, std::nullopt, 0755}).first->second;
    if (above.content || !above.link_target.empty())
      throw CannotSimulate(
          fmt::format("nothing can be mounted at {}, because /{} is no directory", place, above.name));
  }
  std::erase_if(files_, [&](const auto& each) { return lies_in(each.first, name); });
  for (CopiedFile& file : content) files_.emplace(file.name, std::move(file));
}

void VolumeFiles::require(const std::string& place, bool is_file) {
  const std::string name = place.substr(1);
  if (!files_.contains(name))
    add(place, {is_file ? CopiedFile{name, "", 0644} : CopiedFile{name, std::nullopt, 0755}});
}

std::shared_ptr<const std::vector<CopiedFile>> VolumeFiles::take() {
  std::vector<CopiedFile> files;
  for (auto& [name, file] : files_) files.push_back(std::move(file));
  return std::make_shared<const std::vector<CopiedFile>>(std::move(files));
}

}  // namespace pawl::sim::external
