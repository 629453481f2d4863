#include "checker/transactions/atomic_view.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "checker/transactions/components.h"
#include "checker/transactions/links.h"

namespace pawl::checker {
namespace {

class AtomicViews {
 public:
  AtomicViews(const TransactionLog& log, Versions& versions, Level level)
      : log_(log), versions_(versions), level_(level) {}

  std::optional<Contradiction> find() && {
    for (std::span<const OutsideRead> left = versions_.reads; !left.empty() && !missed_;) {
      const auto is_own = [&](const OutsideRead& read) { return read.txn == left.front().txn; };
      const auto count = static_cast<std::size_t>(std::ranges::find_if_not(left, is_own) - left.begin());
      if (count > 1) look_at_reader(left.first(count));
      left = left.subspan(count);
    }
    if (missed_) return cycle_of_missed(*missed_);
    return shown_.empty() ? std::nullopt : find_cycle_of_registers();
  }

 private:
  /// A writer or a key, and the place of a read among those of its transaction.
  using Numbered = std::pair<std::uint32_t, std::size_t>;

  // Goes through the writer's steps or the reads, whichever are fewer, so that large transactions stay cheap.
  void look_at_reader(std::span<const OutsideRead> reads) {
    writers_.clear();
    keys_.clear();
    for (std::size_t i = 0; i < reads.size(); ++i) {
      keys_.emplace_back(reads[i].key, i);
      if (reads[i].version != kNoVersion) writers_.emplace_back(versions_[reads[i].version].writer, i);
    }
    std::ranges::sort(keys_);
    std::ranges::sort(writers_);
    writers_.erase(std::ranges::unique(writers_, {}, &Numbered::first).begin(), writers_.end());
    for (const auto& [writer, first] : writers_) {
      const std::size_t from = level_ == Level::ReadAtomic ? 0 : first;
      const auto steps = log_.steps_of(writer);
      if (steps.size() >= reads.size()) {
        for (const OutsideRead& read : reads.subspan(from)) compare(reads[first], read);
        continue;
      }
      for (const Step& step : steps) {
        if (!is_write(step)) continue;
        for (const auto& [key, at] : std::ranges::equal_range(keys_, step.key, {}, &Numbered::first)) {
          if (at >= from) compare(reads[first], reads[at]);
        }
      }
    }
  }

  // `read` must not be older than what the writer of `seen` wrote to its key.
  void compare(const OutsideRead& seen, const OutsideRead& read) {
    const TxnId writer = versions_[seen.version].writer;
    const auto all = versions_.of_key(read.key);
    const auto own = std::ranges::equal_range(all, writer, {}, &Version::writer);
    if (own.empty() || missed_) return;
    const VersionId last = versions_.first_of(read.key) + static_cast<VersionId>(own.end() - all.begin()) - 1;
    const bool is_list = versions_.keys[read.key].kind == KeyKind::List;
    if (is_list ? versions_.place(last) >= read.count : read.version == kNoVersion) {
      missed_ = std::vector<Hop>{{writer, read.txn, Reason::Read, seen.key},
                                 {read.txn, writer, Reason::Anti, read.key}};
    } else if (!is_list && read.version != last) {
      shown_.push_back({writer, versions_[read.version].writer, read.key, read.txn});
    }
  }

  Contradiction cycle_of_missed(const std::vector<Hop>& hops) const {
    Contradiction found = cycle_of(log_, versions_, hops, level_);
    // Of several reads of a register, this one is meant.
    if (versions_.keys[hops.back().key].kind == KeyKind::Register) found.cycle.back().before = kNoValue;
    return found;
  }

  std::optional<Contradiction> find_cycle_of_registers() {
    const auto hops = find_cycle(Graph(log_, versions_, shown_), relation_of(level_));
    if (!hops) return std::nullopt;
    Contradiction found = cycle_of(log_, versions_, *hops, level_);
    found.anomaly = Anomaly::FracturedRead;
    for (std::size_t i = 0; i < hops->size(); ++i) {
      const Hop& hop = (*hops)[i];
      if (hop.reason != Reason::WriteByReader) continue;
      const auto is_hop = [&](const Graph::ShownOrder& each) {
        return each.from == hop.from && each.to == hop.to && each.key == hop.key;
      };
      found.cycle[i].evidence = {std::ranges::find_if(shown_, is_hop)->reader};
      found.cycle[i].is_by_reader = true;
    }
    return found;
  }

  const TransactionLog& log_;
  Versions& versions_;
  Level level_;
  /// Of the current reader.
  std::vector<Numbered> writers_;
  std::vector<Numbered> keys_;
  /// A read that is older in every order of the writes.
  std::optional<std::vector<Hop>> missed_;
  std::vector<Graph::ShownOrder> shown_;
};

}  // namespace

std::optional<Contradiction> find_fractured_read(const TransactionLog& log, Versions& versions, Level level) {
  return AtomicViews(log, versions, level).find();
}

}  // namespace pawl::checker
