#include "checker/transactions/judge.h"

#include <algorithm>
#include <set>
#include <utility>

#include "checker/transactions/atomic_view.h"
#include "checker/transactions/components.h"
#include "checker/transactions/links.h"
#include "checker/transactions/serial_order.h"
#include "checker/transactions/smallest_contradiction.h"
#include "checker/transactions/verify.h"
#include "checker/transactions/why_no_order.h"
#include "checker/transactions/write_order.h"

namespace pawl::checker {
namespace {

constexpr Level kSerial[] = {Level::StrictSerializable, Level::SessionSerializable, Level::Serializable};
constexpr Level kStrongestFirst[] = {Level::StrictSerializable,       Level::SessionSerializable,
                                     Level::StrongSnapshotIsolation,  Level::Serializable,
                                     Level::SessionSnapshotIsolation, Level::SnapshotIsolation};

bool is_atomic_view(Level level) { return level == Level::MonotonicAtomicView || level == Level::ReadAtomic; }

class Judge {
 public:
  Judge(TransactionLog& log, const LevelPlan& plan)
      : log_(log), plan_(plan), versions_(log), graph_(log, versions_) {
    report_.standing.fill(Standing::Open);
  }

  LevelReport run() && {
    take(std::exchange(versions_.found, {}));
    if (report_.found.empty() && has_order(Level::StrictSerializable)) return std::move(report_);
    // What a level forbids the strongest one forbids as well, but for what the weakest one knows of lists
    // alone.
    const bool is_any = has_cycle(graph_, relation_of(Level::StrictSerializable));
    for (const Level level : all_levels()) {
      // A cycle of a weaker level is one of this as well.
      if (report_.of(level) != Standing::Open || is_atomic_view(level)) continue;
      if (is_any || level == Level::ReadUncommitted) look_for_cycle(level);
    }
    // What has no cycle most likely is of the strongest level, and then nothing is left to be asked of the
    // others.
    const bool tries_weaker_first = is_any || plan_.first != Level::StrictSerializable;
    if (tries_weaker_first) find_weaker_orders();
    settle_simple();
    // They are cheap, but a stronger level that holds makes them needless.
    if (is_atomic_view(plan_.first) || report_.of(Level::SnapshotIsolation) == Standing::Refuted)
      settle_atomic_views();
    settle_open();
    if (!tries_weaker_first) find_weaker_orders();
    settle_atomic_views();
    return std::move(report_);
  }

 private:
  void take(std::vector<Contradiction> all) {
    std::ranges::sort(all, [](const Contradiction& a, const Contradiction& b) {
      return a.refutes != b.refutes ? a.refutes < b.refutes : a.anomaly < b.anomaly;
    });
    for (Contradiction& each : all) keep(std::move(each));
  }

  void keep(Contradiction found) {
    if (!verify_contradiction(log_, found)) {
      ++report_.rejected_count;
      // Our own mistake: nothing is claimed of these levels.
      for (const Level level : all_levels()) {
        if (implies(level, found.refutes)) is_doubtful_[static_cast<std::size_t>(level)] = true;
      }
      return;
    }
    tell(std::move(found));
  }

  void tell(Contradiction found) {
    report_.settle(found.refutes, Standing::Refuted);
    const auto place = std::ranges::upper_bound(report_.found, found.refutes, {}, &Contradiction::refutes);
    report_.found.insert(place, std::move(found));
  }

  void look_for_cycle(Level level) {
    const auto hops = find_cycle(graph_, relation_of(level));
    if (!hops) return;
    keep(cycle_of(log_, versions_, *hops, level));
  }

  bool has_order(Level level) {
    auto order = find_order(log_, versions_, graph_, relation_of(level));
    if (!order || !verify_order(log_, *order, level)) return false;
    accept(level, std::move(*order));
    return true;
  }

  void find_weaker_orders() {
    for (const Level level : kSerial) {
      if (report_.of(level) == Standing::Open && level != Level::StrictSerializable) has_order(level);
    }
  }

  void accept(Level level, std::vector<TxnId> order) {
    report_.settle(level, Standing::Holds);
    report_.order = std::move(order);
    report_.order_level = level;
  }

  // No cycle of what is known. Where nothing else is to be known, that is enough.
  void settle_simple() {
    for (const Level level : all_levels()) {
      const bool needs_order = is_atomic_view(level) || implies(level, Level::Serializable) ||
                               (implies(level, Level::SnapshotIsolation) && graph_.has_open_order());
      if (report_.of(level) == Standing::Open && !is_doubtful(level) && !versions_.has_opaque && !needs_order)
        report_.settle(level, Standing::Holds);
    }
  }

  void settle_atomic_views() {
    for (const Level level : {Level::ReadAtomic, Level::MonotonicAtomicView}) {
      if (report_.of(level) != Standing::Open || is_doubtful(level) || !searched_.insert(level).second)
        continue;
      auto fractured = find_fractured_read(log_, versions_, level);
      if (!fractured) {
        if (!versions_.has_opaque) report_.settle(level, Standing::Holds);
        continue;
      }
      // It takes the place of one of its kind that refutes only a stronger level.
      const Anomaly anomaly = fractured->anomaly;
      keep(std::move(*fractured));
      if (report_.of(level) != Standing::Refuted) continue;
      std::erase_if(report_.found, [&](const Contradiction& each) {
        return each.anomaly == anomaly && each.refutes > level;
      });
    }
  }

  // Looks for an order of all writes.
  void settle_open() {
    if (std::ranges::find(report_.standing, Standing::Open) == report_.standing.end()) return;
    std::vector<TxnId> members;
    for (TxnId txn = 0; txn < log_.all.size(); ++txn) {
      if (versions_.is_committed[txn]) members.push_back(txn);
    }
    if (implies(plan_.first, Level::SnapshotIsolation)) {
      try_real_time(members);
      settle_by_order(members, plan_.first);
    }
    // Failing that, a stronger level that holds or a weaker one that is refuted decides it.
    const auto is_related = [&](Level level) {
      return implies(level, plan_.first) || implies(plan_.first, level);
    };
    for (const Level level : kStrongestFirst) {
      if (report_.of(plan_.first) == Standing::Open && is_related(level)) settle_by_order(members, level);
    }
    if (plan_.on_decided && report_.of(plan_.first) != Standing::Open) plan_.on_decided(report_);
    settle_others(members);
  }

  // Real time leaves the fewest orders to try, and an order that keeps it proves the weaker level too.
  void try_real_time(std::span<const TxnId> members) {
    const Level timed = implies(plan_.first, Level::Serializable) ? Level::StrictSerializable
                                                                  : Level::StrongSnapshotIsolation;
    const auto is_open = [&](Level level) { return report_.of(level) == Standing::Open; };
    if (timed == plan_.first || !is_open(plan_.first) || !is_open(timed) || is_doubtful(timed)) return;
    const WriteOrder found = order_writes(log_, versions_, members, timed, limits_);
    if (found.answer == WriteOrder::Answer::Found) settle_by(found, members, timed);
  }

  void settle_others(std::span<const TxnId> members) {
    constexpr std::size_t kShortHistory = 200;
    constexpr std::uint64_t kBriefWork = std::uint64_t{1} << 22;
    if (!plan_.wants_others) {
      if (members.size() > kShortHistory) return;
      limits_.work_max = kBriefWork;
    }
    limits_.is_over = plan_.is_over;
    for (const Level level : kStrongestFirst) {
      if (plan_.is_over && plan_.is_over()) return;
      settle_by_order(members, level);
    }
  }

  void settle_by_order(std::span<const TxnId> members, Level level) {
    if (report_.of(level) != Standing::Open || is_doubtful(level) || !searched_.insert(level).second) return;
    WriteOrderLimits near_real_time = limits_;
    near_real_time.stray_max = 1000;
    // Most histories of a level without real time are near it all the same.
    constexpr std::size_t kMany = 4000;
    if (members.size() > kMany && !relation_of(level).has_time)
      settle_by(order_writes(log_, versions_, members, level, near_real_time), members, level);
    if (report_.of(level) == Standing::Open)
      settle_by(order_writes(log_, versions_, members, level, limits_), members, level);
  }

  void settle_by(const WriteOrder& found, std::span<const TxnId> members, Level level) {
    if (found.answer == WriteOrder::Answer::Impossible) {
      refute(smallest_contradiction(log_, versions_, members, found.near, level), level);
    } else if (found.answer == WriteOrder::Answer::Found && implies(level, Level::Serializable)) {
      std::vector<TxnId> order;
      for (const Moment& moment : found.order) order.push_back(moment.txn);
      if (verify_order(log_, order, level)) accept(level, std::move(order));
    } else if (found.answer == WriteOrder::Answer::Found && verify_snapshots(log_, found.order, level)) {
      report_.settle(level, Standing::Holds);
    }
  }

  // What contradicts this level may contradict a weaker one.
  void refute(std::vector<TxnId> few, Level strong) {
    if (!verify_no_order(log_, few, strong)) add_witnesses(few);
    for (const Level level : all_levels()) {
      if (report_.of(level) != Standing::Open || !implies(strong, level)) continue;
      if (!verify_no_order(log_, few, level)) continue;
      // Of those that have no order the ones that contradict the weakest level are enough.
      std::erase_if(report_.found, [&](const Contradiction& each) {
        return each.anomaly == Anomaly::NoOrder && implies(each.refutes, level);
      });
      tell({.anomaly = Anomaly::NoOrder,
            .refutes = level,
            .transactions = few,
            .steps = why_no_order(log_, versions_, few, level)});
    }
  }

  // Those that read in which order lists grew.
  void add_witnesses(std::vector<TxnId>& few) const {
    std::set<TxnId> all(few.begin(), few.end());
    for (const TxnId txn : few) {
      for (const Step& step : log_.steps_of(txn)) {
        const KeyState& key = versions_.keys[step.key];
        if (step.kind == StepKind::Append && key.order_count > 0) all.insert(key.longest_reader);
      }
    }
    few.assign(all.begin(), all.end());
  }

  bool is_doubtful(Level level) const { return is_doubtful_[static_cast<std::size_t>(level)]; }

  TransactionLog& log_;
  const LevelPlan& plan_;
  WriteOrderLimits limits_;
  Versions versions_;
  Graph graph_;
  LevelReport report_;
  std::set<Level> searched_;
  std::array<bool, kLevelCount> is_doubtful_{};
};

}  // namespace

const Contradiction* LevelReport::refutation_of(Level level) const {
  const auto refutes = [&](const Contradiction& each) { return implies(level, each.refutes); };
  // A cycle says more than that there is no order.
  auto first = std::ranges::find_if(
      found, [&](const Contradiction& each) { return refutes(each) && each.anomaly != Anomaly::NoOrder; });
  if (first == found.end()) first = std::ranges::find_if(found, refutes);
  return first == found.end() ? nullptr : &*first;
}

std::vector<Level> LevelReport::strongest_holding() const {
  std::vector<Level> all;
  for (const Level level : all_levels()) {
    const auto is_above = [&](Level other) {
      return other != level && implies(other, level) && of(other) == Standing::Holds;
    };
    if (of(level) == Standing::Holds && std::ranges::none_of(all_levels(), is_above)) all.push_back(level);
  }
  return all;
}

std::vector<Level> LevelReport::weakest_refuted() const {
  std::vector<Level> all;
  for (const Level level : all_levels()) {
    const auto is_below = [&](Level other) {
      return other != level && implies(level, other) && of(other) == Standing::Refuted;
    };
    if (of(level) == Standing::Refuted && std::ranges::none_of(all_levels(), is_below)) all.push_back(level);
  }
  return all;
}

void LevelReport::settle(Level level, Standing to) {
  for (const Level other : all_levels()) {
    const bool follows = to == Standing::Holds ? implies(level, other) : implies(other, level);
    if (follows) standing[static_cast<std::size_t>(other)] = to;
  }
}

LevelReport judge_transactions(TransactionLog& log) { return judge_transactions(log, {}); }

LevelReport judge_transactions(TransactionLog& log, const LevelPlan& plan) { return Judge(log, plan).run(); }

}  // namespace pawl::checker
