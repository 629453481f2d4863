#include "sim/cli/search_progress.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

namespace pawl::sim {

void SearchProgress::set_words(std::string words) {
  const std::scoped_lock lock(mutex_);
  words_ = std::move(words);
}

void SearchProgress::show(double share, std::uint64_t runs) {
  constexpr std::chrono::seconds kLineInterval{15};
  const std::scoped_lock lock(mutex_);
  // The bar is drawn again and again at its very end.
  const auto percent = std::min<std::uint64_t>(static_cast<std::uint64_t>(100 * share), 99);
  bar_.show(percent, fmt::format("{} runs; {}", runs, words_));
  const auto now = std::chrono::steady_clock::now();
  if (now - last_line_ < kLineInterval || isatty(STDERR_FILENO) == 1) return;
  last_line_ = now;
  fmt::print(stderr, "  {} % of the budget used, {} runs; {}\n", percent, runs, words_);
}

}  // namespace pawl::sim
