#include "real/healing/restore_check.h"

#include <fmt/format.h>

namespace pawl::real {
namespace {

std::unexpected<Failure> refuse_restore(const Folder& folder) {
  return std::unexpected(Failure{
      kExitData,
      fmt::format(
          "a backup was restored over {}, and there is no other voter to catch up from, so sequence "
          "values and fencing tokens could repeat. Run `pawld recover --stale --into NEW-DIR` on it, or "
          "start once with --confirm never if the backup holds every write; no data was changed",
          folder.path())});
}

}  // namespace

std::expected<bool, Failure> check_for_restore(const Folder& folder, Provenance provenance,
                                               const KnownCluster& known, Confirm confirm, const Log& log) {
  if (confirm == Confirm::Never) return false;
  if (provenance == Provenance::Original) return confirm == Confirm::Always;
  const bool is_only_member = known.addresses.size() == 1 && identity::has_begun(known.record);
  if (is_only_member && provenance == Provenance::Overwritten) return refuse_restore(folder);
  // The first write to the journal resets the timestamps that are the only evidence.
  if (provenance == Provenance::Touched) {
    if (const auto doubted = doubt_place(folder); !doubted) return std::unexpected(doubted.error());
  }
  if (is_only_member) {
    log.warn(
        "data directory was moved or restored from a copy: if it lacks writes, sequence values and fencing "
        "tokens will repeat; in that case stop the node and run `pawld recover --stale` path={}",
        folder.path());
  } else {
    log.warn(
        "data directory was moved or restored from a copy: checking with the other members before voting "
        "path={}",
        folder.path());
  }
  return true;
}

std::expected<void, Failure> check_restored_voter(const Folder& folder, Provenance provenance,
                                                  const raft::Options& options,
                                                  const raft::Boot& first_group) {
  if (!options.may_be_old || provenance != Provenance::Overwritten) return {};
  raft::Configuration members = first_group.members.value_or(options.members);
  for (const raft::Entry& entry : first_group.log)
    if (entry.members) members = *entry.members;
  if (!members.is_joint() && members.voters == std::vector{options.self}) return refuse_restore(folder);
  return {};
}

}  // namespace pawl::real
