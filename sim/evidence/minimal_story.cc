#include "sim/evidence/minimal_story.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "sim/base/strings.h"
#include "sim/choice/hold_choices.h"

namespace pawl::sim {
namespace {

/// Of the faults, and of the calls between two faults.
constexpr std::size_t kFaultsShownMax = 10;
constexpr std::size_t kCallsShownMax = 6;
constexpr std::size_t kCallTextSizeMax = 70;

std::string counted(std::size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::vector<const Story::Fault*> faults_in_order(const Story& story) {
  std::vector<const Story::Fault*> faults;
  for (const Story::Fault& fault : story.faults())
    if (fault.name != kHoldFaultName) faults.push_back(&fault);
  std::ranges::sort(faults, {}, [](const Story::Fault* fault) { return std::pair(fault->from.ns, fault); });
  return faults;
}

std::string sentence_of_fault(const Story& story, const Story::Fault& fault) {
  const auto& names = story.vocabulary().hosts;
  const std::string host = fault.host == 0              ? "the cluster"
                           : fault.host <= names.size() ? std::string(names[fault.host - 1U])
                                                        : fmt::format("n{}", fault.host);
  const std::int64_t ms = fault.to == kSimNever ? 0 : (fault.to - fault.from).ns / milliseconds(1).ns;
  return single_line(fmt::format("At {}, {} gets {}{}{}{}", seconds_text(fault.from.ns), host, fault.name,
                                 ms == 0 ? "" : fmt::format(" for {} ms", ms),
                                 fault.detail.empty() ? "" : ", ", fault.detail));
}

std::string shortened(const std::string& text) {
  return single_line(text.size() <= kCallTextSizeMax ? text : text.substr(0, kCallTextSizeMax) + "...");
}

/// A call that is only repeated is told once.
std::vector<std::string> call_sentences(std::span<const Story::Call* const> calls) {
  std::vector<std::string> sentences;
  for (auto first = calls.begin(); first != calls.end();) {
    const Story::Call& call = **first;
    const auto last = std::find_if(first, calls.end(), [&](const Story::Call* other) {
      return other->request != call.request || other->answer != call.answer;
    });
    sentences.push_back(fmt::format("At {}, client {} calls {}: {}{}", seconds_text(call.from.ns),
                                    call.process, shortened(call.request),
                                    call.answer.empty() ? "no answer" : shortened(call.answer),
                                    last - first == 1 ? "" : fmt::format(" ({} times)", last - first)));
    first = last;
  }
  if (sentences.size() <= kCallsShownMax) return sentences;
  sentences.erase(sentences.begin() + kCallsShownMax / 2, sentences.end() - kCallsShownMax / 2 + 1);
  sentences.insert(sentences.begin() + kCallsShownMax / 2, "...");
  return sentences;
}

}  // namespace

std::vector<std::string> fault_sentences(const Story& story) {
  std::vector<std::string> sentences;
  for (const Story::Fault* fault : faults_in_order(story))
    sentences.push_back(sentence_of_fault(story, *fault));
  return sentences;
}

std::string story_lines(const Story& story) {
  const std::vector<const Story::Fault*> faults = faults_in_order(story);
  const std::size_t holds = story.faults().size() - faults.size();
  std::vector<const Story::Call*> calls;
  for (const Story::Call& call : story.calls()) calls.push_back(&call);
  std::ranges::sort(calls, {}, [](const Story::Call* call) { return std::pair(call->from.ns, call); });

  std::string text = fmt::format("The run has {}{}{}{}\n", counted(faults.size(), "fault"),
                                 holds == 0 ? "" : (calls.empty() ? " and " : ", ") + counted(holds, "hold"),
                                 calls.empty() ? "" : " and " + counted(calls.size(), "call"),
                                 faults.empty() && calls.empty() ? "." : ":");
  std::span<const Story::Call* const> untold = calls;
  const auto tell_calls_before = [&](SimTime time) {
    const auto count = static_cast<std::size_t>(
        std::ranges::count_if(untold, [&](const Story::Call* call) { return call->from < time; }));
    for (const std::string& sentence : call_sentences(untold.first(count)))
      text += fmt::format("  {}\n", sentence);
    untold = untold.subspan(count);
  };
  for (const Story::Fault* fault : std::span(faults).first(std::min(faults.size(), kFaultsShownMax))) {
    tell_calls_before(fault->from);
    text += fmt::format("  {}\n", sentence_of_fault(story, *fault));
  }
  if (faults.size() > kFaultsShownMax) return text + "  The timeline has the rest.\n";
  tell_calls_before(kSimNever);
  return text;
}

}  // namespace pawl::sim
