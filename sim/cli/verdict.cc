#include "sim/cli/verdict.h"

#include <fmt/format.h>

#include "sim/cli/complain.h"
#include "sim/evidence/evidence.h"
#include "sim/evidence/stacks.h"

namespace pawl::sim {

void tell_verdict(std::FILE* out, const Invocation& invocation, const RunResult& result, bool is_brief) {
  fmt::print(out, "{}", verdict_text(invocation, result, is_brief));
  std::fflush(out);
}

std::string leave_evidence(std::FILE* out, const Runner& runner, const RunSettings& settings,
                           const Invocation& invocation, const EvidencePlace& place, const Insight& insight) {
  if (place.is_unwanted) return {};
  const Runner checked = [&](const RunSettings& again) {
    RunResult result = runner(again);
    if (!result.violation && !again.stop_before_event)
      complain(
          "the violation did not repeat, so the evidence shows another run: the system is not deterministic");
    return result;
  };
  return tell_evidence(out, write_evidence(checked, settings, invocation, place.folder, insight), place);
}

std::string tell_evidence(std::FILE* out, const std::expected<void, std::string>& written,
                          const EvidencePlace& place) {
  if (written)
    fmt::print(out, "  evidence: {} (open timeline.html)\n{}", place.folder,
               explain_core_files(place.folder));
  else
    complain(written.error() + "; choose another directory with --out, or pass --no-evidence");
  std::fflush(out);
  return written ? place.folder : "";
}

bool leave_report(std::FILE* out, const Runner& runner, const RunSettings& settings,
                  const Invocation& invocation, const EvidencePlace& place) {
  if (place.is_unwanted) return true;
  const auto written = write_evidence(runner, settings, invocation, place.folder, {});
  if (written)
    fmt::print(out, "report of seed {}: {} (open timeline.html)\n", settings.seed, place.folder);
  else
    complain(written.error() + "; choose another directory with --out");
  std::fflush(out);
  return written.has_value();
}

Invocation with_evidence(Invocation invocation, const EvidencePlace& place) {
  if (!place.is_unwanted) invocation.origin.evidence = place.folder;
  return invocation;
}

EvidencePlace place_of(const Invocation& invocation, std::uint64_t seed, const EvidencePlace& place) {
  if (place.is_unwanted) return place;
  return {evidence_folder(invocation, seed, place.folder, "").string(), false};
}

}  // namespace pawl::sim
