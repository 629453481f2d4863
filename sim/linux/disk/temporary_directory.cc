#include "sim/linux/disk/temporary_directory.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstdlib>

#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/disk/scratch_space.h"

namespace pawl::sim::external {

namespace fs = std::filesystem;

void require_file(bool is_ok, const fs::path& path) {
  if (is_ok) return;
  refuse_real_shortage(errno, path);
  const std::string reason = std::generic_category().message(errno);
  throw CannotSimulate(fmt::format("the node's working directory: {}: {}; TMPDIR selects where it is kept",
                                   path.string(), reason));
}

TemporaryDirectory::TemporaryDirectory(const fs::path& parent) {
  std::string name = parent / ("pawl-sim-" + std::string(6, 'X'));
  require_file(mkdtemp(name.data()) != nullptr, parent);
  path_ = fs::canonical(name);
}

TemporaryDirectory::~TemporaryDirectory() { remove_directory(path_); }

}  // namespace pawl::sim::external
