#include "real/cli/suggestion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

namespace pawl::real::cli {
namespace {

constexpr std::size_t kSuggestionsMax = 3;

/// Insertions, deletions, substitutions and swaps of neighbours.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector cost(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) {
    for (std::size_t j = 0; j <= b.size(); ++j) {
      cost[i][j] = i + j;
      if (i == 0 || j == 0) continue;
      cost[i][j] = std::min(
          {cost[i - 1][j] + 1, cost[i][j - 1] + 1, cost[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0U : 1U)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
        cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
    }
  }
  return cost[a.size()][b.size()];
}

/// Counts as one edit: `next` for `next-sequence`, `--key` for `--script-key`, or `--ttl-ms` for `--ttl`.
bool differs_by_a_part(std::string_view typed, const std::string& word) {
  if (word.starts_with(std::string(typed) + "-")) return true;
  return typed.starts_with("--") && word != typed &&
         (word.ends_with(typed.substr(1)) || typed.starts_with(word + "-"));
}

}  // namespace

std::string did_you_mean(std::string_view typed, std::span<const std::string> known) {
  std::size_t best = typed.size() > 6 ? 2 : 1;
  std::vector<std::string_view> closest;
  for (const std::string& word : known) {
    const bool is_similar = differs_by_a_part(typed, word);
    if (!is_similar && typed.size() > word.size() + best) continue;
    const std::size_t distance = is_similar ? 1 : edit_distance(typed, word);
    if (distance < best) closest.clear();
    best = std::min(best, distance);
    if (distance == best && closest.size() < kSuggestionsMax) closest.emplace_back(word);
  }
  if (closest.empty() || best == 0) return {};
  return fmt::format(" (did you mean '{}'?)", fmt::join(closest, "' or '"));
}

}  // namespace pawl::real::cli
