#include "sim/evidence/plots.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>
#include <vector>

#include "sim/base/strings.h"

namespace pawl::sim {
namespace {

constexpr std::string_view kPlotsHead = R"(<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<style>
:root { color-scheme: light dark; --back: #fbfbf9; --ink: #1c1f24; --grid: #d5d9df; --fault: #f6d9b8; }
@media (prefers-color-scheme: dark) { :root { --back: #14171b; --ink: #e6e8eb; --grid: #343a44; --fault: #573d1d; } }
body { max-width: 900px; margin: auto; padding: 8px 14px; background: var(--back); color: var(--ink); font: 14px/1.45 system-ui, sans-serif; }
h1 { font-size: 18px; } h2 { font-size: 15px; margin: 20px 0 0; } p { margin: 2px 0; } pre { overflow: auto; }
svg { width: 100%; } text { fill: var(--ink); font-size: 12px; } line { stroke: var(--grid); }
polyline { fill: none; stroke-width: 2; } rect { fill: var(--fault); opacity: .5; }
td, th { padding: 1px 20px 1px 0; text-align: right; } td:first-child, th:first-child { text-align: left; }
</style>
)";
constexpr std::array kSeriesColours{"#3b82d6", "#d9822b", "#d64550", "#2a9d63", "#9467d8", "#1fa3a8"};
/// By CallEnd.
constexpr std::array kOutcomeNames{"succeeded", "failed", "outcome unknown"};

double seconds_at(SimTime at) { return static_cast<double>(at.ns) / 1e9; }

struct PlotAxis {
  double min = 0;
  double max = 1;
  std::string_view unit;
  bool is_logarithmic = false;

  /// From 0 to 1.
  double share(double value) const {
    value = std::clamp(value, min, max);
    return is_logarithmic ? std::log(value / min) / std::log(max / min) : (value - min) / (max - min);
  }
  std::vector<double> ticks() const {
    std::vector<double> values;
    if (is_logarithmic) {
      const long decades = std::lround(std::log10(max / min));
      for (long decade = 0; decade <= decades; ++decade)
        for (const int digit : {1, 2, 5})
          if (digit == 1 || (decades <= 3 && decade < decades))
            values.push_back(digit * min * std::pow(10, decade));
      return values;
    }
    double step = std::pow(10, std::floor(std::log10(max / 8)));
    step *= max / step > 50 ? 10 : max / step > 20 ? 5 : max / step > 10 ? 2 : 1;
    for (int i = 0; i * step < max * 1.001; ++i) values.push_back(i * step);
    return values;
  }
};

/// Whole powers of ten around the latencies.
PlotAxis latency_axis(double least_ms, double most_ms) {
  const double min = std::pow(10, std::floor(std::log10(std::max(least_ms, 0.01))));
  return {min, std::max(min * 10, std::pow(10, std::ceil(std::log10(std::max(most_ms, min))))), " ms", true};
}

class Plot {
 public:
  using Points = std::vector<std::pair<double, double>>;

  Plot(PlotAxis x, PlotAxis y) : x_(x), y_(y) {
    for (const double tick : x.ticks())
      shapes_ += fmt::format(
          R"(<line x1="{0:.1f}" x2="{0:.1f}" y1="{1}" y2="{2}"/><text x="{0:.1f}" y="{3}" text-anchor="middle">{4:g}{5}</text>)",
          to_x(tick), kTop, kBottom, kBottom + 18, tick, x.unit);
    for (const double tick : y.ticks())
      shapes_ += fmt::format(
          R"(<line x1="{0}" x2="{1}" y1="{2:.1f}" y2="{2:.1f}"/><text x="{3}" y="{2:.1f}" dy="4" text-anchor="end">{4:g}{5}</text>)",
          kLeft, kRight, to_y(tick), kLeft - 6, tick, y.unit);
  }

  void shade_faults(const Story& story) {
    for (const Story::Fault& fault : story.faults()) {
      const double from = to_x(seconds_at(fault.from));
      shapes_ +=
          fmt::format(R"(<rect x="{:.1f}" y="{}" width="{:.1f}" height="{}"><title>{} {}</title></rect>)",
                      from, kTop, std::max(1.0, to_x(seconds_at(fault.to)) - from), kBottom - kTop,
                      fault.name, markup_text(fault.label()));
    }
    if (!story.faults().empty()) legend_ += "<span style='color:var(--fault)'>&#9632;</span> fault &nbsp; ";
  }
  void add_dots(std::string_view name, std::size_t series, const Points& points) {
    constexpr std::size_t kDotsMax = 10'000;
    const char* colour = add_to_legend(name, series);
    for (std::size_t i = 0; i < points.size(); i += 1 + points.size() / kDotsMax)
      shapes_ += fmt::format(R"(<circle cx="{:.1f}" cy="{:.1f}" r="2" fill="{}"/>)", to_x(points[i].first),
                             to_y(points[i].second), colour);
  }
  void add_line(std::string_view name, std::size_t series, const Points& points) {
    shapes_ += fmt::format(R"(<polyline stroke="{}" points=")", add_to_legend(name, series));
    for (const auto& [x, y] : points) shapes_ += fmt::format("{:.1f},{:.1f} ", to_x(x), to_y(y));
    shapes_ += R"("/>)";
  }
  std::string html(std::string_view title) const {
    return fmt::format(
        "<h2>{0}</h2><p>{1}</p>\n<svg viewBox=\"0 0 900 250\" role=\"img\" aria-label=\"{0}\">{2}</svg>\n",
        title, legend_, shapes_);
  }

 private:
  static constexpr double kLeft = 70;
  static constexpr double kRight = 870;
  static constexpr double kTop = 10;
  static constexpr double kBottom = 225;

  double to_x(double value) const { return kLeft + x_.share(value) * (kRight - kLeft); }
  double to_y(double value) const { return kBottom - y_.share(value) * (kBottom - kTop); }
  const char* add_to_legend(std::string_view name, std::size_t series) {
    const char* colour = kSeriesColours[series % kSeriesColours.size()];
    legend_ += fmt::format(R"(<span style="color:{}">&#9679;</span> {} &nbsp; )", colour, markup_text(name));
    return colour;
  }

  PlotAxis x_;
  PlotAxis y_;
  std::string shapes_;
  std::string legend_;
};

PlotAxis time_axis(const Story& story) { return {0, std::max(seconds_at(story.end()), 0.001), " s"}; }

std::string latency_plot(const Story& story) {
  std::array<Plot::Points, kOutcomeNames.size()> points;
  double least = 1e9;
  double most = 0;
  for (const Story::Call& call : story.calls()) {
    if (call.end == CallEnd::Open || call.to == call.from) continue;
    const double ms = static_cast<double>((call.to - call.from).ns) / 1e6;
    points[static_cast<std::size_t>(call.end)].emplace_back(seconds_at(call.from), ms);
    least = std::min(least, ms);
    most = std::max(most, ms);
  }
  Plot plot(time_axis(story), latency_axis(std::min(least, most), most));
  plot.shade_faults(story);
  for (std::size_t end = 0; end < points.size(); ++end)
    if (!points[end].empty()) plot.add_dots(kOutcomeNames[end], end, points[end]);
  return plot.html("Latency of each call, by its start");
}

std::string throughput_plot(const Story& story) {
  constexpr std::size_t kIntervals = 40;
  const double interval = time_axis(story).max / kIntervals;
  std::array<std::array<double, kIntervals>, kOutcomeNames.size()> rates{};
  double most = 1;
  for (const Story::Call& call : story.calls()) {
    if (call.end == CallEnd::Open || call.to == call.from) continue;
    const auto at = std::min(kIntervals - 1, static_cast<std::size_t>(seconds_at(call.to) / interval));
    most = std::max(most, rates[static_cast<std::size_t>(call.end)][at] += 1 / interval);
  }
  Plot plot(time_axis(story), {0, most * 1.05, ""});
  plot.shade_faults(story);
  for (std::size_t end = 0; end < rates.size(); ++end) {
    Plot::Points points;
    for (std::size_t at = 0; at < kIntervals; ++at)
      points.emplace_back((static_cast<double>(at) + 0.5) * interval, rates[end][at]);
    if (std::ranges::max(rates[end]) > 0) plot.add_line(kOutcomeNames[end], end, points);
  }
  return plot.html("Calls that end per second");
}

std::string distribution_plot(const Performance& performance) {
  std::vector<std::pair<std::string, Latencies>> all(performance.latencies.begin(),
                                                     performance.latencies.end());
  if (!performance.stable_latency.counts.empty())
    all.emplace_back("stable latency", performance.stable_latency);
  if (all.empty()) return {};
  Latencies together;
  for (const auto& [name, latencies] : all) together.add(latencies);
  const auto ms = [](std::int64_t us) { return static_cast<double>(us) / 1e3; };
  Plot plot(latency_axis(ms(together.quantile_us(0)), ms(together.quantile_us(1'000))), {0, 100, " %"});
  for (std::size_t series = 0; series < all.size(); ++series) {
    const auto total = static_cast<double>(all[series].second.count());
    Plot::Points points;
    double percent = 0;
    for (const auto& [us, count] : all[series].second.counts) {
      points.emplace_back(ms(us), percent);
      percent += 100 * static_cast<double>(count) / total;
      points.emplace_back(ms(us), percent);
    }
    plot.add_line(all[series].first, series, points);
  }
  return plot.html("Share within each latency");
}

std::string message_table(const Performance& performance) {
  if (performance.messages.empty()) return {};
  std::string rows;
  for (const auto& [type, count] : performance.messages)
    rows += fmt::format("<tr><td>{}<td>{}<td>{:.2f}\n", markup_text(type), count,
                        static_cast<double>(count) / static_cast<double>(performance.operations));
  return "<h2>Messages between nodes</h2>\n<table><tr><th>Type<th>Sent<th>Per operation\n" + rows +
         "</table>\n";
}

}  // namespace

std::string plots_page(std::string_view title, const Story& story, const Performance& performance) {
  return fmt::format(
      "{0}<title>{1}</title><h1>{1}</h1>\n<p>All times are simulated. <a "
      "href=\"timeline.html\">Timeline</a></p>\n<pre>{2}</pre>\n{3}{4}{5}{6}</html>\n",
      kPlotsHead, markup_text(title), markup_text(performance_text(performance)), latency_plot(story),
      throughput_plot(story), distribution_plot(performance), message_table(performance));
}

}  // namespace pawl::sim
