#include "core/transactions/prefetch.h"

#include <utility>

#include "core/base/marks.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/responses.h"

namespace pawl::transactions {

Prefetch::Prefetch(Backend& backend, std::uint64_t groups, std::string space, std::set<std::string> keys)
    : backend_(backend), groups_(groups), space_(std::move(space)), declared_(std::move(keys)) {
  std::erase_if(declared_,
                [](const std::string& it) { return it.empty() || it.size() > store::kKeySizeMax; });
  if (declared_.size() == 1) declared_.clear();
}

machine::Outcome Prefetch::submit(Ask ask) {
  if (const auto* query = std::get_if<machine::Query>(&ask))
    if (auto outcome = take(*query)) return *std::move(outcome);
  return backend_.submit(std::move(ask));
}

/// As Optimistic reads a name without a snapshot.
store::GetKeyRequest Prefetch::read_of(const std::string& key) const {
  return {.space = space_, .key = key, .include_sequence = true};
}

std::optional<machine::Outcome> Prefetch::take(const machine::Query& query) {
  if (const auto* get = std::get_if<machine::SequenceGet>(&query)) {
    auto found = sequences_.extract(get->name);
    if (found.empty()) return std::nullopt;
    return std::move(found.mapped());
  }
  const auto* get = store::request_as<store::GetKeyRequest>(query);
  if (get == nullptr || *get != read_of(get->key)) return std::nullopt;
  if (declared_.contains(get->key)) {
    fetch_keys();
    fetch_sequences();
  }
  auto found = keys_.extract(get->key);
  if (found.empty()) return std::nullopt;
  PAWL_SOMETIMES("transaction.script-uses-a-prefetched-read");
  return machine::Outcome(std::move(found.mapped()));
}

/// One read-only transaction for each group. The limit on its response bounds the memory.
void Prefetch::fetch_keys() {
  std::map<GroupId, machine::Transaction> by_group;
  for (const std::string& key : std::exchange(declared_, {})) {
    machine::StoreOperation read = store::operation({read_of(key)});
    const GroupId group = commit::group_of_name(read.name, groups_);
    by_group[group].steps.emplace_back(std::move(read));
  }
  std::vector<Ask> asks;
  asks.reserve(by_group.size());
  for (auto& [group, reads] : by_group) asks.emplace_back(machine::Request{{}, std::move(reads)});
  const std::vector<machine::Outcome> outcomes = backend_.submit_all(asks);
  for (std::size_t at = 0; at < asks.size(); ++at) {
    const auto& request = std::get<machine::Request>(asks[at]);
    if (!outcomes[at] || !machine::fits(request, *outcomes[at])) continue;
    const std::vector<machine::Step>& steps = std::get<machine::Transaction>(request.operation).steps;
    const std::vector<machine::StepAnswer>& answers = std::get<machine::Transacted>(*outcomes[at]).answers;
    for (std::size_t step = 0; step < steps.size(); ++step)
      keys_.emplace(name_of(steps[step]).key, std::get<machine::StoreResult>(answers[step]));
  }
}

/// The entry of a sequence lacks its parameters, so a script needs a second read.
void Prefetch::fetch_sequences() {
  std::vector<std::string> names;
  std::vector<Ask> asks;
  for (const auto& [key, result] : keys_) {
    const std::optional<store::KeyValue>& entry = store::reply_as<store::GetKeyReply>(result)->entry;
    if (!entry || !entry->is_sequence) continue;
    names.push_back(key);
    asks.emplace_back(machine::Query(machine::SequenceGet{key}));
  }
  std::vector<machine::Outcome> outcomes = backend_.submit_all(std::move(asks));
  for (std::size_t at = 0; at < names.size(); ++at)
    if (outcomes[at]) sequences_.emplace(std::move(names[at]), std::move(outcomes[at]));
}

}  // namespace pawl::transactions
