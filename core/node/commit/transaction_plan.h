#pragma once
// Splits a transaction into one part for each group, and combines the groups' votes into its response.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/machine/commit/messages.h"
#include "core/node/ranges/range_cache.h"

namespace pawl::node {

class TransactionPlan {
 public:
  struct Part {
    /// Its `part`, `guard` and `claims` are set.
    commit::Prepare prepare{.part = machine::Transaction{}};
    /// Where the part's conditions, and its steps of each branch, stand in the whole transaction.
    std::vector<std::size_t> conditions{};
    std::array<std::vector<std::size_t>, 2> steps{};
  };
  using Votes = std::map<GroupId, commit::Vote>;

  /// What earlier attempts have found out about an else branch that only reads.
  enum class ElseBranch : std::uint8_t {
    Unknown,
    /// A condition can never hold again, so the plan consists of that branch alone.
    Certain,
    /// It could not be read without holds.
    NeedsHolds
  };

  struct Settings {
    /// A key whose group depends on its number reserves its prefix in every group. Otherwise its group joins
    /// once the number is known, and may then be busy.
    bool reserves_all_groups = false;
    /// Conditions are probed before any hold is taken, because they often turn out to be doomed.
    bool checks_conditions_first = false;
    ElseBranch else_branch = ElseBranch::Unknown;

    bool operator==(const Settings&) const = default;
  };

  /// The request is valid, and is a transaction or could be a step of one.
  TransactionPlan(machine::Request request, std::uint64_t groups, const RangeCache& cache, Settings settings);
  /// Moves the first page of a range, which has at most `keys_max` keys.
  TransactionPlan(const commit::RangeTransfer& transfer, std::uint64_t groups, std::uint32_t keys_max);

  const std::map<GroupId, Part>& parts() const { return parts_; }
  /// For the barrier of a backup.
  void hold_whole_groups();
  /// Whether two rounds of Probes can replace the holds.
  bool can_probe() const;
  /// Whether a group may refuse a condition that can never hold again, instead of taking a hold and voting.
  bool may_be_refused() const { return may_be_refused_; }
  bool has_else_branch() const { return transaction_.else_steps.has_value(); }

  /// A key with `append_number` is unknown until its sequence's group has voted, and the keys of a transfer
  /// until its source has. This adds them to their parts, and returns the groups that must vote again.
  std::set<GroupId> resolve(const Votes& votes);
  /// Every part has a vote. An error means that no branch is applied.
  machine::Outcome outcome(const Votes& votes, std::uint64_t timestamp) const;

 private:
  void for_each_part(std::string_view name, const auto& visit);
  void add_condition(std::size_t position, const RangeCache& cache);
  void add_step(machine::Branch branch, std::size_t position, const machine::Step& step,
                const RangeCache& cache = {});
  std::set<GroupId> resolve_numbers(const Votes& votes);
  std::set<GroupId> resolve_transfer(const commit::Vote& source);
  machine::Outcome combine(const Votes& votes) const;
  machine::Outcome combine_branch(const Votes& votes, machine::Branch branch) const;

  std::uint64_t groups_;
  Settings settings_;
  machine::Transaction transaction_;
  /// The request was one operation, and gets that operation's response.
  bool is_single_ = false;
  std::map<GroupId, Part> parts_;
  /// By position in the chosen branch.
  std::map<std::size_t, std::string> numbered_keys_;
  bool has_unresolved_ = false;
  bool may_be_refused_ = false;
};

}  // namespace pawl::node
