#include "sim/programs/containers/image_files.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <ranges>
#include <sstream>

#include "sim/base/strings.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

namespace fs = std::filesystem;

void add_image_file(const Image& image, const std::string& path, std::vector<CopiedFile>& files) {
  const std::string real = image.root + path;
  struct stat status{};
  if (lstat(real.c_str(), &status) != 0) return;
  const auto owner = image.owners.find(status.st_ino);
  CopiedFile file{.name = path.substr(1),
                  .content = std::nullopt,
                  .mode = status.st_mode & ALLPERMS,
                  .owner = owner == image.owners.end() ? FileOwner{} : owner->second};
  if (S_ISREG(status.st_mode))
    file.content = read_whole_file(real);
  else if (S_ISLNK(status.st_mode))
    file.link_target = fs::read_symlink(real);
  else if (!S_ISDIR(status.st_mode))
    return;
  files.push_back(std::move(file));
  if (S_ISDIR(status.st_mode))
    for (const fs::directory_entry& entry : fs::directory_iterator(real))
      add_image_file(image, path + '/' + entry.path().filename().string(), files);
}

/// A line of /etc/passwd or /etc/group.
using AccountFields = std::vector<std::string>;

std::vector<AccountFields> accounts_in(const Image& image, const char* path) {
  constexpr std::size_t kFieldCount = 7;
  std::vector<AccountFields> accounts;
  std::istringstream lines(read_whole_file(image.root + resolve_in_image(image, path)));
  for (std::string line; std::getline(lines, line);) {
    AccountFields& fields = accounts.emplace_back();
    for (const auto field : std::views::split(line, ':')) fields.emplace_back(field.begin(), field.end());
    fields.resize(kFieldCount);
  }
  return accounts;
}

constexpr auto numeric_id = parse_integer<std::uint32_t>;

/// By its name or its ID. Null if there is none.
const AccountFields* account_of(const std::vector<AccountFields>& accounts, const std::string& word) {
  const auto found = std::ranges::find_if(
      accounts, [&](const AccountFields& fields) { return fields[numeric_id(word) ? 2 : 0] == word; });
  return found == accounts.end() ? nullptr : &*found;
}

std::uint32_t account_id(const Image& image, const std::vector<AccountFields>& accounts,
                         const std::string& word) {
  const AccountFields* const account = account_of(accounts, word);
  const auto id = numeric_id(account != nullptr ? (*account)[2] : word);
  if (!id) throw CannotSimulate(fmt::format("the image {} has no user or group {:?}", image.name, word));
  return *id;
}

}  // namespace

std::string resolve_in_image(const Image& image, const std::string& path) {
  constexpr int kLinksMax = 40;
  std::string at;
  std::string rest = path;
  for (int links = 0; !rest.empty();) {
    const std::string name = rest.substr(0, rest.find('/'));
    rest.erase(0, name.size() + 1);
    if (name == "..") at.erase(std::min(at.rfind('/'), at.size()));
    if (name.empty() || name == "." || name == "..") continue;
    std::error_code error;
    const std::string next = fmt::format("{}/{}", at, name);
    const std::string target = fs::read_symlink(image.root + next, error);
    if (next == "/etc" && !error)
      throw CannotSimulate(fmt::format("/etc of the image {} is a link", image.name));
    // ContainerRoot replaces these two, whatever they are in the image.
    if (error || lies_in(next, "/proc") || lies_in(next, "/dev")) {
      at = next;
      continue;
    }
    if (++links > kLinksMax)
      throw CannotSimulate(fmt::format("{} in the image {} leads through too many links", path, image.name));
    if (target.starts_with('/')) at.clear();
    rest.insert(0, target + '/');
  }
  return at.empty() ? "/" : at;
}

std::vector<CopiedFile> files_in_image(const Image& image, const std::string& path) {
  std::vector<CopiedFile> files;
  if (!lies_in(path, "/dev") && fs::is_directory(image.root + path)) add_image_file(image, path, files);
  return files;
}

ImageUser user_in_image(const Image& image, const std::string& user,
                        const std::vector<std::string>& more_groups) {
  const std::size_t colon = user.find(':');
  const std::string name = user.empty() || colon == 0 ? "0" : user.substr(0, colon);
  const std::vector<AccountFields> users = accounts_in(image, "/etc/passwd");
  const std::vector<AccountFields> groups = accounts_in(image, "/etc/group");
  const AccountFields* const account = account_of(users, name);
  ImageUser found{{}, account != nullptr && !(*account)[5].empty() ? (*account)[5] : "/"};
  Credentials& credentials = found.credentials;
  credentials.users.fill(account_id(image, users, name));
  credentials.groups.fill(colon != std::string::npos ? account_id(image, groups, user.substr(colon + 1))
                          : account != nullptr       ? numeric_id((*account)[3]).value_or(0)
                                                     : 0);
  credentials.more_groups = {credentials.groups[0]};
  for (const AccountFields& group : groups)
    if (account != nullptr && colon == std::string::npos &&
        fmt::format(",{},", group[3]).contains(fmt::format(",{},", (*account)[0])))
      credentials.more_groups.push_back(numeric_id(group[2]).value_or(credentials.groups[0]));
  for (const std::string& group : more_groups)
    credentials.more_groups.push_back(account_id(image, groups, group));
  std::ranges::sort(credentials.more_groups);
  const auto repeated = std::ranges::unique(credentials.more_groups);
  credentials.more_groups.erase(repeated.begin(), repeated.end());
  return found;
}

}  // namespace pawl::sim::external
