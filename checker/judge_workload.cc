#include "checker/judge_workload.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "checker/evidence.h"
#include "checker/kept_parts.h"
#include "checker/search/judge.h"

namespace pawl::checker {
namespace {

// Prefers a finding that later operations cannot clear, because the history may be incomplete.
const Tally* first_wrong(const std::vector<Tally>& tallies) {
  const Tally* provisional = nullptr;
  for (const Tally& tally : tallies) {
    if (tally.weight != Weight::Wrong || tally.count == 0) continue;
    if (!tally.is_provisional) return &tally;
    if (!provisional) provisional = &tally;
  }
  return provisional;
}

PartResult part_of(const WorkloadAnswer& answer) {
  PartResult part;
  if (const Tally* const wrong = first_wrong(answer.tallies)) {
    part.verdict = Verdict::NotLinearizable;
    part.reason = wrong->reason;
    part.core = wrong->operations;
    std::ranges::sort(part.core);
    part.core.erase(std::ranges::unique(part.core).begin(), part.core.end());
  } else if (answer.open.empty()) {
    part.verdict = Verdict::Linearizable;
  } else {
    part.reason = answer.open;
    part.budget = "evidence";
  }
  return part;
}

void add_up(std::vector<Tally>& sums, std::vector<Tally> tallies) {
  if (sums.empty()) {
    sums = std::move(tallies);
    return;
  }
  for (std::size_t i = 0; i < sums.size(); ++i) {
    Tally& sum = sums[i];
    const Tally& more = tallies[i];
    if (sum.count == 0) sum.reason = more.reason;
    sum.count += more.count;
    if (more.weight == Weight::Wrong) sum.weight = Weight::Wrong;
    const std::size_t room = std::min(Tally::kTalliedMax - sum.first.size(), more.first.size());
    sum.first.insert(sum.first.end(), more.first.begin(),
                     more.first.begin() + static_cast<std::ptrdiff_t>(room));
  }
}

}  // namespace

std::expected<Result, Damage> judge_workload(const History& history, const Workload& workload,
                                             const CheckOptions& options) {
  for (const Operation& operation : history.operations) {
    if (const std::string why = workload.misfit(history, operation); !why.empty())
      return std::unexpected(
          at_operation(operation, fmt::format("{}: {}", describe(history, operation), why)));
  }
  const Partitions partitions =
      history.operations.empty() ? Partitions::whole(history) : Partitions::by_key(history);
  KeptParts kept(options.keep_all);
  std::vector<Tally> tallies;
  std::vector<std::string> remarks;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    WorkloadAnswer answer = workload.judge({.history = history,
                                            .members = partitions[i],
                                            .init = options.init ? *options.init : Value{},
                                            .total = options.total});
    PartResult part = part_of(answer);
    part.key = key_of(history, partitions[i]);
    part.decided_by = workload.name;
    kept.add(i, i, std::move(part));
    add_up(tallies, std::move(answer.tallies));
    for (std::string& remark : answer.remarks) {
      if (std::ranges::find(remarks, remark) == remarks.end()) remarks.push_back(std::move(remark));
    }
  }
  Result result = kept.take();
  result.model = workload.name;
  result.object_count = partitions.size();
  result.operation_count = history.operations.size();
  result.tallies = std::move(tallies);
  result.remarks = std::move(remarks);
  weigh_evidence(history, options, result);
  return result;
}

}  // namespace pawl::checker
