#include "sim/programs/host/real_inputs.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>

#include "core/base/digest.h"
#include "sim/base/user_files.h"
#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

/// Programs see no times of a real directory.
std::string state_of_input(const std::string& path, bool is_listed) {
  struct stat status{};
  if (lstat(path.c_str(), &status) != 0) return fmt::format("error {}", errno);
  std::error_code error;
  if (S_ISLNK(status.st_mode)) return "link " + std::filesystem::read_symlink(path, error).string();
  if (!S_ISDIR(status.st_mode))
    return fmt::format("{:o} {} {}.{}", status.st_mode, status.st_size, status.st_mtim.tv_sec,
                       status.st_mtim.tv_nsec);
  Digest names;
  if (is_listed)
    for (const auto& entry : std::filesystem::directory_iterator(path, error))
      names = names.plus(
          Hasher().add(entry.path().native()).add(std::uint64_t{entry.is_directory(error)}).finish());
  return fmt::format("{:o} {:x}", status.st_mode, names.low);
}

/// Empty unless it is a regular file.
std::string identity_of_file(const std::string& path) {
  struct stat status{};
  if (lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return {};
  return fmt::format("{} {}.{}", status.st_ino, status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
}

}  // namespace

bool are_unchanged(const RealInputs& inputs) {
  return std::ranges::all_of(inputs, [](const auto& each) {
    const auto& [path, input] = each;
    return state_of_input(path, input.is_listed) == input.state &&
           (identity_of_file(path) == input.identity || content_hash(path) == input.content);
  });
}

/// Walks the path as the kernel would, because each link on the way is an input too.
void InputRecorder::on_path(int thread, const std::string& path, bool is_opened) {
  constexpr int kLinksMax = 40;
  std::string at;
  std::string rest = path;
  struct stat status{};
  for (int links = 0; !rest.empty() && links <= kLinksMax;) {
    if (at.empty() && lies_in(rest, scratch_)) rest.erase(0, (at = scratch_).size());
    const std::string name = rest.substr(0, rest.find('/'));
    rest.erase(0, name.size() + 1);
    if (name == "..") at.erase(std::min(at.rfind('/'), at.size()));
    if (name.empty() || name == "." || name == "..") continue;
    const bool is_self = at == "/proc" && (name == "self" || name == "thread-self");
    const std::string next = at + '/' + (is_self ? std::to_string(thread) : name);
    note(next, false);
    if (lstat(next.c_str(), &status) != 0) return;
    if (!S_ISLNK(status.st_mode)) {
      at = next;
      continue;
    }
    std::error_code error;
    const std::string target = std::filesystem::read_symlink(next, error);
    if (target.starts_with('/')) at.clear();
    rest.insert(0, target + '/');
    ++links;
  }
  if (is_opened && (at.empty() || S_ISDIR(status.st_mode))) note(at.empty() ? "/" : at, true);
}

void InputRecorder::note(const std::string& path, bool is_listed) {
  const bool is_device = lies_in(path, "/dev") && !lies_in(path, kMemoryMount);
  if (lies_in(path, scratch_) || lies_in(path, "/proc") || lies_in(path, "/sys") || is_device) return;
  const auto [input, is_new] = inputs_.try_emplace(path);
  if (!is_new && (input->second.is_listed || !is_listed)) return;
  input->second = {is_listed, state_of_input(path, is_listed), identity_of_file(path)};
  if (!input->second.identity.empty()) input->second.content = content_hash(path);
  // Some file systems keep only whole seconds.
  struct stat status{};
  has_fresh_input_ |= lstat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) &&
                      status.st_ctim.tv_sec + 1 >= std::time(nullptr);
}

}  // namespace pawl::sim::external
