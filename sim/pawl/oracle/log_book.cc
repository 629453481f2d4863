#include "sim/pawl/oracle/log_book.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "core/node/command.h"
#include "sim/pawl/oracle/majority.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

/// Terms grow by elections; a run has thousands of them at most.
constexpr std::uint64_t kTermsMax = 1'000'000;
/// And it writes so many entries at most.
constexpr std::uint64_t kEntriesMax = 100'000'000;
/// Only a cluster that was old when it began comes so far.
constexpr std::uint64_t kOld = std::uint64_t{1} << 31U;

bool is_same(const std::shared_ptr<const Command>& a, const std::shared_ptr<const Command>& b) {
  if (a == b) return true;
  if (a == nullptr || b == nullptr) return false;
  return a->now == b->now && a->wall == b->wall && a->logical == b->logical && a->retention == b->retention &&
         a->is_one_clock == b->is_one_clock && a->outage == b->outage && a->requests == b->requests &&
         a->origins == b->origins;
}

bool is_same(const std::shared_ptr<const raft::Configuration>& a,
             const std::shared_ptr<const raft::Configuration>& b) {
  return a == b || (a != nullptr && b != nullptr && *a == *b);
}

}  // namespace

LogBook::LogBook(std::uint32_t nodes, const Beginning& beginning, Findings& findings, FeatureLevel level)
    : findings_(&findings), begin_(beginning.last()), first_term_(beginning.term), logs_(nodes + 1) {
  cells_.reserve(4096);
  ghost_.reserve(4096);
  raft::Configuration founders;
  founders.level = level;
  for (std::uint64_t node = 1; node <= nodes; ++node) founders.voters.push_back({node});
  founders_ = std::make_shared<const raft::Configuration>(std::move(founders));
  for (std::uint64_t node = 0; node <= nodes; ++node) {
    logs_[node].member = {node};
    logs_[node].counts_by = founders_;
  }
}

void LogBook::booted(NodeId node, std::uint64_t, const DiskImage& image) {
  Log& log = logs_[node.value];
  if (const NodeId member = image.member_of(node); member != log.member) {
    lost_logs_[log.member] = std::exchange(log.terms, {});
    log.member = member;
  }
  // What was there before counts until the folder holds it again.
  if (image.is_old()) {
    // After a further restart, the earlier log may still be the longer one.
    std::vector<Term>& lost = lost_logs_[log.member];
    lost.resize(std::max(lost.size(), log.terms.size()));
    std::ranges::copy(log.terms, lost.begin());
  } else {
    lost_logs_.erase(log.member);
  }
  if (image.last().value > begin_.index.value + kEntriesMax) {
    log.terms.clear();
    return findings_->violated(
        oracle::kLogMatching,
        fmt::format("node {} started with a log that ends at index {}, which no node has reached", node.value,
                    image.last().value));
  }
  // An empty folder may begin before all others.
  log.terms.resize(image.last() < begin_.index ? 0 : image.last().value - begin_.index.value);
  for (const raft::Entry& entry : image.log()) log.terms[place_of(entry.index)] = entry.term;
  log.commit = std::max(image.applied(), begin_.index);
  log.counts_by = members_by_log(node);
}

Term LogBook::term_at(NodeId node, LogIndex index) const {
  const Log& log = logs_[node.value];
  if (index <= begin_.index) return index == begin_.index ? begin_.term : Term{0};
  return place_of(index) >= log.terms.size() ? Term{0} : log.terms[place_of(index)];
}

const Command* LogBook::committed_command(LogIndex index) const {
  const std::uint64_t place = place_of(index);
  if (place >= ghost_.size()) return nullptr;
  const Written* entry = written(index, ghost_[place].term);
  return entry == nullptr ? nullptr : entry->command.get();
}

const LogBook::Written* LogBook::written(LogIndex index, Term term) const {
  const std::uint64_t place = place_of(index);
  if (place >= cells_.size()) return nullptr;
  const Cell& cell = cells_[place];
  if (cell.first.term == term) return &cell.first;
  for (const Written& other : cell.others)
    if (other.term == term) return &other;
  return nullptr;
}

/// The newest change in its log, committed or not.
std::shared_ptr<const raft::Configuration> LogBook::members_by_log(NodeId node) const {
  for (auto at = changes_.rbegin(); at != changes_.rend(); ++at) {
    const Term term = term_at(node, *at);
    const Written* entry = term == Term{0} ? nullptr : written(*at, term);
    if (entry != nullptr && entry->members != nullptr) return entry->members;
  }
  return founders_;
}

const raft::Configuration& LogBook::committed_members() const {
  for (auto at = changes_.rbegin(); at != changes_.rend(); ++at) {
    const Written* entry = *at > committed_last() ? nullptr : written(*at, ghost_[place_of(*at)].term);
    if (entry != nullptr && entry->members != nullptr) return *entry->members;
  }
  return *founders_;
}

void LogBook::wrote(NodeId node, const raft::LogWrite& write) {
  Log& log = logs_[node.value];
  removed_.clear();
  if (write.reset_to) begin_anew(node, log, *write.reset_to);
  if (write.truncate_from && place_of(*write.truncate_from) < log.terms.size()) {
    const auto from = log.terms.begin() + static_cast<std::ptrdiff_t>(place_of(*write.truncate_from));
    removed_.assign(from, log.terms.end());
    log.terms.erase(from, log.terms.end());
  }
  for (const raft::Entry& entry : write.append) append(node, log, entry);
  // What was committed and stood in this log must stand there still.
  for (std::size_t i = 0; i < removed_.size(); ++i) {
    const LogIndex index = write.truncate_from->plus(i);
    if (index > committed_last() || removed_[i] != ghost_[place_of(index)].term) continue;
    if (term_at(node, index) == removed_[i]) continue;
    findings_->violated(oracle::kCommitted, fmt::format("node {} truncated committed entry {} (term {})",
                                                        node.value, index.value, removed_[i].value));
    return;
  }
}

/// A state took the place of all entries up to there: it must be a committed one, and nothing that was
/// committed behind it may go.
void LogBook::begin_anew(NodeId node, Log& log, raft::LogPosition behind) {
  const bool is_committed = behind.index > begin_.index && behind.index <= committed_last() &&
                            ghost_[place_of(behind.index)].term == behind.term;
  // An empty folder in an old cluster may get the very state with which that began.
  if (!is_committed && (behind != begin_ || behind.index == LogIndex{}))
    return findings_->violated(
        oracle::kCommitted,
        fmt::format("node {} installed a snapshot at entry {} (term {}), which was never committed",
                    node.value, behind.index.value, behind.term.value));
  const std::uint64_t count = behind.index.value - begin_.index.value;
  for (std::uint64_t place = count; place < std::min(log.terms.size(), ghost_.size()); ++place)
    if (log.terms[place] == ghost_[place].term)
      return findings_->violated(
          oracle::kCommitted,
          fmt::format("node {} discarded committed entry {} (term {}) when installing a snapshot", node.value,
                      index_at(place).value, log.terms[place].value));
  log.terms.resize(count);
  for (std::uint64_t place = 0; place < count; ++place) log.terms[place] = ghost_[place].term;
}

void LogBook::append(NodeId node, Log& log, const raft::Entry& entry) {
  const Term previous = log.terms.empty() ? begin_.term : log.terms.back();
  if (entry.index != index_at(log.terms.size()) || entry.term < previous) {
    findings_->violated(oracle::kLogMatching,
                        fmt::format("node {} wrote entry {} of term {} after entry {} of term {}", node.value,
                                    entry.index.value, entry.term.value,
                                    index_at(log.terms.size()).previous().value, previous.value));
    return;
  }
  check_matching(node, entry, previous);
  log.terms.push_back(entry.term);
}

void LogBook::check_matching(NodeId node, const raft::Entry& entry, Term previous) {
  const Written written{entry.term, previous, entry.command, entry.members};
  if (entry.members != nullptr && std::ranges::find(changes_, entry.index) == changes_.end())
    changes_.insert(std::ranges::upper_bound(changes_, entry.index), entry.index);
  const std::uint64_t place = place_of(entry.index);
  if (cells_.size() <= place) {
    cells_.resize(place);
    cells_.push_back({written, {}});
    return;
  }
  Cell& cell = cells_[place];
  const Written* known = cell.first.term == entry.term ? &cell.first : nullptr;
  for (const Written& other : cell.others)
    if (other.term == entry.term) known = &other;
  if (known == nullptr) {
    cell.others.push_back(written);
  } else if (known->previous != previous || !is_same(known->command, entry.command) ||
             !is_same(known->members, entry.members)) {
    findings_->violated(oracle::kLogMatching,
                        fmt::format("node {} wrote an entry {} of term {} that differs from an earlier copy",
                                    node.value, entry.index.value, entry.term.value));
  }
}

void LogBook::became_leader(NodeId node, std::uint64_t life, Term term) {
  const std::uint64_t place = term.value - first_term_.value;
  if (place > kTermsMax) return findings_->violated(oracle::kOneLeader, "terms grow without bound");
  if (leaders_.size() <= place) leaders_.resize(place + 1);
  Leader& leader = leaders_[place];
  if (leader.node == kNobody) {
    leader = {node, life};
    PAWL_SOMETIMES("begin.a-term-passes-the-end-of-a-kind-of-numbers",
                   term.value >= kOld && std::bit_width(term.value) > std::bit_width(first_term_.value));
    ++leader_count_;
  } else if (leader.node != node || leader.life != life) {
    findings_->violated(oracle::kOneLeader,
                        fmt::format("node {} (boot {}) leads term {}, which node {} (boot {}) already led",
                                    node.value, life, term.value, leader.node.value, leader.life));
  }
  // Leader completeness (Raft thesis 3.6.3). With log matching the newest entry of earlier terms decides.
  for (std::uint64_t count = ghost_.size(); count > 0; --count) {
    const Committed& newest = ghost_[count - 1];
    if (newest.in_term >= term) continue;
    const LogIndex index = index_at(count - 1);
    if (term_at(node, index) != newest.term)
      findings_->violated(
          oracle::kCommitted,
          fmt::format("node {} leads term {} without entry {} (term {}), committed in term {}", node.value,
                      term.value, index.value, newest.term.value, newest.in_term.value));
    return;
  }
}

void LogBook::committed(NodeId node, const raft::Status& status, std::span<const DiskImage* const> disks) {
  Log& log = logs_[node.value];
  note_commit(node, log, status, disks);
  if (!changes_.empty()) log.counts_by = members_by_log(node);
}

void LogBook::note_commit(NodeId node, Log& log, const raft::Status& status,
                          std::span<const DiskImage* const> disks) {
  if (status.commit <= log.commit) return;
  for (LogIndex index = log.commit.next(); index <= status.commit; index = index.next()) {
    const Term term = term_at(node, index);
    if (index > committed_last()) {
      ghost_.push_back({term, status.term});
      PAWL_SOMETIMES("begin.an-index-passes-the-end-of-a-kind-of-numbers",
                     index.value >= kOld && std::has_single_bit(index.value));
      if (index == status.commit) check_durable(node, index, disks);
    } else if (ghost_[place_of(index)].term != term) {
      findings_->violated(
          oracle::kCommitted,
          fmt::format("node {} commits entry {} of term {}; it was committed with term {}", node.value,
                      index.value, term.value, ghost_[place_of(index)].term.value));
      return;
    }
  }
  log.commit = status.commit;
}

void LogBook::trusts(NodeId node, LogIndex durable, const DiskImage& disk) const {
  const Term term = term_at(node, durable);
  const Term held = disk.term_at(durable);
  if (term == held) return;
  findings_->violated(
      oracle::kPromiseEarly,
      fmt::format("node {} considers entry {} (term {}) durable, but its disk {}", node.value, durable.value,
                  term.value,
                  held == Term{0} ? std::string("has no entry at that index")
                                  : fmt::format("has an entry of term {} at that index", held.value)));
}

/// Whether the folder that the member has lost had that entry, or was about to.
bool LogBook::held(NodeId member, LogIndex index, Term term) const {
  const auto has = [&](const std::vector<Term>& terms) {
    return place_of(index) < terms.size() && terms[place_of(index)] == term;
  };
  const Log& log = logs_[node_of(member).value];
  const auto lost = lost_logs_.find(member);
  return (log.member == member && has(log.terms)) || (lost != lost_logs_.end() && has(lost->second));
}

void LogBook::check_durable(NodeId node, LogIndex index, std::span<const DiskImage* const> disks) {
  const Term term = ghost_[place_of(index)].term;
  const auto holds = [&](NodeId voter) {
    const DiskImage& disk = *disks[node_of(voter).value - 1];
    if (disk.member_of(node_of(voter)) != voter) return held(voter, index, term);
    const bool is_there = disk.base().index > index || disk.term_at(index) == term;
    return is_there || (disk.is_old() && held(voter, index, term));
  };
  if (has_majority(members_of(node), holds)) return;
  findings_->violated(
      oracle::kCommitDurable,
      fmt::format("node {} committed entry {} (term {}), which is not durable on a majority of the voters",
                  node.value, index.value, term.value));
}

}  // namespace pawl::sim
