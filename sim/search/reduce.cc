#include "sim/search/reduce.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/choice/fault_choices.h"
#include "sim/run/needs.h"
#include "sim/search/whole_faults.h"

namespace pawl::sim {
namespace {

using Name = ChoiceName;

std::vector<Name> names_of(const ChoiceList& list) {
  std::vector<Name> names;
  for (const auto& [stream, choices] : list.streams)
    for (const auto& [place, made] : choices) names.emplace_back(stream, place);
  return names;
}

void erase(ChoiceList& list, const Name& name) {
  const auto stream = list.streams.find(name.first);
  // Without that choice the list would be shorter, but the run would have all its needs again.
  if (stream == list.streams.end() || name.second.label == kOnlyListedNeeds) return;
  stream->second.erase(name.second);
  if (stream->second.empty()) list.streams.erase(stream);
}

/// What is left out together.
using Chunk = std::vector<Name>;

ChoiceList without(const Chunk& chunk, const Smallest& smallest) {
  ChoiceList fewer = smallest.choices;
  std::set<std::string> with_fewer_faults;
  for (const Name& name : chunk) {
    erase(fewer, name);
    if (name.second.label == kFaultStrikesLabel) with_fewer_faults.insert(name.first);
  }
  for (const std::string& stream : with_fewer_faults) renumber_after_removal(stream, smallest, fewer);
  return fewer;
}

/// Tries to leave out each of the chunks, in order, until `removals_max` are gone; returns whether any could
/// be.
bool leave_out_each(Trials& trials, const std::vector<Chunk>& chunks, Smallest& smallest,
                    std::size_t removals_max = SIZE_MAX) {
  std::size_t removals = 0;
  for (std::size_t begin = 0; begin < chunks.size() && removals < removals_max && !trials.is_over();) {
    // So many at once that no job waits, and few are made for nothing.
    std::vector<Trial> window;
    std::vector<std::size_t> places;
    std::size_t i = begin;
    for (; i < chunks.size() && window.size() < trials.job_count(); ++i) {
      ChoiceList fewer = without(chunks[i], smallest);
      if (fewer.size() == smallest.size()) continue;
      window.push_back(trial_of(std::move(fewer)));
      places.push_back(i);
    }
    const auto found = trials.first_failing(window, smallest.failure, events_allowed(smallest));
    begin = found ? places[*found] + 1 : i;
    if (found && keep_if_smaller(trials, window[*found], smallest)) ++removals;
  }
  return removals > 0;
}

/// Joins each `count` neighbours.
std::vector<Chunk> joined(const std::vector<Chunk>& units, std::size_t count) {
  std::vector<Chunk> chunks;
  for (std::size_t i = 0; i < units.size(); ++i) {
    if (i % count == 0) chunks.emplace_back();
    chunks.back().insert(chunks.back().end(), units[i].begin(), units[i].end());
  }
  return chunks;
}

/// Leaves out halves of the units, then quarters and so on. The failure is known to need at least one.
void leave_out_stretches(Trials& trials, const std::function<std::vector<Chunk>()>& units_of,
                         Smallest& smallest) {
  for (std::size_t size = SIZE_MAX; size > 1 && !trials.is_over();) {
    const std::vector<Chunk> units = units_of();
    if (units.size() <= 1) return;
    size = (std::min(size, units.size()) + 1) / 2;
    const std::vector<Chunk> chunks = joined(units, size);
    leave_out_each(trials, chunks, smallest, chunks.size() - 1);
  }
}

/// One chunk for each value of `key_of`.
template <class KeyOf>
std::vector<Chunk> chunks_by(const ChoiceList& list, const KeyOf& key_of) {
  std::map<std::string, Chunk> chunks;
  for (const Name& name : names_of(list)) chunks[key_of(name)].push_back(name);
  std::vector<Chunk> sorted;
  for (auto& [key, chunk] : chunks) sorted.push_back(std::move(chunk));
  std::ranges::sort(sorted, [](const Chunk& a, const Chunk& b) {
    return a.size() != b.size() ? a.size() > b.size() : a < b;
  });
  return sorted;
}

std::vector<Chunk> chunks_of(const std::vector<Name>& names, std::size_t size) {
  std::vector<Chunk> chunks;
  for (std::size_t begin = 0; begin < names.size(); begin += size)
    chunks.emplace_back(names.begin() + static_cast<std::ptrdiff_t>(begin),
                        names.begin() + static_cast<std::ptrdiff_t>(std::min(begin + size, names.size())));
  return chunks;
}

/// Stretches of the run, the last one first, by how far each choice stands in its stream. What stands alone,
/// as knobs do, is in none.
std::vector<Chunk> stretches_of(const Recording& recording, std::size_t count) {
  std::vector<Chunk> chunks(count);
  for (const auto& [stream, choices] : recording)
    for (std::size_t i = 0; i < choices.size() && stream.contains('.'); ++i)
      if (!choices[i].is_quiet())
        chunks[count - 1 - i * count / choices.size()].push_back(
            {stream, {choices[i].label, choices[i].number}});
  return chunks;
}

}  // namespace

void leave_out(Trials& trials, Smallest& smallest) {
  const auto kind = [](const Name& name) { return name.first.substr(0, name.first.find('.')); };
  leave_out_each(trials, chunks_by(smallest.choices, kind), smallest);
  leave_out_each(trials, stretches_of(smallest.recording, 8), smallest);
  const auto label = [&](const Name& name) { return kind(name) + ' ' + name.second.label; };
  leave_out_each(trials, chunks_by(smallest.choices, label), smallest);
  const auto stream = [](const Name& name) { return name.first; };
  leave_out_each(trials, chunks_by(smallest.choices, stream), smallest);
  for (std::size_t size = smallest.size() / 2; size > 1 && !trials.is_over();
       size = std::min(size / 2, smallest.size() / 2))
    leave_out_each(trials, chunks_of(names_of(smallest.choices), size), smallest);
  while (!trials.is_over() && leave_out_each(trials, chunks_of(names_of(smallest.choices), 1), smallest)) {
  }
}

void leave_out_label(Trials& trials, std::string_view label, Smallest& smallest) {
  const auto names_with_label = [&] {
    std::vector<Name> names = names_of(smallest.choices);
    std::erase_if(names, [&](const Name& name) { return name.second.label != label; });
    return names;
  };
  if (leave_out_each(trials, {names_with_label()}, smallest)) return;
  std::map<std::string, Chunk> by_stream;
  for (const Name& name : names_with_label()) by_stream[name.first].push_back(name);
  std::vector<Chunk> streams;
  for (auto& [stream, chunk] : by_stream) streams.push_back(std::move(chunk));
  leave_out_each(trials, streams, smallest, streams.size() - 1);
  const auto in_order = [&] {
    // Those with equal numbers happen at about the same time. Removing the latest moves nothing else.
    std::vector<Name> names = names_with_label();
    std::ranges::sort(names, std::ranges::greater(),
                      [](const Name& name) { return std::tie(name.second.number, name.first); });
    return chunks_of(names, 1);
  };
  leave_out_stretches(trials, in_order, smallest);
}

void leave_out_faults(Trials& trials, Smallest& smallest) {
  const std::vector<Chunk> faults = faults_of(smallest);
  if (faults.empty() || leave_out_each(trials, joined(faults, faults.size()), smallest)) return;
  std::vector<Chunk> unsuspected = faults;
  std::erase_if(unsuspected,
                [&](const Chunk& fault) { return is_named_by_verdict(fault.front(), smallest); });
  if (!unsuspected.empty() && unsuspected.size() < faults.size())
    leave_out_each(trials, joined(unsuspected, unsuspected.size()), smallest);
  leave_out_stretches(trials, [&] { return faults_of(smallest); }, smallest);
}

void bring_near(Trials& trials, Smallest& smallest) {
  for (const Name& name : names_of(smallest.choices)) {
    if (trials.is_over()) return;
    const auto& line = smallest.recording[name.first];
    const auto choice = std::ranges::find_if(line, [&](const Choice& made) {
      return made.label == name.second.label && made.number == name.second.number;
    });
    if (choice == line.end()) continue;
    const std::uint64_t quiet = choice->quiet;
    for (std::uint64_t value = choice->value; !trials.is_over();) {
      const std::uint64_t away = (value > quiet ? value - quiet : quiet - value) / 2;
      if (away == 0) break;
      value = value > quiet ? quiet + away : quiet - away;
      ChoiceList nearer = smallest.choices;
      const auto stream = nearer.streams.find(name.first);
      if (stream == nearer.streams.end() || !stream->second.contains(name.second)) break;
      stream->second[name.second].value = value;
      auto run = record_candidate(trials, trial_of(std::move(nearer)), smallest);
      if (!run || run->size() > smallest.size()) break;
      smallest = *std::move(run);
    }
  }
}

}  // namespace pawl::sim
