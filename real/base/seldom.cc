#include "real/base/seldom.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace pawl::real {
namespace {

constexpr std::uint64_t kAtOnce = 2;
constexpr std::array<Duration, 3> kIntervals{seconds(60), seconds(600), seconds(3600)};
/// Texts with numbers in them are different lines: the oldest are forgotten together.
constexpr std::size_t kLinesMax = 256;

}  // namespace

std::optional<std::string> Seldom::pass(const std::string& text, Instant now) {
  if (lines_.size() >= kLinesMax) lines_.clear();
  Line& line = lines_[text];
  if (++line.count <= kAtOnce) {
    line.next = now + kIntervals.front();
    return text;
  }
  if (now < line.next) {
    ++line.withheld;
    return std::nullopt;
  }
  line.told_late = std::min<std::uint32_t>(line.told_late + 1, kIntervals.size() - 1);
  line.next = now + kIntervals[line.told_late];
  return fmt::format("{} (and {} times since this was said)", text, std::exchange(line.withheld, 0));
}

}  // namespace pawl::real
