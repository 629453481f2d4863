#include "real/redis/lcs.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "real/redis/commands.h"

namespace pawl::real::resp {
namespace {

/// The table is filled on the event loop, which must stay responsive. This also keeps lengths within 16 bits.
constexpr std::size_t kLcsCellsMax = 4U << 20U;

/// Consecutive bytes that both values have.
struct CommonRun {
  std::size_t in_a = 0;
  std::size_t in_b = 0;
  std::size_t length = 0;
};

/// From last to first. Among several longest subsequences, this chooses the one that Redis does.
std::vector<CommonRun> common_runs(std::string_view a, std::string_view b) {
  std::vector<std::uint16_t> table((a.size() + 1) * (b.size() + 1));
  const auto cell = [&](std::size_t i, std::size_t j) -> std::uint16_t& {
    return table[i * (b.size() + 1) + j];
  };
  for (std::size_t i = 0; i < a.size(); ++i)
    for (std::size_t j = 0; j < b.size(); ++j)
      cell(i + 1, j + 1) = a[i] == b[j] ? static_cast<std::uint16_t>(cell(i, j) + 1)
                                        : std::max(cell(i, j + 1), cell(i + 1, j));
  std::vector<CommonRun> runs;
  for (std::size_t i = a.size(), j = b.size(); i > 0 && j > 0;) {
    if (a[i - 1] != b[j - 1]) {
      --(cell(i - 1, j) > cell(i, j - 1) ? i : j);
      continue;
    }
    if (runs.empty() || runs.back().in_a != i || runs.back().in_b != j) runs.emplace_back();
    runs.back() = {--i, --j, runs.back().length + 1};
  }
  return runs;
}

void add_run(std::string& out, const CommonRun& run, bool with_length) {
  add_array(out, with_length ? 3 : 2);
  for (const std::size_t first : {run.in_a, run.in_b}) {
    add_array(out, 2);
    add_integer(out, static_cast<std::int64_t>(first));
    add_integer(out, static_cast<std::int64_t>(first + run.length - 1));
  }
  if (with_length) add_integer(out, static_cast<std::int64_t>(run.length));
}

}  // namespace

std::expected<LcsOptions, std::string> read_lcs_options(Words words) {
  LcsOptions options;
  for (std::size_t at = 3; at < words.size(); ++at) {
    if (is_word(words[at], "LEN")) {
      options.length_only = true;
    } else if (is_word(words[at], "IDX")) {
      options.positions = true;
    } else if (is_word(words[at], "WITHMATCHLEN")) {
      options.with_match_length = true;
    } else if (is_word(words[at], "MINMATCHLEN") && at + 1 < words.size()) {
      const auto length = read_canonical_integer(words[++at]);
      if (!length) return std::unexpected(kNotAnInteger);
      options.match_length_min = *length;
    } else {
      return std::unexpected(kSyntaxError);
    }
  }
  if (options.length_only && options.positions)
    return std::unexpected("ERR If you want both the length and indexes, please just use IDX.");
  return options;
}

void add_lcs(std::string& out, std::string_view a, std::string_view b, const LcsOptions& options,
             Protocol protocol) {
  if (a.size() * b.size() > kLcsCellsMax)
    return add_error(out,
                     "ERR the values are too long for LCS: the product of their lengths exceeds 4194304");
  std::vector<CommonRun> runs = common_runs(a, b);
  std::string common;
  for (const CommonRun& run : std::views::reverse(runs)) common += a.substr(run.in_a, run.length);
  if (options.length_only) return add_integer(out, std::ssize(common));
  if (!options.positions) return add_bulk(out, common);
  std::erase_if(runs,
                [&](const CommonRun& run) { return std::cmp_less(run.length, options.match_length_min); });
  add_map(out, 2, protocol);
  add_bulk(out, "matches");
  add_array(out, runs.size());
  for (const CommonRun& run : runs) add_run(out, run, options.with_match_length);
  add_bulk(out, "len");
  add_integer(out, std::ssize(common));
}

}  // namespace pawl::real::resp
