#include "real/healing/restore_check.h"

#include <fmt/format.h>

namespace pawl::real {
namespace {

std::unexpected<Failure> refuse_restore(const Folder& folder, Provenance provenance) {
  return std::unexpected(Failure{
      kExitData,
      fmt::format("{}, and there is no other voter to catch up from, so sequence values and fencing tokens "
                  "could repeat. If the directory was only moved, and no node has run on the original since, "
                  "start once with --confirm never. If it may lack writes, run `pawld recover --stale --into "
                  "NEW-DIR` on it; no data was changed",
                  provenance == Provenance::Overwritten ? "a backup was restored over " + folder.path()
                                                        : folder.path() + " is a copy")});
}

}  // namespace

std::expected<bool, Failure> check_for_restore(const Folder& folder, Provenance provenance,
                                               const KnownCluster& known, Confirm confirm, const Log& log) {
  if (confirm == Confirm::Never) return false;
  if (provenance == Provenance::Original) return confirm == Confirm::Always;
  const bool is_only_member = known.addresses.size() == 1 && identity::has_begun(known.record);
  if (is_only_member && is_known_copy(provenance)) return refuse_restore(folder, provenance);
  if (is_only_member && provenance == Provenance::Touched)
    log.warn(
        "the files of the data directory were changed from outside, as by chown: if it was instead moved or "
        "restored from a copy that lacks writes, stop the node and run `pawld recover --stale` path={}",
        folder.path());
  if (is_only_member) return false;
  // The first write to the journal resets the timestamps that may be the only evidence.
  if (const auto doubted = doubt_place(folder, provenance); !doubted) return std::unexpected(doubted.error());
  log.warn(
      "data directory was moved or restored from a copy: checking with the other members before voting "
      "path={}",
      folder.path());
  return true;
}

std::expected<void, Failure> check_restored_voter(const Folder& folder, Provenance provenance,
                                                  const raft::Options& options,
                                                  const raft::Boot& first_group) {
  if (!options.may_be_old || !is_known_copy(provenance)) return {};
  raft::Configuration members = first_group.members.value_or(options.members);
  for (const raft::Entry& entry : first_group.log)
    if (entry.members) members = *entry.members;
  if (!members.is_joint() && members.voters == std::vector{options.self})
    return refuse_restore(folder, provenance);
  return {};
}

}  // namespace pawl::real
