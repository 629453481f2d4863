#pragma once
// What a node counts for the people who watch it, since it started. Belongs to the loop's thread.

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/node/node.h"

namespace pawl::real {

/// How often something took how long: one place for each doubling, from 16 microseconds to 8 seconds and
/// more.
class Histogram {
 public:
  static constexpr std::size_t kPlaces = 20;

  void add(Duration took, std::uint32_t times = 1) {
    const auto units = static_cast<std::uint64_t>(took.ns < 0 ? 0 : took.ns) / kUnit;
    const auto place = static_cast<std::size_t>(std::bit_width(units));
    counts_[place < kPlaces ? place : kPlaces - 1] += times;
    sum_ = sum_ + took * std::int64_t{times};
  }
  std::uint64_t count(std::size_t place) const { return counts_[place]; }
  /// What is in a place took less than this; of the last one there is no bound.
  static constexpr Duration below(std::size_t place) {
    return nanoseconds(static_cast<std::int64_t>(kUnit << place));
  }
  Duration sum() const { return sum_; }

 private:
  static constexpr std::uint64_t kUnit = 16'000;

  std::array<std::uint64_t, kPlaces> counts_{};
  Duration sum_;
};

class Meter {
 public:
  /// As the alternatives of machine::Operation and then of machine::Query.
  static constexpr auto kKinds = std::to_array<std::string_view>(
      {"create", "reserve", "delete", "alter", "transaction", "lock_acquire", "lock_renew", "lock_release",
       "store_write", "pin", "get", "list", "lock_get", "lock_await", "lock_list", "store_read"});
  static constexpr std::size_t kOperations = std::variant_size_v<machine::Operation>;
  static_assert(kKinds.size() == kOperations + std::variant_size_v<machine::Query>);

  Meter() { expect_groups(1); }
  /// The node has so many, and knows no leader of any.
  void expect_groups(std::uint64_t count);
  /// A group has been without a leader so long when the node says that it cannot serve: an election is
  /// shorter.
  void wait_for_leaders(Duration patience) { patience_ = patience; }

  void asked(const node::Ask& ask, std::uint32_t count = 1) {
    const auto* request = std::get_if<machine::Request>(&ask);
    asked_[request != nullptr ? request->operation.index()
                              : kOperations + std::get<machine::Query>(ask).index()] += count;
  }
  void waited(Duration time, std::uint32_t count = 1) { waits_.add(time, count); }
  /// The core reads no clock, so a step counts whole for each thing that it did.
  void stepped(Duration time, const node::NodeEffects& effects);
  void answered(const machine::Outcome& outcome, std::uint32_t count = 1) {
    answers_[outcome ? 0 : 1 + static_cast<std::size_t>(outcome.error().code)] += count;
  }
  void happened(const node::Event& event, GroupId group, Instant now);
  /// A write that somebody waits for went to the log; every one up to `seq` became durable.
  void writes(PersistSeq seq, Instant now) {
    if (under_way_.empty()) disk_busy_since_ = now;
    under_way_.push_back({seq, now});
  }
  void persisted(PersistSeq seq, Instant now) {
    for (; !under_way_.empty() && under_way_.front().first <= seq; under_way_.pop_front()) {
      last_write_ = now - under_way_.front().second;
      writes_.add(last_write_);
      if (under_way_.size() == 1) disk_time_ = disk_time(now);
    }
  }

  std::uint64_t done() const { return answers_[0]; }
  std::uint64_t refused(ErrorCode code) const { return answers_[1 + static_cast<std::size_t>(code)]; }
  std::uint64_t leaders() const { return leaders_; }
  std::uint64_t applied() const { return applied_; }
  std::uint64_t loaded_values() const { return loaded_values_; }
  std::uint64_t asked(std::size_t kind) const { return asked_[kind]; }
  const Histogram& waits() const { return waits_; }
  const Histogram& steps() const { return steps_; }
  const Histogram& appends() const { return appends_; }
  const Histogram& applies() const { return applies_; }
  const Histogram& writes() const { return writes_; }
  /// What the last write took, or the one under way has taken, if that is longer.
  Duration write_time(Instant now) const {
    return under_way_.empty() ? last_write_ : std::max(last_write_, now - under_way_.front().second);
  }
  /// For how long, in all, at least one write has been under way.
  Duration disk_time(Instant now) const {
    return under_way_.empty() ? disk_time_ : disk_time_ + (now - disk_busy_since_);
  }
  /// Whether a client that comes now can hope for an answer, whichever group it needs.
  bool can_serve(Instant now) const { return leaderless_.empty() || now < *leaderless_.begin() + patience_; }
  /// Whether the node has also caught up since its start (readiness.h).
  bool is_ready(Instant now) const { return is_caught_up_ && can_serve(now); }
  void set_caught_up(bool is_caught_up) { is_caught_up_ = is_caught_up; }
  /// As leaders(), in all groups.
  std::uint64_t group_leaders() const { return group_leaders_; }
  std::uint64_t planned_elections() const { return planned_elections_; }
  const node::CommitCounts& commits() const { return commits_; }
  void set_commits(const node::CommitCounts& commits) { commits_ = commits; }

 private:
  std::array<std::uint64_t, 1 + kErrorCodeCount> answers_{};
  std::uint64_t leaders_ = 0;
  std::uint64_t group_leaders_ = 0;
  std::uint64_t planned_elections_ = 0;
  node::CommitCounts commits_;
  bool is_caught_up_ = true;
  std::uint64_t applied_ = 0;
  std::uint64_t loaded_values_ = 0;
  std::deque<std::pair<PersistSeq, Instant>> under_way_;
  std::array<std::uint64_t, kKinds.size()> asked_{};
  Histogram waits_;
  Histogram steps_;
  Histogram appends_;
  Histogram applies_;
  Histogram writes_;
  Duration last_write_;
  Duration disk_time_;
  Instant disk_busy_since_;
  Duration patience_ = seconds(2);
  /// By group; kNever while it has one.
  std::vector<Instant> without_leader_since_;
  /// The same times but for kNever.
  std::multiset<Instant> leaderless_;
};

}  // namespace pawl::real
