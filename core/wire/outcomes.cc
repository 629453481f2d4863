#include "core/wire/outcomes.h"

#include <utility>

#include "core/wire/error_reason.h"
#include "core/wire/locks/operations.h"
#include "core/wire/sequences/operations.h"
#include "core/wire/store_codec.h"

namespace pawl::wire {
namespace {

// The proto's codes are the core's plus one, so that zero is none of them.
static_assert(static_cast<int>(ErrorCode::InvalidArgument) + 1 == proto::ERROR_CODE_INVALID_ARGUMENT);
static_assert(static_cast<int>(ErrorCode::Fenced) + 1 == proto::ERROR_CODE_FENCED);
static_assert(proto::ErrorCode_MAX == kErrorCodeCount);

/// What outcomes and the answers of a transaction's steps have in common.
template <class Out>
struct AnswerWriter {
  Out& to;
  void operator()(const machine::StoreResult& it) const { to.set_store(encode(it)); }
  void operator()(const machine::CommitResult& it) const { to.set_commit(encode(it)); }
  void operator()(const machine::Created& it) const { write_answer(it, *to.mutable_created()); }
  void operator()(const machine::Reserved& it) const { write_answer(it, *to.mutable_reserved()); }
  void operator()(const machine::Deleted& deleted) const {
    to.mutable_deleted()->set_incarnation(deleted.incarnation);
  }
  void operator()(const machine::Found& found) const {
    write_sequence(found.sequence, *to.mutable_found()->mutable_sequence());
  }
  void operator()(const machine::Locked& it) const { write_answer(it, *to.mutable_locked()); }
  void operator()(const machine::InLine& in_line) const { to.mutable_in_line()->set_token(in_line.token); }
  void operator()(const machine::Released& released) const {
    to.mutable_released()->set_token(released.token);
  }
  void operator()(const machine::LocksListed& it) const { write_answer(it, *to.mutable_locks()); }
  void operator()(const machine::Missing&) const { to.mutable_missing(); }
  void operator()(const machine::Listed& it) const { write_answer(it, *to.mutable_listed()); }
  void operator()(const machine::Transacted& transacted) const {
    proto::Transacted& out =
        transacted.branch == machine::Branch::Then ? *to.mutable_transacted() : *to.mutable_transacted_else();
    for (const machine::StepAnswer& each : transacted.answers)
      std::visit(AnswerWriter<proto::StepAnswer>{*out.add_answers()}, each);
  }
};

std::expected<machine::StepAnswer, WireError> read_step_answer(proto::StepAnswer& from) {
  switch (from.answer_case()) {
    case proto::StepAnswer::kCreated: return read_created(*from.mutable_created());
    case proto::StepAnswer::kReserved: return read_reserved(from.reserved());
    case proto::StepAnswer::kDeleted: return machine::Deleted{.incarnation = from.deleted().incarnation()};
    case proto::StepAnswer::kFound: return read_found(*from.mutable_found());
    case proto::StepAnswer::kMissing: return machine::Missing{};
    case proto::StepAnswer::kStore: return decode_store_result(from.store());
    case proto::StepAnswer::ANSWER_NOT_SET: break;
  }
  return wrong("StepAnswer.answer is missing or from a newer version");
}

std::expected<machine::Outcome, WireError> read_transacted(proto::Transacted& from, machine::Branch branch) {
  machine::Transacted transacted{.answers = {}, .branch = branch};
  transacted.answers.reserve(static_cast<std::size_t>(from.answers_size()));
  for (proto::StepAnswer& each : *from.mutable_answers()) {
    auto answer = read_step_answer(each);
    if (!answer) return std::unexpected(answer.error());
    transacted.answers.push_back(*std::move(answer));
  }
  return machine::Outcome{std::move(transacted)};
}

/// The answer as an outcome, unless it cannot be read.
template <class Part>
std::expected<machine::Outcome, WireError> outcome_of(std::expected<Part, WireError> part) {
  if (!part) return std::unexpected(part.error());
  return machine::Outcome{*std::move(part)};
}

std::expected<machine::Outcome, WireError> read_error_of(proto::Error& from) {
  const int code = from.code();
  if (code < 1 || code > kErrorCodeCount) return wrong("Error.code is missing or from a newer version");
  const ErrorReason reason =
      read_error_reason(from.reason(), static_cast<ErrorCode>(code - 1), from.detail());
  // Not std::unexpected of the outer type: the outcome itself is the error.
  machine::Outcome outcome{std::unexpect, Error{.code = static_cast<ErrorCode>(code - 1),
                                                .detail = std::move(*from.mutable_detail()),
                                                .revision = from.revision(),
                                                .took_else = from.took_else(),
                                                .reason = reason}};
  return outcome;
}

}  // namespace

void write_outcome(const machine::Outcome& from, proto::Outcome& to) {
  if (from) return std::visit(AnswerWriter<proto::Outcome>{to}, *from);
  to.mutable_error()->set_code(static_cast<proto::ErrorCode>(static_cast<int>(from.error().code) + 1));
  to.mutable_error()->set_detail(from.error().detail);
  to.mutable_error()->set_revision(from.error().revision);
  to.mutable_error()->set_took_else(from.error().took_else);
  to.mutable_error()->set_reason(std::to_underlying(from.error().reason));
}

std::expected<machine::Outcome, WireError> read_outcome(proto::Outcome& from) {
  switch (from.outcome_case()) {
    case proto::Outcome::kCreated: return outcome_of(read_created(*from.mutable_created()));
    case proto::Outcome::kReserved: return machine::Outcome{read_reserved(from.reserved())};
    case proto::Outcome::kDeleted:
      return machine::Outcome{machine::Deleted{.incarnation = from.deleted().incarnation()}};
    case proto::Outcome::kFound: return outcome_of(read_found(*from.mutable_found()));
    case proto::Outcome::kListed: return outcome_of(read_listed(*from.mutable_listed()));
    case proto::Outcome::kTransacted:
      return read_transacted(*from.mutable_transacted(), machine::Branch::Then);
    case proto::Outcome::kTransactedElse:
      return read_transacted(*from.mutable_transacted_else(), machine::Branch::Else);
    case proto::Outcome::kLocked: return outcome_of(read_locked(*from.mutable_locked()));
    case proto::Outcome::kInLine: return machine::Outcome{machine::InLine{from.in_line().token()}};
    case proto::Outcome::kReleased: return machine::Outcome{machine::Released{from.released().token()}};
    case proto::Outcome::kLocks: return outcome_of(read_locks(*from.mutable_locks()));
    case proto::Outcome::kError: return read_error_of(*from.mutable_error());
    case proto::Outcome::kStore: return outcome_of(decode_store_result(from.store()));
    case proto::Outcome::kCommit: return outcome_of(decode_commit_result(from.commit()));
    case proto::Outcome::OUTCOME_NOT_SET: break;
  }
  return wrong("Outcome.outcome is missing or from a newer version");
}

}  // namespace pawl::wire
