#include "core/machine/responses.h"

#include <algorithm>

#include "core/base/overloaded.h"
#include "core/machine/commit/operations.h"
#include "core/machine/ranges/transfer.h"
#include "core/machine/store/operations.h"

namespace pawl::machine {
namespace {

template <class... Kinds>
bool is_one_of(const auto& answer) {
  return (std::holds_alternative<Kinds>(answer) || ...);
}

bool fits_store(const StoreOperation& operation, const auto& answer) {
  const auto* result = std::get_if<StoreResult>(&answer);
  return result != nullptr && store::is_reply_to(operation, *result);
}

bool fits_step(const Step& step, const StepAnswer& answer) {
  if (const auto* operation = std::get_if<StoreOperation>(&step)) return fits_store(*operation, answer);
  return is_one_of<SequenceReserve>(step) == is_one_of<Reserved>(answer) && !is_one_of<StoreResult>(answer);
}

bool fits_transaction(const Transaction& transaction, const Answer& answer) {
  const auto* done = std::get_if<Transacted>(&answer);
  if (done == nullptr || (done->branch == Branch::Else && !transaction.else_steps)) return false;
  return std::ranges::equal(steps_of(transaction, done->branch), done->answers, fits_step);
}

bool fits_trial(const Transaction& part, Branch branch, const std::optional<commit::Trial>& trial) {
  if (!trial || !trial->outcome) return false;
  const Outcome& outcome = *trial->outcome;
  if (!outcome) return trial->failed_step < steps_of(part, branch).size();
  return fits_transaction(part, *outcome) && std::get<Transacted>(*outcome).branch == branch;
}

bool fits_vote(const Transaction& part, const commit::Vote* vote) {
  if (vote == nullptr || vote->busy) return vote != nullptr;
  if (vote->timestamp == 0 || (vote->fenced && vote->fenced->has_value())) return false;
  if (vote->failed_condition && *vote->failed_condition >= part.conditions.size()) return false;
  return fits_trial(part, Branch::Then, vote->then_branch) &&
         (!part.else_steps || fits_trial(part, Branch::Else, vote->else_branch));
}

bool has_all_lifetimes(const commit::Vote& vote) {
  const store::ScanKeysReply* page = ranges::page_in(vote);
  return page == nullptr || page->entries.size() == vote.lifetimes.size();
}

bool fits_message(const commit::CommitRequest& message, const Answer& answer) {
  using commit::reply_as;
  return std::visit(
      Overloaded{[&](const commit::Prepare& it) {
                   const auto* vote = reply_as<commit::Vote>(answer);
                   return fits_vote(*it.part, vote) &&
                          (!it.transfer || vote->busy || has_all_lifetimes(*vote));
                 },
                 [&](const commit::Probe& it) {
                   const auto* vote = reply_as<commit::Vote>(answer);
                   if (it.since == 0) return fits_vote(*it.part, vote);
                   return vote != nullptr ? vote->busy : reply_as<commit::Done>(answer) != nullptr;
                 },
                 [&](const commit::Decide&) { return reply_as<commit::Decided>(answer) != nullptr; },
                 [&](const commit::Resolve& it) {
                   const auto* finish = reply_as<commit::Finish>(answer);
                   return finish != nullptr && finish->group == it.group && finish->number == it.number;
                 },
                 [&](const commit::LoggedRead& it) { return fits(*it.query, answer); },
                 [&](const auto&) { return reply_as<commit::Done>(answer) != nullptr; }},
      message.value);
}

bool is_receipt_alone(const Answer& answer) {
  const auto* done = std::get_if<Transacted>(&answer);
  return done != nullptr && done->answers.size() == 1 &&
         store::reply_as<store::ReceiptReply>(done->answers.front()) != nullptr;
}

std::optional<std::uint64_t> written_revision(const auto& answer) {
  if (const auto* write = store::reply_as<store::WriteReply>(answer)) return write->revision;
  if (const auto* deletion = store::reply_as<store::DeleteRangeReply>(answer)) return deletion->revision;
  if (const auto* append = store::reply_as<store::AppendStreamReply>(answer)) return append->timestamp;
  if (const auto* receipt = store::reply_as<store::ReceiptReply>(answer)) return receipt->timestamp;
  return std::nullopt;
}

}  // namespace

std::optional<Outcome> outcome_to_record(const Request& request, const Outcome& outcome) {
  if (store::receipt_of(request.operation) == nullptr) return outcome;
  if (outcome) return Transacted{.answers = {std::get<Transacted>(*outcome).answers.front()}};
  if (outcome.error().code == ErrorCode::Conflict) return std::nullopt;
  return outcome;
}

std::optional<std::uint64_t> key_revision_in(const Outcome& outcome) {
  if (!outcome) return std::nullopt;
  if (const auto* done = std::get_if<Transacted>(&*outcome))
    for (const StepAnswer& answer : done->answers)
      if (const auto revision = written_revision(answer)) return revision;
  return written_revision(*outcome);
}

bool fits(const Request& request, const Answer& answer) {
  if (store::receipt_of(request.operation) != nullptr && is_receipt_alone(answer)) return true;
  const auto* numbers = std::get_if<Reserved>(&answer);
  return std::visit(
      Overloaded{[&](const SequenceCreate&) { return is_one_of<Created>(answer); },
                 [&](const SequenceReserve& it) { return numbers != nullptr && numbers->count == it.count; },
                 [&](const SequenceDelete&) { return is_one_of<Deleted>(answer); },
                 [&](const SequenceAlter&) { return is_one_of<Found>(answer); },
                 [&](const Transaction& it) { return fits_transaction(it, answer); },
                 [&](const StoreOperation& it) { return fits_store(it, answer); },
                 [&](const CommitOperation& it) { return fits_message(*it.request, answer); },
                 [&](const LockRelease&) { return is_one_of<Released, Locked>(answer); },
                 [&](const auto&) { return is_one_of<Locked, InLine>(answer); }},
      request.operation);
}

bool fits(const Query& query, const Answer& answer) {
  return std::visit(Overloaded{[&](const SequenceGet&) { return is_one_of<Found>(answer); },
                               [&](const SequenceList&) { return is_one_of<Listed>(answer); },
                               [&](const LockList&) { return is_one_of<LocksListed>(answer); },
                               [&](const LockGet&) { return is_one_of<Locked>(answer); },
                               [&](const LockAwait&) { return is_one_of<Locked, InLine>(answer); },
                               [&](const StoreOperation& it) { return fits_store(it, answer); }},
                    query);
}

}  // namespace pawl::machine
