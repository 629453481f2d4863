#include "sim/pawl/store/progress.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/operations.h"
#include "core/machine/commit/spans.h"
#include "core/machine/commit/value_cost.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/fields.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/roots.h"

namespace pawl::sim {
namespace {

const machine::Transaction* transaction_of(const machine::Request& request) {
  const auto* prepare = commit::request_as<commit::Prepare>(request);
  return prepare != nullptr ? &*prepare->part : std::get_if<machine::Transaction>(&request.operation);
}

/// Ranged spaces and streams order their writes by key.
void add_written_root(const auto& step, std::set<std::string>& roots) {
  if (std::holds_alternative<machine::SequenceReserve>(step))
    roots.emplace(model::root_of(std::get<machine::SequenceReserve>(step).name));
  const auto* it = std::get_if<machine::StoreOperation>(&step);
  if (it == nullptr || it->name.empty() || store::is_ranged(*it)) return;
  if (store::request_as<store::SetKeyRequest>(*it) != nullptr ||
      store::request_as<store::DeleteKeyRequest>(*it) != nullptr ||
      store::request_as<store::IncrementKeyRequest>(*it) != nullptr)
    roots.emplace(model::root_of(it->name));
}

std::set<std::string> written_roots(const machine::Request& request) {
  std::set<std::string> roots;
  add_written_root(request.operation, roots);
  if (const machine::Transaction* transaction = transaction_of(request))
    for (const machine::Step& step : transaction->steps) add_written_root(step, roots);
  return roots;
}

bool has_run(const GroupReplay::Executed& done) {
  if (!done.outcome) return false;
  const auto* prepare = commit::request_as<commit::Prepare>(done.request);
  return prepare == nullptr ||
         (prepare->replaces == 0 && !commit::reply_as<commit::Vote>(*done.outcome)->busy);
}

/// What a request may visit although the entry's budget is used up: the keys that it names.
std::uint64_t point_visits(const machine::Request& request) {
  constexpr std::uint64_t kPerStep = 3 * kVisitsPerWrite;
  const machine::Transaction* it = transaction_of(request);
  if (it == nullptr) return kPerStep;
  std::uint64_t visits = kPerStep * (1 + it->steps.size() + steps_of(*it, machine::Branch::Else).size());
  for (const machine::Condition& condition : it->conditions) {
    const auto* on_keys = std::get_if<machine::StoreCondition>(&condition);
    if (on_keys != nullptr && !on_keys->compare->key.empty()) ++visits;
  }
  return visits;
}

/// Others wait for it, so it runs although its entry has used up its budget.
bool completes_a_transaction(const machine::Request& request) {
  const auto* prepare = commit::request_as<commit::Prepare>(request);
  return commit::releases_holds(request) || (prepare != nullptr && prepare->replaces != 0);
}

/// Outside a transaction, the deletions of a stream have a limit of their own.
std::uint64_t budget_of(const machine::Request& request, std::uint64_t visits_max) {
  const bool deletes_batches = store::request_as<store::DeleteStreamRequest>(request.operation) != nullptr ||
                               store::request_as<store::TrimStreamRequest>(request.operation) != nullptr;
  return deletes_batches ? visits_max + tunable::value_of("limit.batch-deletions") * kVisitsPerWrite
                         : visits_max;
}

/// The most that expiry can visit before a pause: the keys that it has deleted, unless those are more than an
/// entry's.
std::uint64_t expiry_visits(const GroupReplay::Step& step) {
  const std::uint64_t limit = 3 * tunable::value_of("limit.key-expiries-per-entry") + 2 * step.entry_requests;
  return std::min<std::uint64_t>(step.versions.size(), limit) * kVisitsPerWrite;
}

std::uint64_t produced_bytes(const machine::Outcome& outcome) {
  std::uint64_t bytes = 0;
  const auto add = [&](std::uint64_t size) { bytes += size > store::kSmallValueBytesMax ? size : 0; };
  const auto add_append = [&](const auto& answer) {
    if (const auto* it = store::reply_as<store::WriteReply>(answer)) add(it->size);
  };
  if (!outcome) return 0;
  visit_payloads(outcome, [&](const Bytes& it) { add(it.size()); });
  add_append(*outcome);
  if (const auto* done = std::get_if<machine::Transacted>(&*outcome))
    std::ranges::for_each(done->answers, add_append);
  return bytes;
}

}  // namespace

void ProgressChecks::observe(const GroupReplay::Step& step, const machine::Rules& rules) {
  if (step.queued) {
    if (!step.holds_whole_group) check_bystander(step.queued->request);
    queued_.emplace(step.queued->ticket, step.queued->request);
  }
  if (step.request) check_order(*step.request);
  for (const GroupReplay::Executed& done : step.dequeued) {
    check_order(done);
    queued_.erase(done.ticket);
  }
  check_work(step, rules.visits_max);
  check_total_work(step, rules.visits_max);
}

void ProgressChecks::check_bystander(const machine::Request& queued) const {
  const std::string_view name = machine::sequence_name(queued.operation);
  const std::string_view root = name.empty() ? name : model::root_of(name);
  const auto is_release = [&](const auto& it) {
    const auto* release = std::get_if<machine::LockRelease>(&it.second.operation);
    return release != nullptr && release->name == name;
  };
  const auto is_earlier_attempt = [&](const auto& it) { return queued.key && it.second.key == queued.key; };
  if (std::ranges::any_of(queued_, is_earlier_attempt)) return;
  const bool is_renewal = std::holds_alternative<machine::LockRenew>(queued.operation);
  if (root.starts_with(kBystanderKeys) || root.starts_with(kBystanderSpace) ||
      (is_renewal && std::ranges::none_of(queued_, is_release)))
    findings_->violated(oracle::kBystander, to_text(node::Ask(queued)) + " has to wait for another client",
                        "queued");
}

void ProgressChecks::check_order(const GroupReplay::Executed& done) const {
  if (queued_.empty() || !has_run(done)) return;
  const std::set<std::string> roots = written_roots(done.request);
  for (const auto& [ticket, earlier] : queued_) {
    if (done.ticket != 0 && ticket >= done.ticket) break;
    if (std::ranges::any_of(written_roots(earlier),
                            [&](const std::string& it) { return roots.contains(it); }))
      return findings_->violated(oracle::kFairness,
                                 fmt::format("{} passed the queued request {}",
                                             to_text(node::Ask(done.request)), to_text(node::Ask(earlier))),
                                 "passed the queue");
  }
}

/// Once an entry has produced its budget of bytes, only cheap requests may follow.
void ProgressChecks::check_bytes(const GroupReplay::Executed& done, std::uint64_t visits_max) {
  if (completes_a_transaction(done.request)) return;
  const std::uint64_t bytes = produced_bytes(done.outcome);
  const std::uint64_t budget = visits_max * commit::kBytesPerVisit;
  if (bytes_ >= budget && bytes > commit::cheap_bytes_max(visits_max))
    findings_->violated(
        oracle::kWork,
        fmt::format("an entry produced {} bytes of values, and then {} more; the budget is {}", bytes_, bytes,
                    budget),
        "bytes");
  bytes_ += bytes;
  PAWL_SOMETIMES("oracle.entry-uses-up-its-bytes", bytes_ >= budget);
}

/// No request keeps a node busy for longer than its budget, whatever it is: the node can pause before and
/// after each, and within the deletion of a session's keys. An entry begins a request with ranges only while
/// it has budget left.
void ProgressChecks::check_work(const GroupReplay::Step& step, std::uint64_t visits_max) {
  if (step.begins_entry) visits_ = bytes_ = 0;
  // Expiry ends a limited number of keys at once, which stand in no request.
  const bool has_expired =
      step.begins_entry || (step.request && completes_a_transaction(step.request->request));
  std::uint64_t most = std::max(visits_max, has_expired ? expiry_visits(step) : 0);
  const auto add = [&](const GroupReplay::Executed& done, bool is_first) {
    check_bytes(done, visits_max);
    most = std::max(most, budget_of(done.request, visits_max) + point_visits(done.request));
    const auto* vote = done.outcome ? commit::reply_as<commit::Vote>(*done.outcome) : nullptr;
    const bool has_run = done.outcome && (vote == nullptr || !vote->busy);
    if (is_first && has_run && visits_ >= visits_max && commit::has_ranges(done.request))
      findings_->violated(oracle::kWork,
                          fmt::format("{} began after its entry had visited {} keys; the budget is {}",
                                      to_text(node::Ask(done.request)), visits_, visits_max),
                          "entry");
  };
  if (step.request) add(*step.request, true);
  for (const GroupReplay::Executed& done : step.dequeued)
    add(done, !step.request && &done == step.dequeued.data());
  if (step.unpaused_visits > most)
    findings_->violated(oracle::kWork,
                        fmt::format("a node visited {} keys without a pause; the budget is {}",
                                    step.unpaused_visits, visits_max),
                        "request");
  // What follows the release of a hold may be expiry, which an entry's budget leaves out.
  if (step.request && !completes_a_transaction(step.request->request)) visits_ += step.visits;
}

/// An entry has one budget, and the last request that it begins has another. Beyond those it may only visit
/// the keys that requests name, repeat the work of a vote, and delete what has expired or lost its session.
void ProgressChecks::check_total_work(const GroupReplay::Step& step, std::uint64_t visits_max) {
  if (step.begins_entry) {
    total_visits_ = 0;
    total_visits_max_ = 2 * visits_max;
  }
  bool ends_keys = step.begins_entry;
  const auto add = [&](const machine::Request& request) {
    const bool completes = completes_a_transaction(request);
    total_visits_max_ += point_visits(request) + budget_of(request, completes ? visits_max : 0);
    // A request ends the overdue holders of the locks that it names.
    ends_keys = ends_keys || completes || request.guard ||
                std::visit([]<class T>(const T&) { return machine::kChangesLocks<T>; }, request.operation);
  };
  if (step.request) add(step.request->request);
  for (const GroupReplay::Executed& done : step.dequeued) add(done.request);
  const auto is_deletion = [](const machine::StoreRow& it) { return it.version->count == 0; };
  if (ends_keys)
    total_visits_max_ +=
        static_cast<std::uint64_t>(std::ranges::count_if(step.versions, is_deletion)) * kVisitsPerWrite;
  total_visits_ += step.visits;
  if (total_visits_ > total_visits_max_)
    findings_->violated(oracle::kWork,
                        fmt::format("an entry visited {} keys; its requests and deletions explain {}",
                                    total_visits_, total_visits_max_),
                        "total");
}

}  // namespace pawl::sim
