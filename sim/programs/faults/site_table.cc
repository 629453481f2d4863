#include "sim/programs/faults/site_table.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/base/digest.h"
#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

/// A loop over a whole directory must not make a site of each file. Further paths share one.
constexpr std::size_t kPathsPerPlaceMax = 32;
constexpr std::size_t kKindShownSize = 300;

std::string owner_text(const SiteOwner& owner) {
  if (owner.is_action) return fmt::format("{}, action {}", owner.host, owner.actions_done + 1);
  return owner.actions_done == 0 ? owner.host
                                 : fmt::format("{}, after action {}", owner.host, owner.actions_done);
}

std::uint32_t site_id(std::uint64_t place, std::string_view variant) {
  return static_cast<std::uint32_t>(Hasher().add(place).add(variant).finish().low);
}

std::string way_text(const SiteOwner& owner, const RequestVisit& request, bool is_reply) {
  return fmt::format("{}: {} {}", owner_text(owner), is_reply ? "reply from" : "request to",
                     request.peer_block);
}

std::uint32_t id_of_request(std::string_view way, const RequestKind& kind, const std::string& name) {
  const std::string_view family = name == kind.pattern ? kind.pattern : kind.family;
  return site_id(Hasher().add(way).add(family).finish().low, name);
}

}  // namespace

std::uint32_t SiteTable::id_of(std::uint64_t place, std::string& path) {
  if (!places_.contains(site_id(place, path)) && ++path_counts_[place] > kPathsPerPlaceMax)
    path = "other files";
  return site_id(place, path);
}

SiteTable::Entry& SiteTable::visit(const SiteOwner& owner, const SiteCall& call) {
  const std::string who = owner_text(owner);
  const std::uint64_t place =
      Hasher().add(std::string_view(who)).add(call.program).add(call.call).add(call.stack_hash).finish().low;
  std::string pattern = without_numbers(call.path);
  const auto [found, is_new] = places_.try_emplace(id_of(place, pattern), entries_.size());
  if (is_new)
    entries_.push_back({{.id = found->first,
                         .needs_space = call.writes_data || call.adds_name,
                         .is_end = call.call.empty(),
                         .text = fmt::format("{}: {}", who, call_text(call, pattern)),
                         .functions = names_functions_ ? functions_text(call) : ""}});
  Entry& entry = entries_[found->second];
  ++entry.site.visits;
  return entry;
}

SiteTable::Entry& SiteTable::visit(const SiteOwner& owner, const RequestVisit& request) {
  const RequestKind& kind = request.exchange->kind;
  const std::string way = way_text(owner, request, request.is_reply);
  const std::string name = kind_names_.add(way, kind);
  const auto [found, is_new] = places_.try_emplace(id_of_request(way, kind, name), entries_.size());
  if (is_new)
    entries_.push_back({{.id = found->first,
                         .kind = request.is_reply ? FaultSite::Kind::Reply : FaultSite::Kind::Request,
                         .is_spared = request.is_spared,
                         .text = fmt::format("{}: {}", way, excerpt(name, kKindShownSize))}});
  Entry& entry = entries_[found->second];
  ++entry.site.visits;
  return entry;
}

std::pair<std::uint32_t, std::uint64_t> SiteTable::reply_site_of(const SiteOwner& owner,
                                                                 const RequestVisit& request) const {
  const RequestKind& kind = request.exchange->kind;
  const std::string way = way_text(owner, request, true);
  const std::uint32_t id = id_of_request(way, kind, kind_names_.find(way, kind));
  const auto found = places_.find(id);
  return {id, found == places_.end() ? 0 : entries_[found->second].site.visits};
}

std::string call_text(const SiteCall& call, const std::string& path) {
  if (call.call.empty()) return "the end of the command";
  return fmt::format("{}{}{} by {}", call.call, path.empty() ? "" : " of ", path, call.program);
}

std::string functions_text(const SiteCall& call) {
  return call.functions ? fmt::format("{}", fmt::join(call.functions(), " < ")) : "";
}

}  // namespace pawl::sim::external
