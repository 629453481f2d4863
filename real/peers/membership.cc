#include "real/peers/membership.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "core/base/limits.h"
#include "core/base/member_id.h"
#include "core/node/member_order.h"
#include "real/base/random_choices.h"

namespace pawl::real {
namespace {

constexpr const char* kFile = "members";

std::vector<NodeId> nodes_in(const AddressBook& addresses) {
  std::vector<NodeId> nodes;
  for (const auto& [node, address] : addresses) nodes.push_back(node);
  return nodes;
}

std::vector<NodeId> founders_of(const birth::Record& record) {
  std::vector<NodeId> nodes;
  for (const birth::Incarnation& founder : record.members) nodes.push_back(founder.node);
  return nodes;
}

std::string text_of(const std::vector<NodeId>& nodes) {
  std::vector<std::uint64_t> numbers;
  for (const NodeId node : nodes) numbers.push_back(node.value);
  return fmt::format("{}", fmt::join(numbers, ", "));
}

/// Whether it is settled who the members are: then no flag changes them.
bool is_settled(birth::Stage stage) {
  return stage == birth::Stage::Born || stage == birth::Stage::Open || stage == birth::Stage::Guest;
}

std::string whose(const KnownCluster& known) {
  const std::vector<NodeId> nodes = nodes_in(known.addresses);
  return nodes.size() == 1 ? fmt::format("node {}, a cluster of its own", nodes.front().value)
                           : fmt::format("a cluster whose members are {}", text_of(nodes));
}

Failure other_members(const std::string& path, const KnownCluster& known, const std::vector<NodeId>& given) {
  return {kExitData,
          fmt::format("{} belongs to {}, but --members names {}: start it without --members, or give "
                      "the folder that belongs to them, or a new one; members of a cluster that there is are "
                      "added and removed by `pawl member`; nothing was touched",
                      path, whose(known), text_of(given))};
}

Failure other_groups(const std::string& path, const KnownCluster& known, std::uint64_t given) {
  return {kExitData,
          fmt::format(
              "{} belongs to a cluster of {} groups, but --groups says {}: that is settled when a cluster "
              "begins, so start it without --groups, or begin anew with new folders; nothing is lost",
              path, known.groups, given)};
}

Failure no_joiner(const std::string& path, const KnownCluster& known) {
  return {kExitData,
          fmt::format("{} belongs to {}, so it cannot join another: start it without --join, or give the "
                      "node a new folder; nothing was touched",
                      path, whose(known))};
}

Failure of_no_cluster(const std::string& path, NodeId node) {
  return {kExitData,
          fmt::format(
              "{} is a new folder, and nothing says whose node {} it is. If it was a member and has lost its "
              "folder, give --join with the others' addresses, or the --members of its first start; if its "
              "disk is not mounted, mount it; --alone begins a new cluster of one, whose numbers begin anew",
              path, node.value)};
}

/// What somebody says and did not say `before` is news, and holds from now on.
void take_news(const AddressBook& said, AddressBook& before, AddressBook& addresses) {
  for (const auto& [node, address] : said) {
    const auto last = before.find(node);
    if (last == before.end() || last->second != address) addresses[node] = address;
    before[node] = address;
  }
}

/// What does not read as an address is left out: another version of this program wrote it.
AddressBook book_of(const std::vector<raft::MemberAddress>& addresses) {
  AddressBook book;
  for (const raft::MemberAddress& it : addresses)
    if (auto address = parse_address(it.address)) book.emplace(it.node, *std::move(address));
  return book;
}

/// What the command line says of a folder that is there. Error: it contradicts the folder.
std::expected<void, Failure> take_flags(const std::string& path, const Config& config, KnownCluster& known) {
  const bool settled = is_settled(known.record.stage);
  const bool is_alone = known.addresses.size() == 1;
  if (config.groups && *config.groups != known.groups) {
    if (known.record.stage != birth::Stage::New)
      return std::unexpected(other_groups(path, known, *config.groups));
    known.groups = *config.groups;
  }
  if (!config.join.empty()) {
    const bool is_founder =
        known.record.stage != birth::Stage::New && known.record.stage != birth::Stage::Guest;
    if (is_founder) return std::unexpected(no_joiner(path, known));
    if (!settled) {
      known.join = config.join;
      known.addresses = {{known.self.node, config.peer}};
      known.given.clear();
      return {};
    }
  }
  if (config.members.empty()) {
    // Who was never a member is found where it says itself.
    const bool is_new_here =
        is_alone || (known.record.stage == birth::Stage::Guest && known.named_at == LogIndex{});
    const bool says_less =
        !is_alone && is_wildcard(config.peer) && config.peer.port == known.addresses.at(known.self.node).port;
    if (config.is_peer_given && is_new_here && !says_less)
      take_news({{known.self.node, config.peer}}, known.given, known.addresses);
    return {};
  }
  const std::vector<NodeId> nodes = nodes_in(config.members);
  if (!settled) {
    known.addresses = known.given = config.members;
    known.join.clear();
    return {};
  }
  // A line from before the members changed still names the right cluster.
  if (nodes != nodes_in(known.addresses) && nodes != nodes_in(known.given) &&
      nodes != founders_of(known.record))
    return std::unexpected(other_members(path, known, nodes));
  AddressBook given = config.members;
  std::erase_if(given, [&](const auto& each) { return !known.addresses.contains(each.first); });
  if (known.given.empty()) known.given = known.addresses;
  take_news(given, known.given, known.addresses);
  known.given = config.members;
  return {};
}

KnownCluster begin(const Config& config) {
  KnownCluster known{
      .self = {.node = config.id, .number = std::max<std::uint64_t>(1, RandomChoices::fresh())},
      .record = {},
      .addresses = config.members,
      .given = config.members,
      .told = {},
      .join = config.join,
      .named_at = {},
      .groups = config.groups.value_or(1)};
  if (known.addresses.empty()) known.addresses.emplace(config.id, config.peer);
  return known;
}

}  // namespace

std::expected<Membership, Failure> Membership::open(const Folder& folder, const Config& config) {
  KnownCluster known;
  bool is_changed = folder.is_new();
  if (folder.is_new()) {
    if (config.members.empty() && config.join.empty() && !config.may_begin_alone)
      return std::unexpected(of_no_cluster(folder.path(), config.id));
    known = begin(config);
  } else {
    const auto text = folder.read(kFile);
    if (!text) return std::unexpected(text.error());
    auto read = read_members_file(*text);
    if (!read || read->self.node != config.id) {
      return std::unexpected(
          Failure{kExitData, fmt::format("{} is damaged or another folder's; nothing was touched. {}",
                                         folder.path_of(kFile), kDamageAdvice)});
    }
    known = *read;
    if (auto taken = take_flags(folder.path_of(kFile), config, known); !taken)
      return std::unexpected(taken.error());
    is_changed = known != *read;
  }
  birth::Birth birth(known.self, nodes_in(known.addresses), known.record);
  Membership membership(folder, std::move(birth), std::move(known));
  membership.given_groups_ = config.groups;
  if (membership.is_removed()) return std::unexpected(Failure{kExitData, membership.removed_text()});
  // Who is alone is born at once.
  const auto settled = membership.settle();
  if (!settled) return std::unexpected(settled.error());
  if (is_changed && !*settled) {
    if (auto written = membership.write(); !written) return std::unexpected(written.error());
  }
  return membership;
}

std::optional<Address> Membership::known_address(const std::string& path) {
  const auto text = read_file(path + "/" + kFile);
  if (!text || !*text) return std::nullopt;
  const auto known = read_members_file(**text);
  if (!known) return std::nullopt;
  return known->addresses.at(known->self.node);
}

raft::Configuration Membership::configuration() const {
  if (has_begun()) return {.voters = founders_of(birth_.record()), .outgoing = {}};
  raft::Configuration configuration{.voters = nodes_in(known_.addresses), .outgoing = {}};
  std::erase(configuration.voters, known_.self.node);
  // Who looks for a cluster knows nobody yet.
  if (configuration.voters.empty()) configuration.voters = {kNobody};
  return configuration;
}

std::expected<bool, Failure> Membership::hear(const birth::Word& word, std::uint64_t groups) {
  // So all founders have the same number, which none of them changes once it has promised anything.
  if (groups != known_.groups && !is_settled(record().stage) && !is_settled(word.record.stage)) {
    other_groups_[word.from.node] = groups;
    return false;
  }
  other_groups_.erase(word.from.node);
  told_groups_[word.from.node] = groups;
  birth_.hear(word);
  return settle();
}

/// A folder that comes late has as many as those who tell it so.
void Membership::learn_groups() {
  for (const auto& [node, groups] : told_groups_) {
    const birth::Word* word = birth_.heard_from(node);
    if (word != nullptr && is_settled(word->record.stage) && word->record.members == record().members)
      known_.groups = groups;
  }
}

/// Nothing is said between the records of one turn, so the last one is enough.
std::expected<bool, Failure> Membership::settle() {
  bool has_news = false;
  // A new folder that looks for a cluster founds none.
  while (!is_joining()) {
    auto next = birth_.next();
    if (!next) break;
    birth_.adopt(*std::move(next));
    if (is_guest()) learn_groups();
    has_news = true;
  }
  if (has_news) {
    if (auto written = write(); !written) return std::unexpected(written.error());
  }
  return check_groups(has_news);
}

std::expected<void, Failure> Membership::write() {
  known_.record = birth_.record();
  return folder_->write(kFile, write_members_file(known_));
}

std::expected<void, Failure> Membership::adopt(KnownCluster next) {
  if (next == known_) return {};
  known_ = std::move(next);
  return write();
}

NodeId Membership::member_of(birth::Incarnation folder) const {
  const std::vector<birth::Incarnation>& founders = birth_.record().members;
  const bool is_founder = !has_begun() || std::ranges::find(founders, folder) != founders.end();
  return is_founder ? folder.node : later_member(folder.node, folder.number);
}

std::expected<bool, Failure> Membership::join(const birth::Record& record, const raft::MembersSince& members,
                                              std::uint64_t groups) {
  auto addresses = addresses_with_self(members);
  const bool has_begun = record.stage == birth::Stage::Open || record.stage == birth::Stage::Guest;
  if (!has_begun || !addresses) return false;
  known_.addresses = *std::move(addresses);
  known_.join.clear();
  known_.groups = groups;
  birth_ = birth::Birth(known_.self, nodes_in(known_.addresses),
                        {.version = birth_.record().version + 1,
                         .stage = birth::Stage::Guest,
                         .founder = {},
                         .ballot = 0,
                         .members = record.members});
  settled_ = members;
  if (auto written = write(); !written) return std::unexpected(written.error());
  return check_groups(true);
}

/// Now, while somebody looks, and not at a next start with the same command line.
std::expected<bool, Failure> Membership::check_groups(bool result) const {
  if (given_groups_.value_or(known_.groups) == known_.groups) return result;
  return std::unexpected(other_groups(folder_->path(), known_, *given_groups_));
}

bool Membership::is_kin(const birth::Record& record) const {
  return has_begun() && is_settled(record.stage) && record.members == birth_.record().members;
}

bool Membership::is_foreign(const birth::Record& record) const {
  return has_begun() && is_settled(record.stage) && record.members != birth_.record().members;
}

bool Membership::was_member() const {
  const std::vector<birth::Incarnation>& founders = birth_.record().members;
  const bool is_founder = is_open() && std::ranges::find(founders, known_.self) != founders.end();
  return is_founder || known_.named_at > LogIndex{};
}

raft::MembersSince Membership::told_to_others() const {
  raft::MembersSince told = settled_;
  if (told.members.voters.empty()) told.members = configuration();
  told.members.addresses.clear();
  for (const auto& [node, address] : known_.addresses)
    told.members.addresses.push_back({.node = node, .address = real::text_of(address)});
  return told;
}

std::expected<void, Failure> Membership::follow(const raft::Configuration& newest,
                                                raft::MembersSince settled) {
  KnownCluster next = known_;
  take_news(book_of(newest.addresses), next.told, next.addresses);
  const NodeId self = own_member();
  if (settled.members.is_member(self)) next.named_at = std::max(next.named_at, settled.since);
  look_for_removal(settled, next);
  // The log of one who is just coming in begins with members of long ago.
  if (newest.is_member(self)) {
    std::vector<NodeId> nodes = node::nodes_of(newest);
    std::ranges::copy(node::nodes_of(settled.members), std::back_inserter(nodes));
    nodes.push_back(known_.self.node);
    const auto is_gone = [&](const auto& each) {
      return std::ranges::find(nodes, each.first) == nodes.end();
    };
    std::erase_if(next.addresses, is_gone);
    std::erase_if(next.told, is_gone);
  }
  // A guest's log is older than what it was told.
  if (settled.since >= settled_.since) settled_ = std::move(settled);
  return adopt(std::move(next));
}

std::expected<void, Failure> Membership::hear_members(const raft::MembersSince& told) {
  KnownCluster next = known_;
  if (told.members.is_member(own_member())) next.named_at = std::max(next.named_at, told.since);
  look_for_removal(told, next);
  auto addresses = addresses_with_self(told);
  if (!was_member() && told.since >= settled_.since && addresses) {
    next.addresses = *std::move(addresses);
    settled_ = told;
  }
  return adopt(std::move(next));
}

/// None if there are more than a cluster can have.
std::optional<AddressBook> Membership::addresses_with_self(const raft::MembersSince& told) const {
  AddressBook addresses = book_of(told.members.addresses);
  addresses[known_.self.node] = known_.addresses.at(known_.self.node);
  if (addresses.size() > kNodesMax) return std::nullopt;
  return addresses;
}

/// A folder never comes back once it was removed, so one committed list without it that is newer than those
/// with it says all. An older one may be from before it came.
void Membership::look_for_removal(const raft::MembersSince& settled, KnownCluster& next) const {
  if (was_member() && settled.since > next.named_at && !settled.members.is_member(own_member()))
    next.is_removed = true;
}

std::string Membership::removed_text() const {
  return fmt::format(
      "node {} was removed from its cluster: its folder {} is of no more use, and it serves nobody. To "
      "take it in again give it a new folder and start it with --join",
      known_.self.node.value, folder_->path());
}

std::string Membership::waiting_text() const {
  if (is_joining()) {
    std::vector<std::string> doors;
    for (const Address& door : known_.join) doors.push_back(real::text_of(door));
    return fmt::format("looks for its cluster at {}", fmt::join(doors, ", "));
  }
  if (was_member()) return {};
  if (is_guest()) {
    std::vector<NodeId> others = nodes_in(known_.addresses);
    if (!std::ranges::binary_search(node::nodes_of(told_to_others().members), known_.self.node)) {
      std::erase(others, known_.self.node);
      return fmt::format(
          "has found its cluster of members {}, and is no member yet: `pawl member add {}` makes it one",
          text_of(others), known_.self.node.value);
    }
    return fmt::format(
        "the cluster of members {0} knows an earlier data folder of node {1}: this one has no vote until the "
        "others have taken it in and it holds what they hold; that needs most of them, and where they run "
        "with --readmit manual `pawl member remove {1}` and `pawl member add {1}`",
        text_of(others), known_.self.node.value);
  }
  std::vector<std::string> parts;
  for (const auto& [node, reason] : birth_.awaited()) {
    if (const auto other = other_groups_.find(node); other != other_groups_.end()) {
      parts.push_back(fmt::format("node {} (has --groups {}, and this one {})", node.value, other->second,
                                  known_.groups));
      continue;
    }
    const char* why = reason == birth::Birth::Reason::Silent      ? "not heard yet"
                      : reason == birth::Birth::Reason::OtherList ? "was given other --members"
                                                                  : "not ready yet";
    parts.push_back(fmt::format("node {} ({})", node.value, why));
  }
  if (parts.empty()) return {};
  return fmt::format("a new cluster begins when all its members have met: waits for {}",
                     fmt::join(parts, ", "));
}

}  // namespace pawl::real
