#include "real/peers/kept_cluster.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/identity/membership.h"
#include "real/base/random_choices.h"
#include "real/disk/members_file.h"
#include "real/peers/identity_text.h"

namespace pawl::real {
namespace {

constexpr const char* kFile = "members";
/// Not a field of `members`, which an earlier release could then no longer read after a rollback.
constexpr const char* kSourceFile = "source";

/// Empty without a valid file. The other members then report the source again.
std::string read_source(const Folder& folder) {
  std::string name = read_file(folder.path_of(kSourceFile)).value_or(std::nullopt).value_or("");
  if (name.ends_with('\n')) name.pop_back();
  return identity::is_cluster_name(name) ? name : "";
}

identity::CommandLine line_of(const Config& config) {
  return {.id = config.id,
          .peer = config.peer,
          .is_peer_given = config.is_peer_given,
          .members = config.members,
          .join = config.join,
          .may_begin_alone = config.may_begin_alone,
          .groups = config.groups,
          .forces_addresses = config.forces_addresses};
}

}  // namespace

std::expected<KeptCluster, Failure> KeptCluster::open(Folder& folder, const Config& config) {
  KeptCluster kept(folder, line_of(config));
  if (!folder.is_new()) {
    const auto text = folder.read(kFile);
    if (!text) return std::unexpected(text.error());
    // A damaged file is that of no node.
    kept.known_ = read_members_file(*text).value_or(KnownCluster{});
    kept.known_.level = folder.level();
    kept.known_.source = read_source(folder);
  }
  const auto known =
      folder.is_new() ? identity::first_start(kept.line_, std::max<std::uint64_t>(1, RandomChoices::fresh()))
                      : identity::later_start(kept.line_, kept.known_);
  if (!known) return std::unexpected(kept.failure_of(known.error()));
  kept.bootstrap_level_ = config.numbers.bootstrap_level;
  if (config.forces_bootstrap) kept.bootstrap_ = identity::Bootstrap::Allowed;
  identity::Membership membership(*known, kept.bootstrap_);
  // A single node that need not listen completes its bootstrap right here.
  if (membership.has_begun() && !identity::has_begun(known->record))
    membership.raise_level(kept.bootstrap_level_);
  if (auto written = kept.keep(membership.known()); !written) return std::unexpected(written.error());
  return kept;
}

std::optional<Address> KeptCluster::known_address(const std::string& path) {
  if (path.empty()) return std::nullopt;
  const auto text = read_file(path + "/" + kFile);
  if (!text || !*text) return std::nullopt;
  const auto known = read_members_file(**text);
  if (!known) return std::nullopt;
  return known->addresses.at(known->self.node);
}

Failure KeptCluster::failure_of(identity::Refusal refusal) const {
  return {kExitData,
          refusal_text(refusal, folder_->is_in_memory() ? "(memory)" : folder_->path(), known_, line_)};
}

std::expected<void, Failure> KeptCluster::keep(const KnownCluster& known) {
  if (known == known_) return {};
  if (auto raised = folder_->raise_level(known.level); !raised) return raised;
  if (known.source != known_.source)
    if (auto written = folder_->write(kSourceFile, known.source + "\n"); !written) return written;
  known_ = known;
  return write();
}

std::expected<void, Failure> KeptCluster::write() const {
  return folder_->write(kFile, write_members_file(known_));
}

}  // namespace pawl::real
