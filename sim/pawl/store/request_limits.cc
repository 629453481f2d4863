#include "sim/pawl/store/request_limits.h"

#include <algorithm>
#include <set>

#include "core/base/tunable.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/work.h"
#include "core/machine/streams/requests.h"

namespace pawl::sim {
namespace {

/// The most that a result, or a key in it, takes in a response besides names and values.
constexpr std::uint64_t kResultBytes = 48;
constexpr std::uint64_t kEntryBytes = 96;
/// A number as a value or at the end of a key.
constexpr std::uint64_t kNumberBytes = 22;

class DemandCounter {
 public:
  explicit DemandCounter(const DataView& data) : data_(data) {}

  const Demand& demand() const { return demand_; }

  void add(const store::KeyCompare& compare) {
    // Besides its vote, a group tests whether a condition is doomed, and whether it is on the other kind.
    constexpr std::uint64_t kEvaluations = 3;
    const model::KeySet keys = model::keys_of(compare);
    demand_.visits += kEvaluations * (keys.key.empty() ? visits_of_range(keys) : 1);
    if (compare.target == store::Target::Value) need(keys);
  }

  void add(const machine::StoreOperation& operation) {
    demand_.response_bytes += kResultBytes;
    std::visit([&](const auto& it) { count(it); }, operation.step->value);
  }

  /// INCR may write a key, and a deletion erases the sequence's time to live.
  void add(const auto& /*on_a_sequence*/) { demand_.visits += kVisitsPerWrite; }

 private:
  using Sizes = std::map<model::KeyName, std::uint64_t>;

  /// With what earlier steps have written. Nothing counts as deleted, because a step may not apply.
  Sizes sizes(const model::KeySet& keys) const {
    Sizes found = data_.live(keys);
    for (const auto& [name, size] : written_)
      if (keys.contains(name, {})) found[name] = std::max(found[name], size);
    return found;
  }

  std::uint64_t size_of(const model::KeySet& key) const {
    const Sizes found = sizes(key);
    return found.empty() ? 0 : found.begin()->second;
  }

  std::uint64_t visits_of_range(const model::KeySet& keys) const { return 1 + data_.changes(keys) + writes_; }

  void need(const model::KeySet& keys) {
    for (const auto& [name, size] : data_.live(keys))
      if (size > store::kSmallValueBytesMax && needed_.insert(name).second) demand_.needed_bytes += size;
  }

  void respond_with(const model::KeySet& keys) {
    const Sizes found = sizes(keys);
    for (const auto& [name, size] : found) demand_.response_bytes += kEntryBytes + name.second.size() + size;
    // The name may be a sequence.
    if (found.empty() && !keys.key.empty()) demand_.response_bytes += kEntryBytes + keys.key.size();
  }

  void write(const model::KeyName& name, std::uint64_t size) {
    written_[name] = std::max(written_[name], size);
    ++writes_;
    demand_.visits += kVisitsPerWrite;
    demand_.written_bytes += size;
  }

  void count(const store::GetKeyRequest& get) { respond_with(model::keys_of(get)); }

  void count(const store::ScanKeysRequest& scan) {
    const model::KeySet keys = model::keys_of(scan);
    demand_.visits += (scan.count ? 2 : 1) * visits_of_range(keys);
    respond_with(keys);
  }

  void count(const store::SetKeyRequest& set) {
    const model::KeySet keys = model::keys_of(set);
    if (set.keep_value || set.if_value) need(keys);
    if (set.return_previous) respond_with(keys);
    std::string key = set.key;
    if (set.append_number || set.sequential) {
      key += std::to_string(writes_);
      demand_.response_bytes += set.key.size() + kNumberBytes;
      demand_.visits += kVisitsPerWrite;
    }
    write({set.space, key}, set.keep_value ? size_of(keys) : set.value.size());
  }

  void count(const store::DeleteKeyRequest& request) {
    if (request.if_value) need(model::keys_of(request));
    if (request.return_previous) respond_with(model::keys_of(request));
    ++writes_;
    demand_.visits += kVisitsPerWrite;
  }

  void count(const store::ExtendKeyRequest& extend) {
    const model::KeySet keys = model::keys_of(extend);
    need(keys);
    if (extend.return_previous) respond_with(keys);
    write({extend.space, extend.key}, size_of(keys));
  }

  void count(const store::IncrementKeyRequest& increment) {
    if (increment.fractional) need(model::keys_of(increment));
    demand_.response_bytes += kNumberBytes;
    write({increment.space, increment.key}, kNumberBytes);
  }

  void count(const store::AppendKeyRequest& append) {
    const model::KeySet keys = model::keys_of(append);
    need(keys);
    const std::uint64_t size = size_of(keys);
    write({append.space, append.key}, std::max(size, append.offset.value_or(size) + append.value.size()));
  }

  void count(const store::DeleteRangeRequest& request) {
    const model::KeySet keys = model::keys_of(request);
    const std::uint64_t deleted = sizes(keys).size();
    demand_.deleted_keys = std::max(demand_.deleted_keys, deleted);
    demand_.visits += visits_of_range(keys) + deleted * kVisitsPerWrite;
    writes_ += deleted;
    if (request.return_previous) respond_with(keys);
  }

  void count(const store::ImportRequest& step) {
    demand_.visits += (step.keys.size() + step.leases.size()) * kVisitsPerWrite;
  }

  void count(const store::Receipt& receipt) { demand_.response_bytes += receipt.response.size(); }

  template <class Request>
  void count(const Request& request) {
    if constexpr (store::StreamRequest<Request>) {
      if constexpr (std::is_same_v<Request, store::AppendStreamRequest>) {
        ++appended_batches_;
        appended_bytes_ += request.batch.size();
      }
      // A partition has a key for each batch, one for its end and one for the consumer.
      const std::uint64_t batches = data_.batches + appended_batches_;
      const std::uint64_t keys = batches + 2 * data_.partitions + 2;
      demand_.visits += keys * (Request::kWrites ? kVisitsPerWrite : 1);
      if (std::is_same_v<Request, store::DeleteStreamRequest>) demand_.deleted_batches = batches;
      if (!Request::kWrites)
        demand_.response_bytes += data_.stream_bytes + appended_bytes_ + keys * kResultBytes;
    }
  }

  const DataView& data_;
  Demand demand_;
  Sizes written_;
  std::set<model::KeyName> needed_;
  std::uint64_t writes_ = 0;
  std::uint64_t appended_batches_ = 0;
  std::uint64_t appended_bytes_ = 0;
};

}  // namespace

bool Demand::needs_too_many_values() const {
  return needed_bytes > tunable::value_of("limit.value-bytes-per-request");
}

bool Demand::exceeds_a_limit(std::uint64_t visits_max) const {
  return visits > visits_max || deleted_keys > tunable::value_of("limit.deletions-per-range") ||
         deleted_batches > tunable::value_of("limit.batch-deletions") ||
         response_bytes > tunable::value_of("limit.response-bytes") ||
         written_bytes > tunable::value_of("limit.bytes-written-by-a-transaction") || needs_too_many_values();
}

Demand demand_of(const machine::Operation& operation, const DataView& data) {
  DemandCounter counter(data);
  // Across groups it runs as a transaction of one step.
  if (const auto* single = std::get_if<machine::StoreOperation>(&operation)) counter.add(*single);
  const auto* transaction = std::get_if<machine::Transaction>(&operation);
  if (transaction == nullptr) return counter.demand();
  for (const machine::Condition& condition : transaction->conditions)
    if (const auto* it = std::get_if<machine::StoreCondition>(&condition)) counter.add(*it->compare);
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : steps_of(*transaction, branch))
      std::visit([&](const auto& it) { counter.add(it); }, step);
  return counter.demand();
}

}  // namespace pawl::sim
