#include "sim/programs/verdict/causes.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "sim/base/strings.h"
#include "sim/evidence/named_values.h"

namespace pawl::sim::external {
namespace {

using FaultList = std::vector<const StruckFault*>;

constexpr std::size_t kSiteFaultsShownMax = 2;
constexpr std::size_t kLossesShownMax = 4;
constexpr std::size_t kHoldsShownMax = 3;
/// A longer reply is a list, which holds every value.
constexpr std::size_t kTellingReplySizeMax = 200;

bool carries(const Exchange& exchange, const std::string& value) {
  return has_value(exchange.request, value) || has_value(exchange.commits, value) ||
         (exchange.reply.size() <= kTellingReplySizeMax && has_value(exchange.reply, value));
}

/// Whether the fault struck a host that had just sent the value, but not yet in the kind of request that was
/// struck. Otherwise the fault hit other work.
bool interrupted_work_on(const StruckFault& fault, const std::string& value) {
  const auto has_it = [&](const auto& exchange) { return carries(*exchange, value); };
  const auto has_passed = [&](const auto& exchange) {
    return has_it(exchange) && exchange->kind.name == fault.request->kind.name;
  };
  return std::ranges::any_of(fault.recent, has_it) && std::ranges::none_of(fault.recent, has_passed);
}

FaultList faults_at_values(std::span<const StruckFault> faults, const Violation& violation) {
  FaultList found;
  for (const std::string& value : violation.values) {
    for (const bool looks_back : {false, true}) {
      for (const StruckFault& fault : faults)
        if (fault.request && fault.at <= violation.at && found.size() < kSiteFaultsShownMax &&
            (looks_back ? interrupted_work_on(fault, value) : carries(*fault.request, value)))
          found.push_back(&fault);
      if (!found.empty()) return found;
    }
  }
  return found;
}

/// Returns those before the violation, with the likeliest cause last.
FaultList earlier_faults(std::span<const StruckFault> faults, StruckFault::Source source, SimTime until) {
  FaultList earlier;
  for (const StruckFault& fault : faults)
    if (fault.source == source && fault.at <= until) earlier.push_back(&fault);
  std::ranges::sort(earlier, {},
                    [](const StruckFault* each) { return std::tuple(each->suspicion, each->at, each); });
  return earlier;
}

FaultList last_faults_at_sites(std::span<const StruckFault> faults, const Violation& violation) {
  FaultList shown = earlier_faults(faults, StruckFault::Source::Site, violation.at);
  const auto is_at_request = [](const StruckFault* fault) { return fault->request != nullptr; };
  // Among many faults at requests, the last two have no more to do with a value than any others.
  if (!violation.values.empty() &&
      std::cmp_greater(std::ranges::count_if(shown, is_at_request), kSiteFaultsShownMax))
    std::erase_if(shown, is_at_request);
  return {shown.end() - static_cast<std::ptrdiff_t>(std::min(shown.size(), kSiteFaultsShownMax)),
          shown.end()};
}

std::string losses_sentence(const FaultList& losses) {
  FaultList shown;
  // Neither one file with many lost ranges nor many failed syncs may crowd out the other losses.
  const auto crowds = [&](const StruckFault& loss) {
    return (!loss.file.empty() && std::ranges::count(shown, loss.file, &StruckFault::file) > 0) ||
           (loss.suspicion == StruckFault::kOfFailedSync && shown.size() >= kLossesShownMax / 2);
  };
  for (const StruckFault* loss : std::views::reverse(losses))
    if (shown.size() < kLossesShownMax && (losses.size() <= kLossesShownMax || !crowds(*loss)))
      shown.insert(shown.begin(), loss);
  std::string text = "Before that";
  if (shown.size() < losses.size())
    text += fmt::format(", besides {} losses in the trace", losses.size() - shown.size());
  for (const StruckFault* loss : shown) text += (loss == shown.front() ? ", " : "; ") + loss->text;
  return text;
}

std::string sentence_of(const StruckFault& fault) {
  return fmt::format("At {}{} {}", seconds_text(fault.at.ns),
                     fault.source == StruckFault::Source::Hold ? "" : ",", fault.text);
}

}  // namespace

std::string last_fault_before(std::span<const StruckFault> faults, SimTime time) {
  using enum StruckFault::Source;
  for (const StruckFault& fault : std::views::reverse(faults))
    if (fault.at <= time && (fault.source == Timer || fault.source == Site || fault.source == Action))
      return sentence_of(fault);
  return "No fault struck before it, not counting any to single messages";
}

std::vector<std::string> likely_site_faults(std::span<const StruckFault> faults, const Violation& violation) {
  std::vector<std::string> names;
  const FaultList at_values = faults_at_values(faults, violation);
  for (const StruckFault* fault : at_values.empty() ? last_faults_at_sites(faults, violation) : at_values)
    if (fault->source == StruckFault::Source::Site) names.push_back(fault->site_fault);
  return names;
}

std::vector<std::string> likely_causes(std::span<const StruckFault> faults, const Violation& violation) {
  std::vector<std::string> sentences;
  const FaultList at_values = faults_at_values(faults, violation);
  for (const StruckFault* fault : at_values.empty() ? last_faults_at_sites(faults, violation) : at_values)
    sentences.push_back(sentence_of(*fault));
  const FaultList losses = earlier_faults(faults, StruckFault::Source::Loss, violation.at);
  if (at_values.empty() && !losses.empty()) sentences.push_back(losses_sentence(losses));
  const FaultList holds = earlier_faults(faults, StruckFault::Source::Hold, violation.at);
  if (holds.size() > kHoldsExplainedMax) {
    sentences.push_back(fmt::format(
        "Threads were held {} times before that; `minimize` shows whether it is a race", holds.size()));
    return sentences;
  }
  if (holds.size() > kHoldsShownMax)
    sentences.push_back(fmt::format("The trace has all {} holds", holds.size()));
  for (const StruckFault* hold : std::span(holds).last(std::min(holds.size(), kHoldsShownMax)))
    sentences.push_back(sentence_of(*hold));
  return sentences;
}

}  // namespace pawl::sim::external
