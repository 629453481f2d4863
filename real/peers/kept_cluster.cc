#include "real/peers/kept_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "core/identity/membership.h"
#include "real/base/random_choices.h"
#include "real/disk/members_file.h"
#include "real/options/exposure.h"
#include "real/peers/identity_text.h"

namespace pawl::real {
namespace {

constexpr const char* kFile = "members";
constexpr const char* kSuccessionFile = "succession";

/// A text that has a file of its own. An earlier release could not read further fields of `members` after a
/// rollback.
struct NameFile {
  const char* file;
  std::string KnownCluster::* text;
};
constexpr auto kNameFiles = std::to_array<NameFile>({{"source", &KnownCluster::source},
                                                     {"earlier-cluster", &KnownCluster::earlier_cluster},
                                                     {"yielded-to", &KnownCluster::yielded_to},
                                                     {"replaced-by", &KnownCluster::replaced_by},
                                                     {"first-admin", &KnownCluster::first_admin}});

std::expected<void, Failure> read_names(const Folder& folder, KnownCluster& known) {
  for (const auto& [file, text] : kNameFiles) {
    const auto read = read_file(folder.path_of(file));
    if (!read) return std::unexpected(read.error());
    known.*text = read->value_or("");
    if ((known.*text).ends_with('\n')) (known.*text).pop_back();
  }
  // The other members then report the source again.
  if (!identity::is_cluster_name(known.source)) known.source.clear();
  auto succession = KeptCluster::read_succession(folder);
  if (!succession) return std::unexpected(succession.error());
  known.succession = *std::move(succession);
  return {};
}

identity::Bootstrap bootstrap_of(const Config& config, const KnownCluster& known) {
  if (config.forces_bootstrap) return identity::Bootstrap::Allowed;
  // A later start need not repeat --members.
  const bool is_local =
      is_on_loopback(config) && std::ranges::all_of(std::views::values(known.addresses), is_loopback);
  return is_local ? identity::Bootstrap::AfterListening : identity::Bootstrap::AfterInit;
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
    if (const auto read = read_names(folder, kept.known_); !read) return std::unexpected(read.error());
  }
  const auto known =
      folder.is_new() ? identity::first_start(kept.line_, std::max<std::uint64_t>(1, RandomChoices::fresh()))
                      : identity::later_start(kept.line_, kept.known_);
  if (!known) return std::unexpected(kept.failure_of(known.error()));
  kept.bootstrap_level_ = config.numbers.bootstrap_level;
  kept.bootstrap_ = bootstrap_of(config, *known);
  identity::Membership membership(*known, kept.bootstrap_);
  // A single node that need not listen completes its bootstrap right here.
  if (membership.has_begun() && !identity::has_begun(known->record))
    membership.raise_level(kept.bootstrap_level_);
  if (auto written = kept.keep(membership.known()); !written) return std::unexpected(written.error());
  return kept;
}

std::optional<KnownCluster> KeptCluster::read_stored(const std::string& path) {
  if (path.empty()) return std::nullopt;
  const auto text = read_file(path + "/" + kFile);
  if (!text || !*text) return std::nullopt;
  return read_members_file(**text);
}

std::expected<identity::Succession, Failure> KeptCluster::read_succession(const Folder& folder) {
  const auto read = read_file(folder.path_of(kSuccessionFile));
  if (!read) return std::unexpected(read.error());
  const std::string text = read->value_or("");
  return identity::decode_succession(std::string_view(text).substr(0, text.find('\n')));
}

Failure KeptCluster::failure_of(identity::Refusal refusal) const {
  return {kExitData,
          refusal_text(refusal, folder_->is_in_memory() ? "(memory)" : folder_->path(), known_, line_)};
}

std::expected<void, Failure> KeptCluster::keep(const KnownCluster& known) {
  if (known == known_) return {};
  if (auto raised = folder_->raise_level(known.level); !raised) return raised;
  for (const auto& [file, text] : kNameFiles)
    if (known.*text != known_.*text)
      if (auto written = folder_->write(file, known.*text + "\n"); !written) return written;
  if (known.succession != known_.succession)
    if (auto written = folder_->write(kSuccessionFile, identity::encode_succession(known.succession) + "\n");
        !written)
      return written;
  known_ = known;
  return write();
}

std::expected<void, Failure> KeptCluster::write() const {
  return folder_->write(kFile, write_members_file(known_));
}

}  // namespace pawl::real
