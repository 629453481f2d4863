#pragma once
// `pawl member`, `leader` and `group`: what a person wants of the cluster's members, read from words.

#include <cstdint>
#include <expected>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace pawl::real::cli {

enum class MemberAction : std::uint8_t {
  List,
  Add,
  Remove,
  Promote,
  Replace,
  SetAddress,
  Transfer,
  SetPriority,
  MoveGroup,
  SetReplicas,
  Finalize
};

struct MemberCommand {
  MemberAction action = MemberAction::List;
  /// Transfer: the next leader; 0: whoever has most of the log.
  std::uint64_t node = 0;
  /// Replace, MoveGroup: who takes its place.
  std::uint64_t successor = 0;
  /// SetAddress; Add: only if the node is found elsewhere than it says.
  std::string address;
  /// MoveGroup: which. SetReplicas: how many. SetPriority: how high.
  std::uint64_t number = 0;
  /// `health`: the nodes that are to be stopped.
  std::set<std::uint64_t> to_stop{};
  std::string zone_to_stop{};
  /// `init --force` and `takeover --force`.
  bool is_forced = false;
  /// `takeover`: its addresses, and --forget.
  std::vector<std::string> old_addresses{};
  bool forgets = false;
};

/// Reads the words behind `member`. The error says what to write instead.
std::expected<MemberCommand, std::string> read_member_words(std::span<const std::string> words);
/// Reads the words behind `group`.
std::expected<MemberCommand, std::string> read_group_words(std::span<const std::string> words);
/// Read the arguments of `health` and of `upgrade`.
std::expected<MemberCommand, std::string> read_health_words(std::span<const std::string> words,
                                                            const std::optional<std::string>& zone);
std::expected<MemberCommand, std::string> read_upgrade_words(std::span<const std::string> words);
/// Reads the words behind `leader`; `to` is the value of --to.
std::expected<MemberCommand, std::string> read_leader_words(std::span<const std::string> words,
                                                            const std::optional<std::string>& to);

}  // namespace pawl::real::cli
