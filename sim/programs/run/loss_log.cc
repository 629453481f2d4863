#include "sim/programs/run/loss_log.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/strings.h"
#include "sim/search/failure.h"

namespace pawl::sim::external {

void LossLog::add(const std::string& host, SimTime at, const std::vector<Loss>& losses) {
  for (const Loss& loss : losses)
    entries_.push_back({at, host + ' ' + single_line(loss.text),
                        loss.path.empty() ? "" : host + ' ' + loss.path,
                        loss.was_syncing ? Suspicion::WasSyncing
                        : loss.is_minor  ? Suspicion::Minor
                                         : Suspicion::High});
}

void LossLog::explain(Violation& violation) const {
  constexpr std::size_t kShownMax = 4;
  std::vector<const Entry*> earlier;
  // The likeliest cause comes last, and is left out last.
  for (const Suspicion suspicion : {Suspicion::WasSyncing, Suspicion::Minor, Suspicion::High})
    for (const Entry& entry : entries_)
      if (entry.at <= violation.at && entry.suspicion == suspicion) earlier.push_back(&entry);
  if (earlier.empty()) return;
  violation.about = failure_of(violation).about;
  // One file with many lost ranges must not crowd out the others.
  std::vector<const Entry*> shown;
  for (auto each = earlier.rbegin(); each != earlier.rend() && shown.size() < kShownMax; ++each)
    if (earlier.size() <= kShownMax || (*each)->file.empty() ||
        std::ranges::count(shown, (*each)->file, &Entry::file) == 0)
      shown.insert(shown.begin(), *each);
  const std::size_t omitted = earlier.size() - shown.size();
  violation.detail +=
      omitted == 0 ? ". Before that" : fmt::format(". Before that, besides {} losses in the trace", omitted);
  for (const Entry* entry : shown) violation.detail += (entry == shown.front() ? ", " : "; ") + entry->text;
}

}  // namespace pawl::sim::external
