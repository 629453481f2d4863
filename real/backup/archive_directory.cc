#include "real/backup/archive_directory.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <map>
#include <set>

#include "real/backup/file.h"
#include "real/backup/segment_file.h"

namespace pawl::real::backup {
namespace {

namespace fs = std::filesystem;
using recovery::ArchiveFile;

constexpr std::string_view kBaseExtension = ".base";
constexpr std::string_view kSegmentExtension = ".segment";

/// The files of each archive, by its directory and its cluster.
using FoundArchives = std::map<std::pair<fs::path, std::string>, std::set<ArchiveFile>>;

/// Takes a dash and a number from the front of the text.
bool take_number(std::string_view& text, std::uint64_t& number) {
  if (!text.starts_with('-')) return false;
  const auto [end, error] = std::from_chars(text.data() + 1, text.data() + text.size(), number);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return error == std::errc{} && number > 0 && number <= INT64_MAX;
}

std::error_code add_archives_in(const fs::path& directory, bool with_subdirectories, FoundArchives& found) {
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    std::error_code ignored;
    if (const auto name = parse_archive_name(it->path().filename());
        name && (name->suffix.empty() || name->suffix == kOpenSuffix))
      found[{directory, name->cluster}].insert(name->id);
    // A volume's lost+found cannot be read, so errors in subdirectories do not count.
    else if (with_subdirectories && it->is_directory(ignored))
      std::ignore = add_archives_in(it->path(), false, found);
  }
  return error;
}

/// For DIRECTORY/CLUSTER without such a subdirectory.
FoundArchives archives_beside(fs::path path) {
  if (!path.has_filename()) path = path.parent_path();
  FoundArchives found;
  std::ignore = add_archives_in(path.has_parent_path() ? path.parent_path() : ".", false, found);
  std::erase_if(found, [&](const auto& it) { return it.first.second != path.filename(); });
  return found;
}

}  // namespace

std::optional<ArchiveFileName> parse_archive_name(const std::string& name) {
  ArchiveFileName parsed{
      .cluster = name.substr(0, name.find_first_not_of("0123456789abcdef")), .id = {}, .suffix = {}};
  std::string_view rest = std::string_view(name).substr(parsed.cluster.size());
  if (parsed.cluster.empty() || !take_number(rest, parsed.id.chain) || !take_number(rest, parsed.id.number))
    return std::nullopt;
  if (rest.starts_with(kBaseExtension)) parsed.id.kind = ArchiveFile::Kind::Base;
  const std::string finished = ArchiveDirectory({}, parsed.cluster).name_of(parsed.id);
  if (!name.starts_with(finished)) return std::nullopt;
  parsed.suffix = name.substr(finished.size());
  return parsed;
}

bool names_archive(const std::string& path) {
  std::error_code ignored;
  return path != kStandardStream &&
         (fs::is_directory(path, ignored) || (!fs::exists(path, ignored) && !archives_beside(path).empty()));
}

std::expected<ArchiveDirectory, Failure> ArchiveDirectory::find(const std::string& path) {
  FoundArchives found;
  if (const std::error_code error = add_archives_in(path, true, found)) {
    found = archives_beside(path);
    if (found.empty() || error != std::errc::no_such_file_or_directory)
      return std::unexpected(Failure{kExitData, fmt::format("cannot read {}: {}", path, error.message())});
  }
  if (found.empty())
    return std::unexpected(Failure{
        kExitData, path + " has no archive from `pawl backup --follow`; for a single backup, name its file"});
  if (found.size() > 1) {
    std::vector<std::string> choices;
    for (const auto& [place, files] : found)
      choices.push_back(place.first.filename() == place.second ? place.first : place.first / place.second);
    return std::unexpected(
        Failure{kExitData, fmt::format("{} has the archives of several clusters; name one of {}", path,
                                       fmt::join(choices, ", "))});
  }
  const auto& [place, files] = *found.begin();
  ArchiveDirectory directory(place.first, place.second);
  directory.files_.assign(files.begin(), files.end());
  directory.has_damage_ = std::ranges::adjacent_find(files, [](const ArchiveFile& a, const ArchiveFile& b) {
                            return a.chain == b.chain && b.number > a.number + (a.is_base() ? 0 : 1);
                          }) != files.end();
  return directory;
}

std::string ArchiveDirectory::name_of(ArchiveFile file) const {
  return fmt::format("{}-{:016}-{:010}{}", cluster_, file.chain, file.number,
                     file.is_base() ? kBaseExtension : kSegmentExtension);
}

std::expected<std::vector<recovery::StoredFile>, Failure> ArchiveDirectory::list() const {
  std::vector<recovery::StoredFile> files;
  const auto now = fs::file_time_type::clock::now();
  std::error_code error;
  for (fs::directory_iterator it(path_, error), end; !error && it != end; it.increment(error)) {
    const auto name = parse_archive_name(it->path().filename());
    if (!name || name->cluster != cluster_ || !name->suffix.empty()) continue;
    const std::uint64_t bytes = it->file_size(error);
    const auto written = error ? now : it->last_write_time(error);
    if (!error)
      files.push_back({name->id, bytes, nanoseconds((now - written) / std::chrono::nanoseconds(1))});
    // Another thread may have deleted an expired file.
    if (error == std::errc::no_such_file_or_directory) error.clear();
  }
  if (error)
    return std::unexpected(
        Failure{kExitDisk, fmt::format("cannot read {}: {}", path_.string(), error.message())});
  std::ranges::sort(files, {}, &recovery::StoredFile::id);
  return files;
}

recovery::Result<> ArchiveDirectory::read_base(
    ArchiveFile file, const std::function<recovery::Result<>(const v1::BackupPart&)>& visit) {
  const auto read = read_backup(path_of(file), [&](const v1::BackupPart& part, const Contents&) -> Checked {
    if (part.has_header() && part.header().cluster_name() != cluster_)
      return std::unexpected("it is a backup of another cluster");
    return visit(part);
  });
  if (read) return {};
  has_damage_ = has_damage_ || read.error().exit_code == kExitDisk;
  return std::unexpected(read.error().what);
}

recovery::Result<> ArchiveDirectory::read_segment(
    ArchiveFile file, const std::function<recovery::Result<>(const recovery::ArchiveBlock&)>& visit) {
  // The archiver may end the segment at any time, which renames it.
  for (const bool is_open : {false, true, false}) {
    const File opened(std::fopen((path_of(file) + std::string(is_open ? kOpenSuffix : "")).c_str(), "rbe"));
    if (!opened && errno == ENOENT) continue;
    const auto read =
        opened ? backup::read_segment(opened, is_open, visit) : std::unexpected(std::strerror(errno));
    if (read) return {};
    has_damage_ = true;
    return std::unexpected(fmt::format("{} is damaged: {}", name_of(file), read.error()));
  }
  has_damage_ = true;
  return std::unexpected(name_of(file) + " is missing");
}

}  // namespace pawl::real::backup
