#include "real/cli/member_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

#include "core/base/address.h"
#include "core/node/zones.h"

namespace pawl::real::cli {
namespace {

struct ActionWords {
  std::string_view word;
  MemberAction action;
  std::string_view arguments;
  std::size_t least;
  std::size_t most;
};

constexpr std::array<ActionWords, 6> kActions{{
    {"list", MemberAction::List, "", 0, 0},
    {"add", MemberAction::Add, "ID [HOST:PORT]", 1, 2},
    {"remove", MemberAction::Remove, "ID", 1, 1},
    {"promote", MemberAction::Promote, "ID", 1, 1},
    {"replace", MemberAction::Replace, "ID NEW-ID", 2, 2},
    {"set-address", MemberAction::SetAddress, "ID HOST:PORT", 2, 2},
}};

std::optional<std::uint64_t> read_count(const std::string& text) {
  std::uint64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional(count) : std::nullopt;
}

std::expected<std::uint64_t, std::string> read_id(const std::string& text) {
  if (const auto id = read_count(text); id && *id != 0) return *id;
  return std::unexpected(fmt::format("'{}' is not a node ID: expected a positive integer", text));
}

}  // namespace

std::expected<MemberCommand, std::string> read_member_words(std::span<const std::string> words) {
  const auto found = std::ranges::find(kActions, std::string_view(words.front()), &ActionWords::word);
  if (found == kActions.end()) {
    return std::unexpected(
        fmt::format("unknown member subcommand '{}': use list, add, remove, promote, replace or set-address",
                    words.front()));
  }
  const std::size_t count = words.size() - 1;
  if (count < found->least || count > found->most)
    return std::unexpected(fmt::format("usage: member {} {}", found->word, found->arguments));
  MemberCommand command{.action = found->action, .node = 0, .successor = 0, .address = ""};
  if (count == 0) return command;
  const auto node = read_id(words[1]);
  if (!node) return std::unexpected(node.error());
  command.node = *node;
  if (count == 1) return command;
  if (command.action == MemberAction::Replace) {
    const auto successor = read_id(words[2]);
    if (!successor) return std::unexpected(successor.error());
    command.successor = *successor;
    return command;
  }
  const auto address = parse_address(words[2]);
  if (!address) return std::unexpected(address.error());
  command.address = text_of(*address);
  return command;
}

std::expected<MemberCommand, std::string> read_group_words(std::span<const std::string> words) {
  MemberCommand command{.action = MemberAction::List, .node = 0, .successor = 0, .address = ""};
  if (words.size() == 1 && words.front() == "list") return command;
  const bool moves = words.size() == 4 && words.front() == "move";
  const auto number =
      moves || (words.size() == 2 && words.front() == "replicas") ? read_count(words[1]) : std::nullopt;
  if (!number)
    return std::unexpected("usage: group list, group move GROUP FROM-ID TO-ID, or group replicas N");
  command.action = moves ? MemberAction::MoveGroup : MemberAction::SetReplicas;
  command.number = *number;
  if (!moves) return command;
  const auto from = read_id(words[2]);
  const auto to = read_id(words[3]);
  if (!from || !to) return std::unexpected(from ? to.error() : from.error());
  command.node = *from;
  command.successor = *to;
  return command;
}

std::expected<MemberCommand, std::string> read_health_words(std::span<const std::string> words,
                                                            const std::optional<std::string>& zone) {
  if (zone && (zone->empty() || !node::is_valid_zone(*zone)))
    return std::unexpected(
        fmt::format("a zone's name has 1 to {} letters, digits and . _ -", node::kZoneBytesMax));
  MemberCommand command;
  command.zone_to_stop = zone.value_or("");
  for (const std::string& word : words) {
    const auto node = read_id(word);
    if (!node) return std::unexpected(node.error());
    command.to_stop.insert(*node);
  }
  return command;
}

std::expected<MemberCommand, std::string> read_upgrade_words(std::span<const std::string> words) {
  if (words.front() != "status" && words.front() != "finalize")
    return std::unexpected(
        fmt::format("unknown upgrade subcommand '{}': use status or finalize", words.front()));
  MemberCommand command;
  if (words.front() == "finalize") command.action = MemberAction::Finalize;
  return command;
}

std::expected<MemberCommand, std::string> read_leader_words(std::span<const std::string> words,
                                                            const std::optional<std::string>& to) {
  const bool ranks = words.size() == 3 && words.front() == "priority" && !to;
  const auto priority = ranks ? read_count(words[2]) : std::nullopt;
  if (!priority && (words.size() != 1 || words.front() != "transfer"))
    return std::unexpected("usage: leader transfer [--to ID], or leader priority ID N");
  MemberCommand command{.action = ranks ? MemberAction::SetPriority : MemberAction::Transfer,
                        .node = 0,
                        .successor = 0,
                        .address = "",
                        .number = priority.value_or(0)};
  if (!ranks && !to) return command;
  const auto node = read_id(to ? *to : words[1]);
  if (!node) return std::unexpected(node.error());
  command.node = *node;
  return command;
}

}  // namespace pawl::real::cli
