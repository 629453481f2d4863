#include "sim/programs/faults/signals.h"

#include <algorithm>

#include "core/base/digest.h"
#include "sim/choice/stream.h"

namespace pawl::sim::external {
namespace {

/// A program that logs random words would otherwise fill the table.
constexpr std::size_t kSignalsMax = 2'000;
constexpr std::size_t kLineSizeRead = 300;

bool is_digit(char byte) { return byte >= '0' && byte <= '9'; }
bool is_letter(char byte) {
  return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') || (byte & 0x80) != 0;
}

}  // namespace

std::uint64_t signal_of_line(std::string_view line) {
  Hasher words;
  for (line = line.substr(0, kLineSizeRead); !line.empty();) {
    const auto end =
        std::ranges::find_if_not(line, [](char byte) { return is_letter(byte) || is_digit(byte); });
    const std::string_view word(line.begin(), end);
    if (!word.empty() && std::ranges::none_of(word, is_digit)) words.add(word);
    line.remove_prefix(std::min(line.size(), word.size() + 1));
  }
  return words.finish().low;
}

bool SignalCensus::is_rare(const Showings& showings) const {
  return showings.count <= std::max(server_count_, 2U) * (fault_count_ + 2);
}

bool SignalCensus::count(std::uint64_t signal) {
  if (signals_.size() == kSignalsMax && !signals_.contains(signal)) return false;
  Showings& showings = signals_[signal];
  ++showings.count;
  return is_rare(showings);
}

bool SignalCensus::is_drawn(std::uint64_t signal, std::uint64_t salt) const {
  const auto rank = [&](std::uint64_t each) { return mix(each ^ mix(salt)); };
  return std::ranges::none_of(signals_, [&](const auto& other) {
    return other.second.is_offered && is_rare(other.second) && rank(other.first) < rank(signal);
  });
}

}  // namespace pawl::sim::external
