#include "sim/cli/knobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace pawl::sim {
namespace {

using Knobs = std::vector<std::pair<std::string_view, std::int64_t>>;

bool set(Knobs& knobs, std::string_view setting) {
  const std::size_t equals = setting.find('=');
  if (equals == std::string_view::npos) return false;
  const auto knob = std::ranges::find(knobs, setting.substr(0, equals), &Knobs::value_type::first);
  if (knob == knobs.end()) return false;
  const char* const end = setting.data() + setting.size();
  const auto [rest, error] = std::from_chars(setting.data() + equals + 1, end, knob->second);
  return error == std::errc() && rest == end;
}

}  // namespace

std::expected<Knobs, std::string> knobs_of(std::span<const PlainKnob> knobs,
                                           const std::vector<std::string>& settings) {
  Knobs set_knobs;
  std::string known;
  for (const PlainKnob& knob : knobs) {
    set_knobs.emplace_back(knob.name, knob.otherwise);
    known += fmt::format(" {}={}", knob.name, knob.otherwise);
  }
  for (const std::string& it : settings)
    if (!set(set_knobs, it))
      return std::unexpected(fmt::format(
          "--knob: '{}' is not NAME=INTEGER for a known knob; the knobs and their defaults are:{}", it,
          known));
  return set_knobs;
}

}  // namespace pawl::sim
