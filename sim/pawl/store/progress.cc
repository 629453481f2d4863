#include "sim/pawl/store/progress.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/machine/commit/operations.h"
#include "core/machine/commit/value_cost.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/fields.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/model/roots.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"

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

/// Completing a transaction takes what its vote took, and a lock takes the keys of its session with it. A
/// stream's deletions have their own limit.
bool is_exempt_from_budget(const machine::Request& request) {
  const auto deletes_batches = [](const auto& it) {
    return store::request_as<store::DeleteStreamRequest>(it) != nullptr ||
           store::request_as<store::TrimStreamRequest>(it) != nullptr;
  };
  const machine::Transaction* transaction = transaction_of(request);
  if (transaction != nullptr ? std::ranges::any_of(transaction->steps, deletes_batches)
                             : deletes_batches(request.operation))
    return true;
  const auto* prepare = commit::request_as<commit::Prepare>(request);
  return commit::releases_holds(request) || (prepare != nullptr && prepare->replaces != 0) ||
         std::holds_alternative<machine::LockRelease>(request.operation);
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
    if (rules.level >= kIsolationLevel && !step.holds_whole_group)
      check_bystander(step.queued->request, rules.level);
    queued_.emplace(step.queued->ticket, step.queued->request);
  }
  if (step.request) check_order(*step.request);
  for (const GroupReplay::Executed& done : step.dequeued) {
    check_order(done);
    queued_.erase(done.ticket);
  }
  if (rules.level >= kIsolationLevel) check_work(step, rules.visits_max);
}

void ProgressChecks::check_bystander(const machine::Request& queued, FeatureLevel level) const {
  const std::string_view name = machine::sequence_name(queued.operation);
  const std::string_view root = name.empty() ? name : model::root_of(name);
  const auto is_release = [&](const auto& it) {
    const auto* release = std::get_if<machine::LockRelease>(&it.second.operation);
    return release != nullptr && release->name == name;
  };
  // A fault of feature level 3, whose entries must replay as they did.
  const auto lists_sequences = [](const auto& it) {
    const auto* read = commit::request_as<commit::LoggedRead>(it.second);
    return read != nullptr && std::holds_alternative<machine::SequenceList>(*read->query);
  };
  if (level < kCleanupLevel && root.starts_with(kBystanderKeys) &&
      std::ranges::any_of(queued_, lists_sequences))
    return;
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
  if (is_exempt_from_budget(done.request)) return;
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

/// An entry begins a request with ranges only while it has budget left, and that request has its own.
void ProgressChecks::check_work(const GroupReplay::Step& step, std::uint64_t visits_max) {
  if (step.begins_entry) {
    visits_ = allowance_ = bytes_ = 0;
    return;
  }
  if (step.request) check_bytes(*step.request, visits_max);
  for (const GroupReplay::Executed& done : step.dequeued) check_bytes(done, visits_max);
  bool is_exempt = step.request && is_exempt_from_budget(step.request->request);
  if (step.request) allowance_ += point_visits(step.request->request);
  for (const GroupReplay::Executed& done : step.dequeued) {
    allowance_ += point_visits(done.request);
    is_exempt = is_exempt || is_exempt_from_budget(done.request);
  }
  if (is_exempt) return;
  visits_ += step.visits;
  if (step.request && step.visits > visits_max + point_visits(step.request->request))
    findings_->violated(oracle::kWork,
                        fmt::format("{} visited {} keys; the budget is {}",
                                    to_text(node::Ask(step.request->request)), step.visits, visits_max),
                        "request");
  if (visits_ > 2 * visits_max + allowance_)
    findings_->violated(oracle::kWork,
                        fmt::format("an entry visited {} keys; the budget is {}", visits_, visits_max),
                        "entry");
}

}  // namespace pawl::sim
