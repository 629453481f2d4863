#include "sim/cli/moment.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/strings.h"

namespace pawl::sim {
namespace {

constexpr std::string_view kViolationMoment = "violation";

/// It has at most nine digits, so that it cannot overflow as a number of seconds.
std::optional<std::uint64_t> parse_moment_number(std::string_view text) {
  return text.size() > 9 ? std::nullopt : parse_integer<std::uint64_t>(text);
}

std::optional<SimTime> parse_moment_time(std::string_view text) {
  if (!text.ends_with('s')) return std::nullopt;
  const bool is_in_ms = text.ends_with("ms");
  text.remove_suffix(is_in_ms ? 2 : 1);
  const std::size_t point = text.find('.');
  const std::string_view decimals = point == std::string_view::npos ? "0" : text.substr(point + 1);
  const auto whole = parse_moment_number(text.substr(0, point));
  const auto fraction = parse_moment_number(decimals);
  if (!whole || !fraction) return std::nullopt;
  const std::int64_t unit = (is_in_ms ? milliseconds(1) : seconds(1)).ns;
  std::int64_t part = static_cast<std::int64_t>(*fraction) * unit;
  for (std::size_t i = 0; i < decimals.size(); ++i) part /= 10;
  return SimTime{static_cast<std::int64_t>(*whole) * unit + part};
}

}  // namespace

Option moment_option(std::string& moment, const std::string& purpose) {
  return {.name = "--at",
          .about = purpose + ": a time such as 7.2s or 40ms, a step such as 1234, or `violation`",
          .place = &moment,
          .complaint = [](const std::string& text) {
            if (text == kViolationMoment || parse_moment_time(text) || parse_moment_number(text) > 0U)
              return std::string();
            return fmt::format("{:?} is neither a time such as 7.2s, nor a step from 1 on, nor `violation`",
                               text);
          }};
}

MomentFinder::MomentFinder(const std::string& moment)
    : step_(parse_moment_number(moment)), time_(parse_moment_time(moment)) {}

void MomentFinder::note(const RunProgress& progress) {
  if (progress.stage == RunProgress::Stage::Start) steps_in_time_ = 0;
  if (progress.stage == RunProgress::Stage::Event && time_ && progress.at <= *time_) ++steps_in_time_;
}

std::expected<std::uint64_t, std::string> MomentFinder::step_in(const RunResult& result) const {
  const SimTime end = SimTime{} + result.simulated;
  if (is_violation() && !result.violation)
    return std::unexpected("this run has no violation; name a time or a step with --at");
  if (is_violation()) return std::max<std::uint64_t>(1, std::min(result.violation->step, result.events));
  // A verdict rounds its time to the millisecond.
  if (step_ ? *step_ > result.events : *time_ >= end + milliseconds(1))
    return std::unexpected(fmt::format("--at: the run ends earlier, at {}", moment_text(result.events, end)));
  return step_.value_or(std::max<std::uint64_t>(1, steps_in_time_));
}

std::expected<std::uint64_t, std::string> find_moment(const std::string& moment, const Runner& runner,
                                                      RunSettings settings) {
  MomentFinder finder(moment);
  settings.trace = nullptr;
  settings.progress = [&](const RunProgress& progress) { finder.note(progress); };
  const RunResult result = runner(settings);
  return result.was_interrupted ? std::unexpected(result.unknown) : finder.step_in(result);
}

void stop_after_step(RunSettings& settings, std::uint64_t step) {
  settings.events_max = step;
  settings.stop_before_event = step + 1;
}

bool stops_at_moment(const RunSettings& settings) {
  return settings.stop_before_event == settings.events_max + 1;
}

std::string moment_text(std::uint64_t step, SimTime at) {
  return fmt::format("step {} ({})", step, seconds_text(at.ns));
}

}  // namespace pawl::sim
