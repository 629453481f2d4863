#include "sim/search/hush.h"

#include <algorithm>
#include <array>
#include <bit>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/choice/fault_choices.h"
#include "sim/choice/stream.h"
#include "sim/search/hold_places.h"

namespace pawl::sim {
namespace {

/// Something that can be quiet: a label in all streams of a kind, or one choice of a stream that is the only
/// one of its kind, as the run's knobs are.
struct Unit {
  std::string streams;
  std::string label;
  bool is_one_choice = false;
  std::uint64_t number = 0;
  /// Of a single choice: what it was in the run that failed, and what it is in a quiet one.
  std::uint64_t value = 0;
  std::uint64_t quiet = 0;
  /// How many choices of it were not quiet.
  std::uint64_t lively = 0;
  /// Of a label: it is more than yes or no.
  bool is_range = false;
};

/// `link.1-2` is one of many `link.*`; `knobs` stands alone.
std::string kind_of(const std::string& stream) {
  const std::size_t dot = stream.find('.');
  return dot == std::string::npos ? stream : stream.substr(0, dot + 1) + '*';
}

/// All units of the run: what stands alone first, because it decides most (faults, sizes); then what there
/// is most of.
std::vector<Unit> units_of(const Recording& recording) {
  std::vector<Unit> units;
  std::map<std::pair<std::string, std::string>, std::uint64_t> lively;
  std::set<std::string> ranges;
  for (const auto& [stream, choices] : recording) {
    const std::string kind = kind_of(stream);
    for (const Choice& choice : choices) {
      const std::uint64_t count = choice.is_quiet() ? 0 : 1;
      if (choice.number == 0 && choice.count > 2) ranges.insert(choice.label);
      if (kind == stream)
        units.push_back({stream, choice.label, true, choice.number, choice.value, choice.quiet, count});
      else
        lively[{kind, choice.label}] += count;
    }
  }
  for (const auto& [name, count] : lively)
    units.push_back({name.first, name.second, false, 0, 0, 0, count, ranges.contains(name.second)});
  const auto place = [](const Unit& unit) {
    return std::tuple(!unit.is_one_choice, ~unit.lively, std::string_view(unit.streams),
                      std::string_view(unit.label), unit.number);
  };
  std::ranges::sort(units, {}, place);
  return units;
}

/// What only moves events by microseconds. It is most of a run, few failures need it, and while it is there
/// no other choice can be left out without changing all that follows.
bool is_jitter(const Unit& unit) {
  constexpr std::array<std::string_view, 14> kLabels{
      "net.delay",  "wire.delay", "wire.reply_delay", "host.gather", "host.turn_us",
      "host.late",  "disk.sync",  "disk.partial",     "disk.batch",  "clock.zero",
      "client-key", "thread",     "thread.preempt",   "entropy"};
  return std::ranges::count(kLabels, unit.label) > 0;
}

/// How seldom a label is anything but quiet: once in so many times.
constexpr std::uint64_t kNever = 0;

/// A walk towards quiet: each try makes some units quieter, chosen by lot, and where a run fails in the same
/// way, the walk goes on from its rates. Most tries keep the seed, so their faults come as they came;
/// the others begin anew. No unit is ever judged by a number of runs, so this works for failures that come in
/// one run of hundreds, too: what they need is seldom left out by a run that fails, and what only hid them is
/// soon gone.
class HushedSearch {
 public:
  HushedSearch(Trials& trials, std::uint64_t& next_seed, Smallest& smallest)
      : trials_(trials), next_seed_(next_seed), smallest_(smallest) {
    stand_at_smallest();
  }

  void search() {
    // From there on leaving out is quicker.
    const std::uint64_t enough = std::min(kFew, smallest_.size() / 2);
    std::uint64_t in_vain = 0;
    for (std::uint64_t round = 1; !trials_.is_over() && smallest_.size() > enough; ++round) {
      in_vain = (round % 4 == 2 ? look_for_sooner() : step()) ? 0 : in_vain + kBatch;
      if (in_vain > std::min(kUnlucky, smallest_.size() * smallest_.size() / 2)) return;
    }
  }

 private:
  static constexpr std::uint64_t kBatch = 8;
  static constexpr std::uint64_t kUnlucky = 2000;
  static constexpr std::uint64_t kFew = 50;
  static constexpr std::uint64_t kRarest = 1U << 16U;
  using Rates = std::vector<std::uint64_t>;
  /// Labels that are made steady, beside those that the smallest run has.
  using Steady = std::map<std::string, std::uint64_t>;

  void stand_at_smallest() {
    seed_ = smallest_.seed;
    units_ = units_of(smallest_.recording);
    one_in_.assign(units_.size(), 1);
    for (std::size_t i = 0; i < units_.size(); ++i) {
      for (const ChoiceList::Hush& hush : smallest_.hushed)
        if (hush.streams == units_[i].streams && hush.label == units_[i].label) one_in_[i] = hush.one_in;
      if (units_[i].lively == 0) one_in_[i] = kNever;
    }
    counted_at_ = one_in_;
    steady_.clear();
  }

  /// About how many choices of the unit are not quiet where the walk stands.
  std::uint64_t noise_of(std::size_t i) const {
    return one_in_[i] == kNever ? 0 : units_[i].lively * counted_at_[i] / one_in_[i];
  }

  ChoiceList list_of(const Rates& one_in, const Steady& steady) const {
    ChoiceList list{ChoiceList::Rule::Partial, {}, {}};
    for (std::size_t i = 0; i < units_.size(); ++i) {
      const Unit& unit = units_[i];
      if (!unit.is_one_choice && one_in[i] != 1) list.hushed.push_back({unit.streams, unit.label, one_in[i]});
      // A world in which it failed once is one in which it fails more often than in others.
      if (unit.is_one_choice)
        list.streams[unit.streams].insert(
            {{unit.label, unit.number}, {one_in[i] == kNever ? unit.quiet : unit.value, 0}});
    }
    for (const auto& [label, value] : steady) list.streams[kSteady][{label, 0}] = {value, 0};
    keep_hold_places(smallest_, list);
    return list;
  }

  /// A run's size is in its loud labels, its story in those that are seldom asked. So of the labels above
  /// some loudness nearly all, half or a few become quieter, and of the other units hardly any.
  Rates quieter(Stream& lots) const {
    Rates rates = one_in_;
    const bool hushes_jitter = lots.choose("jitter", 3) != 0;
    // A plainer world makes all later tries quicker.
    const bool is_plainer = lots.choose("plainer", 3) == 0;
    std::uint64_t loudest = 1;
    for (std::size_t i = 0; i < units_.size(); ++i) {
      if (hushes_jitter && is_jitter(units_[i])) rates[i] = kNever;
      if (is_plainer && units_[i].is_one_choice && lots.choose("knob", 3) == 0) rates[i] = kNever;
      if (rates[i] != kNever) loudest = std::max(loudest, noise_of(i));
    }
    if (rates != one_in_ && lots.choose("more", 2) == 0) return rates;
    const std::uint64_t loud = std::max<std::uint64_t>(
        1, (loudest / 2) >>
               lots.lesser("loud", {0, static_cast<std::int64_t>(std::bit_width(loudest))}, Quiet::Least));
    constexpr std::array<std::uint64_t, 4> kSixteenths{15, 12, 8, 3};
    const std::uint64_t share = kSixteenths[lots.choose("share", kSixteenths.size())];
    const std::uint64_t of_others = lots.choose("others", 3);
    const bool thins = lots.choose("thins", 2) == 0;
    for (std::size_t i = 0; i < units_.size(); ++i) {
      if (rates[i] == kNever || lots.choose("unit", 16) >= (noise_of(i) > loud ? share : of_others)) continue;
      const bool is_rarer =
          thins && !units_[i].is_one_choice && rates[i] < kRarest && lots.choose("rarer", 4) != 0;
      rates[i] = is_rarer ? rates[i] * std::max<std::uint64_t>(2, noise_of(i) / loud) : kNever;
    }
    return rates;
  }

  /// A quiet run has the least load and the rarest faults. A failure that needs more of them seldom needs
  /// them to vary: so what `rates` hush may stay at another value, mostly the middle one.
  Steady steadier(const Rates& rates, Stream& lots) const {
    Steady steady = steady_;
    const std::uint64_t quarters = lots.choose("steadies", 4);
    for (std::size_t i = 0; i < units_.size(); ++i) {
      if (!units_[i].is_range || noise_of(i) < 3 || rates[i] == one_in_[i] ||
          lots.choose("steady", 4) >= quarters)
        continue;
      steady[units_[i].label] = lots.choose("middle", 2) == 0 ? 3 : 1 + lots.choose("value", kSteadyMost);
    }
    return steady;
  }

  /// Mostly without jitter; half of the time in a world that is drawn anew, for this one may be among the
  /// dearest.
  ChoiceList list_for_sooner(Stream& lots) const {
    Rates rates = one_in_;
    const bool hushes_jitter = lots.choose("jitter", 4) != 0;
    for (std::size_t i = 0; i < units_.size(); ++i)
      if (hushes_jitter && is_jitter(units_[i])) rates[i] = kNever;
    ChoiceList list = list_of(rates, steady_);
    if (lots.choose("anew", 2) == 0)
      std::erase_if(list.streams, [](const auto& each) { return each.first != kSteady; });
    return list;
  }

  /// Fresh seeds, for a failure that takes fewer events. False: that brought nothing.
  bool look_for_sooner() {
    std::vector<Trial> trials;
    for (std::uint64_t i = 0; i < kBatch; ++i) {
      Stream lots(++next_seed_, "hush");
      trials.push_back(trial_of(list_for_sooner(lots), next_seed_));
    }
    const auto found = trials_.first_failing(trials, smallest_.failure, smallest_.result.events * 3 / 4);
    if (!found || !keep_if_smaller(trials_, trials[*found], smallest_)) return false;
    stand_at_smallest();
    return true;
  }

  /// Tries some ways to go on, and takes the first that still fails. False: that brought nothing.
  bool step() {
    std::vector<Trial> trials;
    std::vector<Rates> rates;
    std::vector<Steady> steady;
    for (std::uint64_t i = 0; i < kBatch; ++i) {
      Stream lots(++next_seed_, "hush");
      rates.push_back(quieter(lots));
      steady.push_back(steadier(rates.back(), lots));
      const bool is_alike =
          i % 4 != 3 && rates.back() != one_in_ && tried_.emplace(seed_, rates.back()).second;
      trials.push_back(trial_of(list_of(rates.back(), steady.back()), is_alike ? seed_ : next_seed_));
    }
    const auto found = trials_.first_failing(trials, smallest_.failure, events_allowed(smallest_));
    if (!found) return false;
    if (keep_if_smaller(trials_, trials[*found], smallest_)) {
      stand_at_smallest();
      return true;
    }
    seed_ = trials[*found].seed;
    steady_ = steady[*found];
    return std::exchange(one_in_, rates[*found]) != rates[*found];
  }

  Trials& trials_;
  std::uint64_t& next_seed_;
  Smallest& smallest_;
  /// Of the run at which the walk stands.
  std::uint64_t seed_ = 0;
  std::vector<Unit> units_;
  /// Of each unit: now, and when its choices were counted.
  Rates one_in_;
  Rates counted_at_;
  Steady steady_;
  std::set<std::pair<std::uint64_t, Rates>> tried_;
};

}  // namespace

void remove_noise(Trials& trials, Smallest& smallest) {
  const auto attempt = [&](ChoiceList fewer) {
    if (fewer.size() == smallest.size()) return false;
    const std::vector<Trial> trial{trial_of(std::move(fewer))};
    return trials.first_failing(trial, smallest.failure, events_allowed(smallest)) &&
           keep_if_smaller(trials, trial.front(), smallest);
  };
  const auto without_streams = [&](bool keeps_clients) {
    ChoiceList fewer = smallest.choices;
    std::erase_if(fewer.streams, [&](const auto& stream) {
      return stream.first.contains('.') && !stream.first.starts_with(kFaultStreamPrefix) &&
             !(keeps_clients && stream.first.starts_with("client."));
    });
    return fewer;
  };
  // The clients of real programs choose their operations, which are removed later.
  if (attempt(without_streams(trials.are_runs_costly()))) return;
  ChoiceList without_jitter = smallest.choices;
  for (auto& [stream, choices] : without_jitter.streams)
    std::erase_if(choices, [](const auto& choice) { return is_jitter({{}, choice.first.label}); });
  attempt(std::move(without_jitter));
}

void search_hushed(Trials& trials, std::uint64_t& next_seed, Smallest& smallest) {
  HushedSearch(trials, next_seed, smallest).search();
}

}  // namespace pawl::sim
