#include "sim/cli/campaign_progress.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>

namespace pawl::sim {
namespace {

constexpr std::chrono::seconds kFirstLineAfter{2};
constexpr std::chrono::seconds kLineIntervalMax{30};

}  // namespace

CampaignProgress::CampaignProgress(Extent extent)
    : extent_(extent), bar_(extent), repeater_([this](const std::stop_token& stop) { repeat(stop); }) {}

void CampaignProgress::show(std::uint64_t done, const std::string& words) {
  const std::scoped_lock lock(mutex_);
  done_ = done;
  words_ = words;
  bar_.show(done, words);
}

void CampaignProgress::clear() {
  const std::scoped_lock lock(mutex_);
  words_.clear();
  bar_.clear();
}

void CampaignProgress::tell(const std::string& news) {
  const std::scoped_lock lock(mutex_);
  bar_.clear();
  fmt::print(stderr, "  {}\n", news);
}

void CampaignProgress::repeat(const std::stop_token& stop) {
  constexpr std::chrono::seconds kTick{1};
  std::chrono::seconds next_line = kFirstLineAfter;
  std::unique_lock lock(mutex_);
  for (auto passed = kTick; !wake_.wait_for(lock, stop, kTick, [&] { return stop.stop_requested(); });
       passed += kTick) {
    if (words_.empty()) continue;
    bar_.show(done_, fmt::format("{}  {} s", words_, passed.count()));
    if (passed < next_line || isatty(STDERR_FILENO) == 1) continue;
    next_line = passed + std::min(passed, kLineIntervalMax);
    const std::string share =
        extent_.time ? fmt::format("{} of {} s", passed.count(),
                                   std::chrono::ceil<std::chrono::seconds>(*extent_.time).count())
                     : fmt::format("{} of {} runs after {} s", done_, extent_.count, passed.count());
    fmt::print(stderr, "  {}: {}\n", share, words_);
  }
}

}  // namespace pawl::sim
