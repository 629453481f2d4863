#pragma once
// Reads the files of an unpacked image. Its symbolic links never lead out of it.

#include <string>
#include <vector>

#include "sim/linux/disk/copied_file.h"
#include "sim/programs/host/container.h"

namespace pawl::sim::external {

/// The absolute path without links and dots. Its end need not exist. Throws CannotSimulate for a loop.
std::string resolve_in_image(const Image& image, const std::string& path);

/// The directory at this resolved path, and all that it holds, with their modes and owners. Each name is the
/// path without its first slash. Empty if the image has no such directory.
std::vector<CopiedFile> files_in_image(const Image& image, const std::string& path);

struct ImageUser {
  Credentials credentials;
  std::string home;
};
/// `user` is NAME or ID, perhaps followed by a colon and a group. Empty stands for root. Throws
/// CannotSimulate for a name that the image does not know.
ImageUser user_in_image(const Image& image, const std::string& user,
                        const std::vector<std::string>& more_groups);

}  // namespace pawl::sim::external
