#include "real/healing/renewal.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "real/base/random_choices.h"
#include "real/disk/durable_file.h"
#include "real/disk/folder_marks.h"
#include "real/disk/members_file.h"
#include "real/disk/store.h"

namespace pawl::real {
namespace {

constexpr const char* kEvidence = "damaged";
constexpr const char* kEvidenceToBe = "damaged.next";

std::string aside(std::string_view name) { return fmt::format("{}/{}", kEvidenceToBe, name); }

std::expected<KnownCluster, Failure> read_known(const Folder& folder, const std::string& name) {
  const auto text = folder.read(name);
  if (!text) return std::unexpected(text.error());
  if (auto known = read_members_file(*text)) return *std::move(known);
  return std::unexpected(
      Failure{kExitData, fmt::format("{} is corrupt. {}", folder.path_of(name), kDamageAdvice)});
}

bool lies_within(const Folder& folder, const std::string& path) {
  struct stat whole{};
  struct stat part{};
  return ::stat(folder.path().c_str(), &whole) == 0 && ::lstat(path.c_str(), &part) == 0 &&
         S_ISDIR(part.st_mode) && part.st_dev == whole.st_dev;
}

std::expected<void, Failure> write_aside(const Folder& folder, const char* name, const std::string& text) {
  return write_durably(folder.path_of(kEvidenceToBe), folder.path_of(aside(name)), text);
}

std::expected<void, Failure> copy_aside(const Folder& folder, const char* name) {
  const auto text = folder.read(name);
  return text ? write_aside(folder, name, *text) : std::unexpected(text.error());
}

std::expected<void, Failure> keep_evidence(const Folder& folder) {
  const auto kept = read_file(folder.path_of(aside("identity")));
  if (!kept) return std::unexpected(kept.error());
  if (*kept) return sync_folder(folder.path_of(kEvidenceToBe), kExitCannotCreate);
  for (const char* name : {"log", "rows", "marks"})
    if (::rename(folder.path_of(name).c_str(), folder.path_of(aside(name)).c_str()) != 0 && errno != ENOENT)
      return std::unexpected(cannot("move aside", folder.path_of(name)));
  auto done = sync_folder(folder.path(), kExitCannotCreate);
  if (done) done = copy_aside(folder, "members");
  if (done) done = copy_aside(folder, "identity");
  return done;
}

/// Somebody has put files back. Whether the log is the one that belongs to them only that person knows.
std::expected<void, Failure> refuse_a_mixture(const Folder& folder, const std::string& evidence) {
  const auto own = read_known(folder, "members");
  const auto old = read_known(folder, evidence + "/members");
  const auto is_there = [&](const std::string& name) {
    return ::access(folder.path_of(name).c_str(), F_OK) == 0;
  };
  const bool was_copied = own && old && own->self == old->self;
  // `mv` takes the files, and leaves the folders that have a namesake.
  const bool was_moved =
      evidence == kEvidence && is_there(evidence + "/log") && !is_there(evidence + "/members");
  if (!(was_copied || was_moved) || !is_there("log")) return {};
  return std::unexpected(
      Failure{kExitData, fmt::format("{} appears to come from the corrupt data that was set aside. If log/ "
                                     "and rows/ were restored with it, move {} elsewhere; otherwise start "
                                     "this node with an empty data directory and --join; nothing was changed",
                                     folder.path_of("members"), folder.path_of(evidence))});
}

/// The new incarnation comes first: an empty log never stands under the name of who has promised something.
std::expected<void, Failure> begin_anew(const Folder& folder) {
  auto known = read_known(folder, aside("members"));
  if (!known) return std::unexpected(known.error());
  known->self.number = std::max<std::uint64_t>(1, RandomChoices::fresh());
  known->record.stage = birth::Stage::Guest;
  known->named_at = {};
  if (auto written = folder.write("members", write_members_file(*known)); !written) return written;
  return Store::make_empty(folder);
}

}  // namespace

std::string obstacle_to_renewal(const Folder& folder) {
  const auto known = read_known(folder, "members");
  if (!known) return "the members file is unreadable";
  if (known->record.stage != birth::Stage::Open && known->record.stage != birth::Stage::Guest)
    return "the cluster has not finished bootstrapping";
  if (known->addresses.size() < 3) return "a rebuild requires at least two other members";
  if (has_moved(folder)) return "the data directory is a copy and may be incomplete";
  if (!lies_within(folder, folder.log_path()) || !lies_within(folder, folder.rows_path()))
    return "log/ or rows/ is a mount point or a symbolic link";
  if (::access(folder.path_of(kEvidence).c_str(), F_OK) == 0)
    return fmt::format("this disk has corrupted data before: replace the disk, or remove {}",
                       folder.path_of(kEvidence));
  return {};
}

std::expected<void, Failure> give_up(const Folder& folder, const std::string& why) {
  if (::mkdir(folder.path_of(kEvidenceToBe).c_str(), 0700) != 0 && errno != EEXIST)
    return std::unexpected(cannot("create", folder.path_of(kEvidenceToBe)));
  if (auto synced = sync_folder(folder.path(), kExitCannotCreate); !synced) return synced;
  return write_aside(folder, "why", why + "\n");
}

std::expected<bool, Failure> renew_if_given_up(const Folder& folder) {
  const auto why = read_file(folder.path_of(aside("why")));
  if (!why) return std::unexpected(why.error());
  auto done = refuse_a_mixture(folder, *why ? kEvidenceToBe : kEvidence);
  if (done && *why) {
    done = keep_evidence(folder);
    if (done) done = begin_anew(folder);
    if (done && ::rename(folder.path_of(kEvidenceToBe).c_str(), folder.path_of(kEvidence).c_str()) != 0)
      return std::unexpected(cannot("rename", folder.path_of(kEvidenceToBe)));
  }
  // Also for a process that was killed just here: a power cut must not take the last step back later.
  if (done) done = sync_folder(folder.path(), kExitCannotCreate);
  if (!done) return std::unexpected(done.error());
  return why->has_value();
}

}  // namespace pawl::real
