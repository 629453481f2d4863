#include "sim/programs/host/gap_list.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

/// A program that tries a new path in /proc for each thread must not fill the memory.
constexpr std::size_t kGapsKept = 1'000;
constexpr std::size_t kGapsShown = 20;
constexpr std::size_t kGapTextMax = 100;

}  // namespace

bool GapList::add(const Gap& gap) {
  const bool is_new = std::erase(gaps_, gap) == 0;
  if (gaps_.size() == kGapsKept) gaps_.erase(gaps_.begin());
  gaps_.push_back(gap);
  return is_new;
}

std::string GapList::text() const {
  using ProgramGaps = std::pair<std::string, std::vector<std::string>>;
  std::vector<ProgramGaps> programs;
  for (std::size_t i = 0; i < std::min(gaps_.size(), kGapsShown); ++i) {
    const Gap& gap = gaps_[gaps_.size() - 1 - i];
    auto known = std::ranges::find(programs, gap.program, &ProgramGaps::first);
    if (known == programs.end()) known = programs.insert(known, {gap.program, {}});
    known->second.push_back(excerpt(gap.what, kGapTextMax));
  }
  std::string text;
  for (const auto& [program, refused] : programs)
    text += fmt::format("; the simulator refused {}: {}", excerpt(program, kGapTextMax),
                        fmt::join(refused, ", "));
  if (gaps_.size() > kGapsShown) text += fmt::format("; and {} more", gaps_.size() - kGapsShown);
  return text;
}

std::string gap_note(const Gap& gap) {
  return excerpt(fmt::format("the simulator refuses {}: {}", gap.program, gap.what), 2 * kGapTextMax);
}

}  // namespace pawl::sim::external
