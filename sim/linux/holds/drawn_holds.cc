// Draws holds in the code that the programs run.
//
// A function gets breakpoints on its points once it has been entered. New code is held at some of its first
// visits. After that its points wait in pools, from which they are drawn and armed at a fixed rate. So a rare
// point is as likely as a hot one, and one that is never reached again stays armed and leaves the pool.

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "core/base/digest.h"
#include "sim/linux/base/pattern.h"
#include "sim/linux/holds/hold_plan.h"
#include "sim/linux/time/virtual_clock.h"

namespace pawl::sim::external {
namespace {

/// Of the time. Up to four hosts share it, because a request often passes several of them.
constexpr std::int64_t kHeldPercent = 40;
constexpr std::int64_t kSharingHostsMax = 4;
/// A burst of new code may exceed that by this.
constexpr std::int64_t kNewCodeTimeMax = 500 * kMillisecond;

// The cost is counted in stops at breakpoints. Finding live points and holding threads have a budget each,
// which grows with the programs' own system calls.
constexpr std::int64_t kFirstStops = 10'000;
constexpr std::int64_t kCallsPerStop = 4;
constexpr std::int64_t kStopsOfSmallProgram = 1'500;
constexpr std::int64_t kStopsPerHold = 4;
/// About half of the new points fire. They are paid for in advance, or the search would overshoot.
constexpr std::int64_t kPointsPerStop = 2;

/// In a larger file, the seed picks about so many functions, or twice or four times as many.
constexpr std::size_t kSampledFunctionsMin = 3'000;
/// The sample consists of whole pages, because each page with a breakpoint is copied.
constexpr std::uint64_t kSampledBlockSize = 4096;
/// Functions that were entered before the holds began get their breakpoints at this pace.
constexpr std::int64_t kPointsPerMillisecond = 200;
constexpr std::int64_t kPointsPerTickMax = 2'000;

/// Of a point's first visits, so many may be held. In a large program only one is.
constexpr std::uint32_t kFirstVisits = 6;
/// A burst of new code is half forgotten after this time.
constexpr std::int64_t kBurstHalfLife = 100 * kMillisecond;

class DrawnHolds final : public HoldPlan {
 public:
  explicit DrawnHolds(HoldSettings settings) : HoldPlan(std::move(settings)) {}

  void on_call() override {
    if (!may_hold() || ++calls_ % kCallsPerStop != 0) return;
    ++search_budget_;
    ++hold_budget_;
  }

  void on_entry(CodeFile& file, CodeFile::Function& function) override {
    --search_budget_;
    // In a large program the first functions to run must not use up the budget.
    if (may_hold() && (function.is_own ? search_budget_ > 0 : is_small()))
      plant({&file, &function}, true);
    else
      unplanted_[function.is_own ? 0 : 1].push_back({&file, &function});
  }

  std::optional<Due> on_visit(const Visit& visit) override {
    Point& point = points_.at(visit.where);
    const bool is_new = !point.was_pooled;
    const bool is_timed = !point.is_counted || point.was_pooled;
    if (point.visits++ > 0) --(is_new ? search_budget_ : hold_budget_);
    if (visit.uses_stack) return std::nullopt;
    const std::int64_t length = visit.has_company && hold_budget_ > 0 ? draw_length(point, visit) : 0;
    if (length > 0) hold_budget_ -= kStopsPerHold;
    if (length > 0 && gathers_ && !is_timed && point.gathers_until <= now())
      point.gathers_until = now() + length;
    if (!is_timed && (point.gathers_until > now() || (point.visits < kFirstVisits && is_small()))) {
      arm_for_next_turn(visit.where);
    } else {
      point.was_pooled = true;
      pools_[pool_of(point, visit)].push_back(visit.where);
    }
    if (length == 0) return std::nullopt;
    return Due{{{visit.where.file->name(), visit.where.address}, is_timed, is_timed ? tick() : point.visits},
               length};
  }

 private:
  struct Point {
    /// It has had a breakpoint since before its first visit.
    bool is_counted = false;
    bool is_own = false;
    bool was_pooled = false;
    std::uint32_t visits = 0;
    /// Until then, each thread that comes here waits with the one that is held.
    std::int64_t gathers_until = 0;
  };
  struct Function {
    CodeFile* file = nullptr;
    CodeFile::Function* function = nullptr;
  };
  /// The first three get the same share of the draws, although kOther is far larger. A process with one
  /// thread can race only in shared memory and at its calls, so the rest of its points get a small share.
  enum Pool : std::uint8_t { kShared, kOwn, kOther, kPrivate, kPoolCount };
  static constexpr std::int64_t kDrawsPerPrivateDraw = 8;

  /// So far the search has cost next to nothing.
  bool is_small() const { return search_budget_ > kFirstStops / sharers_ - kStopsOfSmallProgram; }

  std::int64_t draw(std::int64_t count) {
    const std::uint64_t bits = Hasher().add(settings().seed).add(++draws_).finish().low;
    return static_cast<std::int64_t>(bits % static_cast<std::uint64_t>(count));
  }
  template <class Item>
  Item take_any(std::vector<Item>& items) {
    std::swap(items[static_cast<std::size_t>(draw(std::ssize(items)))], items.back());
    const Item item = items.back();
    items.pop_back();
    return item;
  }

  void on_file(CodeFile& file) override {
    if (settings().mode == HoldSettings::Mode::DrawnAtPlaces) return add_places(file);
    std::vector<const CodeFile::Function*> wanted;
    for (const CodeFile::Function& function : file.functions())
      if (is_wanted(file, function)) wanted.push_back(&function);
    // A small program has all of its own functions, however large the libraries in it are.
    const bool has_few_own = std::cmp_less_equal(
        std::ranges::count(wanted, true, &CodeFile::Function::is_own), sampled_functions_);
    for (const CodeFile::Function* function : wanted) {
      const Digest lot = Hasher().add(settings().seed).add(function->begin / kSampledBlockSize).finish();
      if (lot.high % wanted.size() < sampled_functions_ || (has_few_own && function->is_own))
        breakpoints().add({&file, function->begin}, Breakpoints::kEntry);
    }
  }

  bool is_wanted(CodeFile& file, const CodeFile::Function& function) const {
    if (settings().patterns.empty()) return !function.is_runtime;
    const std::string_view symbol = file.names().symbol_at(function.begin);
    const std::string name = readable_name(std::string(symbol));
    return std::ranges::any_of(settings().patterns, [&](const std::string& pattern) {
      // Only Go's symbols say more than their names, by the path of their package.
      return contains_pattern(file.name(), pattern) || contains_pattern(name, pattern) ||
             (symbol.contains('/') && contains_pattern(symbol, pattern));
    });
  }

  void add_places(CodeFile& file) {
    for (const CodePlace& place : settings().places) {
      if (place.file != file.name() || file.point_at(place.offset) == nullptr) continue;
      points_[{&file, place.offset}].is_counted = true;
      if (may_hold()) arm({&file, place.offset});
    }
  }

  /// Returns the number of its points.
  std::int64_t plant(const Function& each, bool is_counted) {
    const std::vector<CodePoint>& points = each.file->points_of(*each.function);
    for (const CodePoint& point : points) {
      points_[{each.file, point.address}] = {.is_counted = is_counted, .is_own = each.function->is_own};
      arm({each.file, point.address});
    }
    search_budget_ -= std::ssize(points) / kPointsPerStop;
    return std::ssize(points);
  }

  static Pool pool_of(const Point& point, const Visit& visit) {
    return visit.is_shared ? kShared : !visit.has_threads ? kPrivate : point.is_own ? kOwn : kOther;
  }

  /// 0 if the visit is not held.
  std::int64_t draw_length(const Point& point, const Visit& visit) {
    if (point.gathers_until > now()) return (point.gathers_until - now()) / kMicrosecond * kMicrosecond;
    const bool is_new = !point.was_pooled;
    std::int64_t& time = is_new ? new_code_time_ : pool_time_;
    if (is_new ? time <= 0 || !holds_new_code(pool_of(point, visit)) : time < -4 * mean_) return 0;
    const std::int64_t length = (1 + draw(2 * mean_ / kMicrosecond)) * kMicrosecond;
    time -= length;
    // A burst does not fade while its thread is held.
    if (is_new) burst_at_ = std::max(burst_at_, now() + length);
    return length;
  }

  /// The nth visit of a burst is held with a chance of about 1/n, so a burst of any length gets a few holds.
  bool holds_new_code(Pool kind) {
    if (const std::int64_t half_lives = (now() - burst_at_) / kBurstHalfLife; half_lives > 0) {
      for (std::int64_t& burst : bursts_) burst >>= std::min<std::int64_t>(half_lives, 32);
      burst_at_ = now();
    }
    return draw(++bursts_[kind] + 2 * boldness_ + 8) < boldness_;
  }

  void on_tick(std::int64_t elapsed) override {
    if (elapsed == 0)
      for (const auto& [where, point] : points_) arm(where);
    std::int64_t room = std::min(kPointsPerTickMax, kPointsPerMillisecond * (1 + elapsed / kMillisecond));
    for (std::vector<Function>& functions : unplanted_)
      while (room > 0 && search_budget_ > 0 && !functions.empty())
        room -= 1 + plant(take_any(functions), false);
    std::int64_t pooled = 0;
    for (const std::vector<CodeAddress>& pool : pools_) pooled += std::ssize(pool);
    const std::int64_t earned = elapsed * kHeldPercent / 100 / sharers_;
    const std::int64_t for_new_code = std::min(earned / 4, kNewCodeTimeMax - new_code_time_);
    new_code_time_ += for_new_code;
    // Most points of a large pool are dead, so more of them must be drawn.
    pool_time_ = std::min(pool_time_ + earned - for_new_code, (4 + pooled / 50) * mean_);
    if (now() < draws_at_ || hold_budget_ <= 0) return;
    draws_at_ = now() + 5 * mean_;
    for (std::int64_t count = std::min(pooled, (pool_time_ + mean_ - 1) / mean_); count > 0;) {
      std::vector<CodeAddress>& pool =
          pools_[static_cast<std::size_t>(draw(kPrivate * kDrawsPerPrivateDraw + 1) / kDrawsPerPrivateDraw)];
      if (pool.empty()) continue;
      arm(take_any(pool));
      --count;
    }
  }

  std::uint64_t draws_ = 0;
  const std::int64_t sharers_ = std::min(settings().host_count, kSharingHostsMax);
  const std::int64_t mean_ = settings().mean_length;
  const std::int64_t boldness_ = std::int64_t{1} << draw(4);
  /// Some races need all threads that run the same code to stand between the same two instructions.
  const bool gathers_ = draw(2) == 0;
  const std::size_t sampled_functions_ = kSampledFunctionsMin << draw(3);
  std::map<CodeAddress, Point> points_;
  /// The program's own functions, and then the others.
  std::array<std::vector<Function>, 2> unplanted_;
  std::array<std::vector<CodeAddress>, kPoolCount> pools_;
  std::int64_t calls_ = 0;
  std::int64_t search_budget_ = kFirstStops / sharers_;
  std::int64_t hold_budget_ = kFirstStops / 3 / sharers_;
  /// How long threads may still be held.
  std::int64_t new_code_time_ = kNewCodeTimeMax;
  std::int64_t pool_time_ = 0;
  std::int64_t draws_at_ = 0;
  /// Visits to new code, by the pool of its kind.
  std::array<std::int64_t, kPoolCount> bursts_{};
  std::int64_t burst_at_ = 0;
};

}  // namespace

std::unique_ptr<HoldPlan> make_drawn_holds(HoldSettings settings) {
  return std::make_unique<DrawnHolds>(std::move(settings));
}

}  // namespace pawl::sim::external
