#include "sim/cli/further_failures.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "sim/oracle/builtin.h"
#include "sim/oracle/property_counts.h"
#include "sim/run/determinism.h"

namespace pawl::sim {
namespace {

/// A program could make up a new name for each failure.
constexpr std::size_t kAttemptsMax = 32;

bool is_new_failure(const SeedAttempt& attempt) {
  return attempt.result.violation && !attempt.result.violation->is_known;
}

}  // namespace

RunResult result_of_seed(const std::vector<SeedAttempt>& attempts) {
  if (is_nondeterministic(attempts.front().result)) return attempts.front().result;
  const auto failure = std::ranges::find_if(attempts, is_new_failure);
  RunResult result = failure == attempts.end() ? attempts.back().result : failure->result;
  if (failure == attempts.end()) result.violation.reset();
  // A run that the simulator had to kill has none.
  const auto has_properties = [](const SeedAttempt& each) {
    return std::ranges::any_of(each.result.counts, &Count::is_of_property);
  };
  const auto last = std::find_if(attempts.rbegin(), attempts.rend(), has_properties);
  if (last == attempts.rend()) return result;
  std::erase_if(result.counts, std::mem_fn(&Count::is_of_property));
  std::ranges::copy_if(last->result.counts, std::back_inserter(result.counts), &Count::is_of_property);
  return result;
}

RunnerSource FurtherFailures::search(RunnerSource source) {
  return [this, source = std::move(source)]() -> Runner {
    return [this, runner = source()](RunSettings settings) {
      RunResult result = runner(settings);
      if (!result.violation) return result;
      std::vector<SeedAttempt> attempts{{std::move(result), settings.oracles_off}};
      while (attempts.size() < kAttemptsMax) {
        const std::optional<Violation>& last = attempts.back().result.violation;
        if (!last || !last->hides_others) break;
        std::string off = attempts.back().oracles_off;
        off += (off.empty() ? "" : ",") + property_oracle(last->property);
        // The first run of the seed is repeated, and the evidence repeats this one.
        settings.oracles_off = fmt::format("{},{}", off, kDeterminismRule.name);
        attempts.push_back({runner(settings), std::move(off)});
      }
      result = result_of_seed(attempts);
      const std::scoped_lock lock(mutex_);
      attempts_[result.seed] = std::move(attempts);
      return result;
    };
  };
}

std::vector<SeedAttempt> FurtherFailures::take(RunResult result, const std::string& oracles_off) {
  const std::scoped_lock lock(mutex_);
  auto attempts = attempts_.extract(result.seed);
  if (attempts) return std::move(attempts.mapped());
  return {{std::move(result), oracles_off}};
}

}  // namespace pawl::sim
