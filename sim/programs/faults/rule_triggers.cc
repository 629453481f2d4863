// The part of FaultScheduler that tells the world when a host has shown the signal of a rule.

#include <fmt/format.h>

#include <algorithm>

#include "sim/linux/base/pattern.h"
#include "sim/linux/base/text.h"
#include "sim/programs/faults/fault_scheduler.h"

namespace pawl::sim::external {
namespace {

/// A rule that struck every time could keep a cluster from ever getting past its signal.
constexpr std::uint64_t kSkippedSignalPpm = 200'000;
constexpr std::size_t kSignalShownSize = 160;

}  // namespace

void FaultScheduler::add_rule(std::uint32_t number, const FaultPlan& plan) {
  Rule& rule = rules_.emplace_back(Rule{number, plan.signals, {}});
  if (std::erase(rule.patterns, kAnySignal) == 0) return;
  rule.salt = parts_.choices.choose("rule.signal", 1U << 30U, 0);
  draws_signals_ = true;
}

bool FaultScheduler::is_rare_signal(std::uint32_t host, std::uint64_t signal) {
  return draws_signals_ && phase_ == Phase::Driving && host < parts_.cluster.server_count &&
         signals_.count(signal) && now() >= begin_;
}

void FaultScheduler::follow_signal(std::uint32_t host, std::uint64_t signal, const std::string& what) {
  signals_.offer(signal);
  for (const Rule& rule : rules_)
    if (rule.salt && signals_.is_drawn(signal, *rule.salt) &&
        !parts_.choices.chance("rule.skips", kSkippedSignalPpm))
      trigger(rule.number, host, what);
}

bool FaultScheduler::trigger(std::uint32_t rule, std::uint32_t host, const std::string& what) {
  return controls_->trigger(rule, HostId{host + 1U}, parts_.cluster.hosts[host].name + ' ' + what);
}

void FaultScheduler::on_log(std::uint32_t host, std::span<const std::string> lines) {
  if (rules_.empty() || phase_ != Phase::Driving) return;
  const auto logged = [](const std::string& line) {
    return fmt::format("logged `{}`", excerpt(line, kSignalShownSize));
  };
  // The lines of one turn mark one moment, so only the first rare one is a signal.
  bool has_signal = false;
  for (const std::string& line : lines) {
    const auto fits = [&](const std::string& pattern) { return contains_pattern(line, pattern); };
    for (Rule& rule : rules_)
      if (now() >= begin_ && std::ranges::any_of(rule.patterns, fits)) {
        rule.was_shown = true;
        trigger(rule.number, host, logged(line));
      }
    if (!draws_signals_) continue;
    const std::uint64_t signal = signal_of_line(line);
    if (is_rare_signal(host, signal) && !std::exchange(has_signal, true))
      follow_signal(host, signal, logged(line));
  }
}

void FaultScheduler::on_connect(std::uint32_t host, std::uint32_t peer, std::uint16_t port) {
  const Cluster& cluster = parts_.cluster;
  if (!draws_signals_ || peer >= cluster.server_count) return;
  const std::uint64_t signal = Hasher()
                                   .add(cluster.first_of_block(host).name)
                                   .add(cluster.first_of_block(peer).name)
                                   .add(std::uint64_t{port})
                                   .finish()
                                   .low;
  if (is_rare_signal(host, signal))
    follow_signal(host, signal, fmt::format("connected to {}:{}", cluster.hosts[peer].name, port));
}

}  // namespace pawl::sim::external
