#include "sim/programs/verdict/causes.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/evidence/named_values.h"
#include "sim/search/failure.h"

namespace pawl::sim::external {
namespace {

constexpr std::size_t kStrikesShownMax = 2;
/// A longer reply is a list, which holds every value.
constexpr std::size_t kTellingReplySizeMax = 200;

bool carries(const Exchange& exchange, const std::string& value) {
  return has_value(exchange.request, value) || has_value(exchange.commits, value) ||
         (exchange.reply.size() <= kTellingReplySizeMax && has_value(exchange.reply, value));
}

}  // namespace

std::vector<const StrikeLog::Strike*> StrikeLog::strikes_about(const Violation& violation) const {
  std::vector<const Strike*> found;
  for (const std::string& value : values_named_in(violation)) {
    for (const bool looks_back : {false, true}) {
      for (const Strike& strike : strikes_) {
        const auto has_it = [&](const auto& exchange) { return exchange && carries(*exchange, value); };
        // If the value has had its own request of the kind that was struck, the fault hit other work.
        const auto has_passed = [&](const auto& exchange) {
          return has_it(exchange) && strike.request && exchange->kind.name == strike.request->kind.name;
        };
        if (strike.at <= violation.at && found.size() < kStrikesShownMax &&
            (looks_back ? std::ranges::any_of(strike.recent, has_it) &&
                              std::ranges::none_of(strike.recent, has_passed)
                        : has_it(strike.request)))
          found.push_back(&strike);
      }
      if (!found.empty()) return found;
    }
  }
  return found;
}

bool StrikeLog::explain(Violation& violation) const {
  std::vector<const Strike*> shown = strikes_about(violation);
  const bool is_about_value = !shown.empty();
  // Among many faults at requests, the last two have no more to do with a value than any others.
  const auto request_count =
      std::ranges::count_if(strikes_, [](const Strike& each) { return each.is_at_site && each.request; });
  const bool shows_requests =
      std::cmp_less_equal(request_count, kStrikesShownMax) || values_named_in(violation).empty();
  for (auto each = strikes_.rbegin(); each != strikes_.rend(); ++each)
    if (!is_about_value && each->is_at_site && shown.size() < kStrikesShownMax && each->at <= violation.at &&
        (shows_requests || !each->request))
      shown.insert(shown.begin(), &*each);
  if (!shown.empty()) violation.about = failure_of(violation).about;
  for (const Strike* const strike : shown) {
    const std::int64_t ms = strike->at.ns / milliseconds(1).ns;
    violation.detail += fmt::format(". At {}.{:03} s, {}", ms / 1'000, ms % 1'000, strike->text);
  }
  return is_about_value;
}

}  // namespace pawl::sim::external
