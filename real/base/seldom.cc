#include "real/base/seldom.h"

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

std::optional<LogMessage> Seldom::pass(LogMessage message, Instant now) {
  if (lines_.size() >= kLinesMax) lines_.clear();
  Line& line = lines_[message.text()];
  if (++line.count <= kAtOnce) {
    line.next = now + kIntervals.front();
    return message;
  }
  if (now < line.next) {
    ++line.withheld;
    return std::nullopt;
  }
  line.told_late = std::min<std::uint32_t>(line.told_late + 1, kIntervals.size() - 1);
  line.next = now + kIntervals[line.told_late];
  message.fields.push_back(
      {.key = "suppressed", .value = std::to_string(std::exchange(line.withheld, 0)), .is_integral = true});
  return message;
}

}  // namespace pawl::real
