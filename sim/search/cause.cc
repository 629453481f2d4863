#include "sim/search/cause.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>
#include <set>
#include <utility>

#include "sim/trace/trace_lines.h"

namespace pawl::sim {
namespace {

/// Seeds of branches are far from those that people type.
constexpr std::uint64_t kBranchSeeds = 0x6272616e63680000U;
/// Fewer would say nothing.
constexpr std::uint64_t kPointsMin = 4;
constexpr std::uint64_t kBranchesMin = 6;
/// Beside the branches. Those may also take longer than the failing run.
constexpr std::uint64_t kOtherRuns = 3;
constexpr double kCostMargin = 1.25;

class CauseSearch {
 public:
  explicit CauseSearch(const CauseSettings& settings) : settings_(settings), trials_(settings.trials) {}

  std::expected<Cause, std::string> search() {
    Story story;
    RunSettings timed;
    timed.story = &story;
    timed.progress = [&](const RunProgress& progress) {
      if (progress.stage == RunProgress::Stage::Event) event_times_.push_back(progress.at);
    };
    const double spent_before = trials_.spent();
    const RunResult failing = trials_.run(settings_.start, timed);
    if (!failing.violation) return std::unexpected("the run has no violation: there is nothing to explain");
    cause_.violation = *failing.violation;
    cause_.failure = failure_of(*failing.violation);
    // The checker says only in the end that a run went wrong long before.
    const std::uint64_t step = failing.violation->step;
    const std::uint64_t last = step > 0 ? std::min(step, failing.events) : failing.events;
    fit_into_time(last, trials_.spent() - spent_before);
    note_faults(story);
    trials_.assure_runs(1);
    look_around(last);
    narrow_down();
    if (cause_.has_jump) cause_.lines = trace_between(cause_.before_jump.event, cause_.after_jump.event);
    cause_.was_cut_short = trials_.is_over() && !is_certain() &&
                           (!cause_.has_jump || cause_.after_jump.event - cause_.before_jump.event > 1);
    cause_.runs = trials_.run_count();
    return std::move(cause_);
  }

 private:
  /// `run_cost` is the share of the time that one run takes.
  void fit_into_time(std::uint64_t events, double run_cost) {
    const auto cost = [&] {
      const std::uint64_t halvings = std::bit_width(events / point_count_);
      return kCostMargin * run_cost *
             static_cast<double>((point_count_ + halvings) * branch_count_ + kOtherRuns);
    };
    while (cost() > 1 && point_count_ > kPointsMin) --point_count_;
    while (cost() > 1 && branch_count_ > kBranchesMin) --branch_count_;
    // A few runs do more at the faults than on a grid.
    if (cost() > 1) point_count_ = 1;
  }

  /// The moments just before and after a fault has struck are the likeliest to decide.
  void note_faults(const Story& story) {
    for (const Story::Fault& fault : story.faults()) {
      const auto [first, end] = std::ranges::equal_range(event_times_, fault.from);
      fault_events_.insert(static_cast<std::uint64_t>(first - event_times_.begin()));
      fault_events_.insert(static_cast<std::uint64_t>(end - event_times_.begin()));
    }
  }

  SimTime time_of(std::uint64_t event) const {
    return event == 0 || event_times_.empty() ? SimTime{}
                                              : event_times_[std::min(event, event_times_.size()) - 1];
  }

  /// Points from the start of the run to the violation, at which the failure is certain.
  void look_around(std::uint64_t last) {
    const std::uint64_t count = std::min(point_count_, last);
    for (std::uint64_t i = 0; i < count && !(i > 0 && trials_.is_over()); ++i) add(judge(last * i / count));
    add({last, time_of(last), branch_count_, branch_count_});
  }

  /// Every branch has failed, so there is no rise to look for.
  bool is_certain() const {
    return cause_.points.size() > 1 && std::ranges::all_of(cause_.points, [](const CausePoint& point) {
             return point.failures == point.branches;
           });
  }

  /// The places of two points whose confidence intervals lie apart, with no such pair within them. Of
  /// several, it is the one with the greatest rise.
  std::optional<std::pair<std::size_t, std::size_t>> find_jump() const {
    const std::vector<CausePoint>& points = cause_.points;
    std::optional<std::pair<std::size_t, std::size_t>> best;
    const auto rise = [&](const auto& pair) {
      return points[pair.second].share() - points[pair.first].share();
    };
    std::size_t first_unused = 0;
    for (std::size_t after = 1; after < points.size(); ++after)
      for (std::size_t before = after; before-- > first_unused;) {
        if (bounds_of(points[before]).high >= bounds_of(points[after]).low) continue;
        if (!best || rise(std::pair(before, after)) > rise(*best)) best = {before, after};
        first_unused = before + 1;
      }
    return best;
  }

  /// Halves the piece of the jump in which the share rises most, until it is one step.
  void narrow_down() {
    for (auto jump = find_jump(); jump; jump = find_jump()) {
      cause_.has_jump = true;
      cause_.before_jump = cause_.points[jump->first];
      cause_.after_jump = cause_.points[jump->second];
      const std::size_t place = steepest(jump->first, jump->second);
      const std::uint64_t from = cause_.points[place].event;
      const std::uint64_t to = cause_.points[place + 1].event;
      if (to - from <= 1 || trials_.is_over()) return;
      const std::size_t known = cause_.points.size();
      const std::vector<std::uint64_t> at_faults(fault_events_.upper_bound(from),
                                                 fault_events_.lower_bound(to));
      add(judge(at_faults.empty() ? from + (to - from) / 2 : at_faults[at_faults.size() / 2]));
      if (cause_.points.size() == known) return;
    }
  }

  /// The place of the point behind which the share rises most, among those of [from, to).
  std::size_t steepest(std::size_t from, std::size_t to) const {
    std::size_t best = from;
    const auto rise = [&](std::size_t i) { return cause_.points[i + 1].share() - cause_.points[i].share(); };
    for (std::size_t i = from; i < to; ++i)
      if (rise(i) > rise(best)) best = i;
    return best;
  }

  CausePoint judge(std::uint64_t event) {
    std::vector<Trial> branches(branch_count_, settings_.start);
    for (Trial& branch : branches) branch.branch = Branch{event, kBranchSeeds + next_seed_++};
    CausePoint point{event, time_of(event), 0, 0};
    point.failures = trials_.all_failing(branches, cause_.failure, kEventsMax).size();
    // Those that were not made in time are not counted.
    point.branches = trials_.made();
    return point;
  }

  void add(const CausePoint& point) {
    if (point.branches == 0) return;
    const auto place = std::ranges::lower_bound(cause_.points, point.event, {}, &CausePoint::event);
    if (place != cause_.points.end() && place->event == point.event) return;
    cause_.points.insert(place, point);
    if (settings_.show) settings_.show(cause_.points.size());
  }

  /// What happened in the events behind the first `from`, up to `to`.
  std::vector<std::string> trace_between(std::uint64_t from, std::uint64_t to) {
    constexpr std::size_t kLinesMax = 200;
    std::vector<std::string> lines;
    std::uint64_t events = 0;
    RunSettings more;
    more.events_max = to;
    more.progress = [&](const RunProgress& progress) {
      if (progress.stage == RunProgress::Stage::Start) events = 0;
      if (progress.stage == RunProgress::Stage::Event) ++events;
    };
    more.trace = [&](const std::string& line) {
      if (events > from) lines.push_back(line);
    };
    trials_.run(settings_.start, more);
    if (to - from > 1 && lines.size() > kLinesMax / 10)
      std::erase_if(lines, [](const std::string& line) { return !is_fault_line(line); });
    if (lines.size() > kLinesMax) lines.resize(kLinesMax);
    return lines;
  }

  const CauseSettings& settings_;
  Trials trials_;
  Cause cause_;
  std::uint64_t point_count_ = std::max<std::uint64_t>(settings_.point_count, 1);
  std::uint64_t branch_count_ = settings_.branch_count;
  std::vector<SimTime> event_times_;
  std::set<std::uint64_t> fault_events_;
  std::uint64_t next_seed_ = 0;
};

}  // namespace

ShareBounds bounds_of(const CausePoint& point) {
  if (point.branches == 0) return {};
  constexpr double kZ = 1.96;
  const auto n = static_cast<double>(point.branches);
  const double share = point.share();
  const double middle = (share + kZ * kZ / (2 * n)) / (1 + kZ * kZ / n);
  const double half = kZ / (1 + kZ * kZ / n) * std::sqrt(share * (1 - share) / n + kZ * kZ / (4 * n * n));
  return {std::max(0.0, middle - half), std::min(1.0, middle + half)};
}

std::expected<Cause, std::string> find_cause(const CauseSettings& settings) {
  return CauseSearch(settings).search();
}

}  // namespace pawl::sim
