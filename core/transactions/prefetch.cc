#include "core/transactions/prefetch.h"

#include <utility>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/responses.h"
#include "core/transactions/step_traits.h"

namespace pawl::transactions {

namespace {

/// It bounds the size of a request, and the reads that are repeated if one fails.
const tunable::Limit kKeysPerPrefetch({"limit.keys-per-prefetch", 1024, 2, 4});
/// Beyond this, the call's results would be too large anyway, unless its steps leave the values out.
constexpr std::size_t kPrefetchedBytesMax = 4U << 20U;

store::GetKeyRequest current_read(const Name& name) {
  return {.space = name.space, .key = name.key, .include_sequence = true};
}

std::optional<GroupId> group_of_key(const Name& name, std::uint64_t groups) {
  return commit::group_of(machine::Query(store::operation({current_read(name)})), groups);
}

}  // namespace

Prefetch::Prefetch(Backend& backend, std::uint64_t groups, const Scope& scope, std::set<std::string> keys)
    : backend_(backend), groups_(groups), space_(scope.space), declared_(std::move(keys)) {
  std::erase_if(declared_,
                [](const std::string& it) { return it.empty() || it.size() > store::kKeySizeMax; });
  if (declared_.size() == 1) declared_.clear();
}

machine::Outcome Prefetch::submit(Ask ask) {
  if (const auto* query = std::get_if<machine::Query>(&ask))
    if (auto outcome = take(*query)) return *std::move(outcome);
  ++request_count_;
  return backend_.submit(std::move(ask));
}

/// As Optimistic reads a name without a snapshot.
store::GetKeyRequest Prefetch::read_of(const std::string& key) const { return current_read({space_, key}); }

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

/// Read-only transactions, each of one group. The limit on its response bounds the memory.
void Prefetch::fetch_keys() {
  std::map<GroupId, machine::Transaction> by_group;
  std::vector<Ask> asks;
  for (const std::string& key : std::exchange(declared_, {})) {
    machine::StoreOperation read = store::operation({read_of(key)});
    const GroupId group = commit::group_of_name(read.name, groups_);
    machine::Transaction& reads = by_group[group];
    if (kKeysPerPrefetch.is_reached_by(reads.steps.size()))
      asks.emplace_back(machine::Request{{}, std::exchange(reads, {})});
    reads.steps.emplace_back(std::move(read));
  }
  for (auto& [group, reads] : by_group) asks.emplace_back(machine::Request{{}, std::move(reads)});
  request_count_ += asks.size();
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
  request_count_ += asks.size();
  std::vector<machine::Outcome> outcomes = backend_.submit_all(std::move(asks));
  for (std::size_t at = 0; at < names.size(); ++at)
    if (outcomes[at]) sequences_.emplace(std::move(names[at]), std::move(outcomes[at]));
}

SnapshotPrefetch::SnapshotPrefetch(const std::vector<machine::Query>& reads) {
  for (const machine::Query& query : reads) {
    const store::GetKeyRequest& get = *store::request_as<store::GetKeyRequest>(query);
    if (get.as_of == 0) continue;
    snapshot_ = get.as_of;
    unsorted_.push_back({get.space, get.key});
  }
}

std::optional<machine::Request> SnapshotPrefetch::request_after(const machine::Query& done,
                                                                std::uint64_t groups) {
  const auto* get = store::request_as<store::GetKeyRequest>(done);
  if (get == nullptr || get->as_of == 0 || bytes_ > kPrefetchedBytesMax) return std::nullopt;
  for (Name& name : std::exchange(unsorted_, {}))
    if (const auto group = group_of_key(name, groups)) wanted_[*group].push_back(std::move(name));
  const Name read{get->space, get->key};
  const auto group = group_of_key(read, groups);
  // The steps read their keys in this order, so any other key is one whose prefetch has failed.
  if (!group || wanted_[*group].empty() || wanted_[*group].front() != read) return std::nullopt;
  std::deque<Name>& wanted = wanted_[*group];
  wanted.pop_front();
  if (wanted.size() < 2) return std::nullopt;
  machine::Transaction reads;
  for (; !wanted.empty() && !kKeysPerPrefetch.is_reached_by(reads.steps.size()); wanted.pop_front()) {
    const Name& name = wanted.front();
    reads.conditions.push_back(
        comparison({.space = name.space, .key = name.key}, store::Target::UnchangedSince, snapshot_));
    reads.steps.emplace_back(store::operation({current_read(name)}));
  }
  return machine::Request{{}, std::move(reads)};
}

void SnapshotPrefetch::supply(const machine::Request& request, const machine::Outcome& outcome) {
  PAWL_SOMETIMES("transaction.prefetched-key-has-changed",
                 !outcome && outcome.error().code == ErrorCode::Conflict);
  if (!outcome || !machine::fits(request, *outcome)) return;
  const std::vector<machine::Step>& steps = std::get<machine::Transaction>(request.operation).steps;
  const std::vector<machine::StepAnswer>& answers = std::get<machine::Transacted>(*outcome).answers;
  for (std::size_t at = 0; at < steps.size(); ++at) {
    const std::optional<store::KeyValue>& entry = store::reply_as<store::GetKeyReply>(answers[at])->entry;
    if (entry && entry->is_sequence) continue;
    bytes_ += entry ? entry->value.size() : 0;
    keys_.emplace(name_of(steps[at]), entry);
  }
}

std::optional<machine::Outcome> SnapshotPrefetch::find(const machine::Query& query) const {
  const auto* get = store::request_as<store::GetKeyRequest>(query);
  const auto found = get == nullptr ? keys_.end() : keys_.find({get->space, get->key});
  if (found == keys_.end()) return std::nullopt;
  PAWL_SOMETIMES("transaction.step-uses-a-prefetched-read");
  store::GetKeyReply reply{.entry = found->second};
  // A snapshot has no times to live.
  if (reply.entry && get->as_of != 0) reply.entry->ttl_ms = 0;
  return machine::Outcome(store::result({std::move(reply)}));
}

}  // namespace pawl::transactions
