// Answers and errors of the client API: from core types to the wire on the server, the other way on the
// client.

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/overloaded.h"
#include "core/machine/name_kinds.h"
#include "core/wire/api.h"
#include "core/wire/error_reason.h"
#include "core/wire/store_codec.h"
#include "core/wire/utf8.h"

namespace pawl::wire {
namespace {

constexpr const char* kErrorTypeUrl = "type.googleapis.com/pawl.v1.Error";

static_assert(static_cast<int>(ErrorCode::InvalidArgument) + 1 == v1::INVALID_ARGUMENT);
static_assert(static_cast<int>(ErrorCode::NotLeader) + 1 == v1::NOT_LEADER);
static_assert(static_cast<int>(ErrorCode::Fenced) + 1 == v1::FENCED);
static_assert(v1::ErrorCode_MAX == kErrorCodeCount);

v1::Certainty write_certainty(Certainty from) {
  switch (from) {
    case Certainty::DidNotHappen: return v1::DID_NOT_HAPPEN;
    case Certainty::MayHaveHappened: return v1::MAY_HAVE_HAPPENED;
    case Certainty::Happened: return v1::HAPPENED;
  }
  std::unreachable();
}

/// The alternative of `answer` that a call of this kind is answered with.
template <class Part>
const Part& part_of(const machine::Answer& answer) {
  const Part* part = std::get_if<Part>(&answer);
  PAWL_CHECK(part != nullptr);
  return *part;
}

}  // namespace

void write_answer(const machine::Transacted& answer, v1::TransactReply& reply) {
  reply.set_took_else(answer.branch == machine::Branch::Else);
  for (const machine::StepAnswer& each : answer.answers) {
    v1::Answer& out = *reply.add_answers();
    std::visit(Overloaded{
                   [&](const machine::Created& it) { write_answer(it, *out.mutable_create()); },
                   [&](const machine::Reserved& it) { write_answer(it, *out.mutable_reserve()); },
                   [&](const machine::Deleted& it) { write_answer(it, *out.mutable_delete_()); },
                   [&](const machine::Found& it) { write_answer(it, *out.mutable_get()); },
                   [&](const machine::StoreResult& it) { out.set_store(encode(it)); },
                   [&](const machine::Missing&) {
                     write_error({ErrorCode::NotFound, "no such sequence"}, {}, *out.mutable_error());
                   },
               },
               each);
  }
}

void write_answer(ApiCall call, const machine::Answer& answer, v1::Answer& reply) {
  switch (call) {
    case ApiCall::Create: return write_answer(part_of<machine::Created>(answer), *reply.mutable_create());
    case ApiCall::Next: return write_answer(numbers_in(answer), *reply.mutable_next());
    case ApiCall::Reserve: return write_answer(numbers_in(answer), *reply.mutable_reserve());
    case ApiCall::Get: return write_answer(part_of<machine::Found>(answer), *reply.mutable_get());
    case ApiCall::Delete: return write_answer(part_of<machine::Deleted>(answer), *reply.mutable_delete_());
    case ApiCall::List: return write_answer(part_of<machine::Listed>(answer), *reply.mutable_list());
    case ApiCall::Alter: return write_answer(part_of<machine::Found>(answer), *reply.mutable_alter());
    case ApiCall::Transact:
      return write_answer(part_of<machine::Transacted>(answer), *reply.mutable_transact());
    case ApiCall::Acquire:
    case ApiCall::Renew:
    case ApiCall::GetLock:
    case ApiCall::Await: return write_answer(answer, *reply.mutable_lock());
    case ApiCall::Release: return write_answer(part_of<machine::Released>(answer), *reply.mutable_release());
    case ApiCall::Store: return reply.set_store(encode(part_of<machine::StoreResult>(answer)));
    case ApiCall::ListLocks:
      return write_answer(part_of<machine::LocksListed>(answer), *reply.mutable_list_locks());
  }
  std::unreachable();
}

void write_error(const Error& error, const LeaderHint& leader, v1::Error& out) {
  out.set_code(static_cast<v1::ErrorCode>(static_cast<int>(error.code) + 1));
  out.set_certainty(write_certainty(certainty(error.code)));
  constexpr machine::Remedies kRemedies{
      .for_sequence =
          "use a sequence operation or condition, read it with include_sequence, or delete the sequence "
          "first",
      .for_key = "use a key operation or condition, such as Get or Increment, or delete the key first",
      .for_no_number = "set the key to a number first, or use fractional if it has a fraction"};
  out.set_detail(to_utf8(machine::with_remedy(error, kRemedies)));
  out.set_revision(error.revision);
  out.set_took_else(error.took_else);
  static_assert(v1::Error::Reason_ARRAYSIZE == kErrorReasonCount);
  out.set_reason(static_cast<v1::Error::Reason>(error.reason));
  if (leader.node == kNobody) return;
  out.mutable_leader()->set_id(leader.node.value);
  out.mutable_leader()->set_address(leader.address);
  if (leader.groups > 1) out.mutable_leader()->set_groups(leader.groups);
}

std::expected<ApiError, WireError> read_error(const v1::Error& error) {
  const int number = error.code();
  if (number < 1 || number > kErrorCodeCount) return wrong("Error.code is missing or from a newer version");
  const auto code = static_cast<ErrorCode>(number - 1);
  if (error.certainty() != write_certainty(certainty(code))) {
    return wrong("Error.certainty does not match Error.code");
  }
  return ApiError{.error = {.code = code,
                            .detail = error.detail(),
                            .revision = error.revision(),
                            .took_else = error.took_else(),
                            .reason = read_error_reason(error.reason(), code, error.detail())},
                  .leader = {.node = {error.leader().id()},
                             .address = error.leader().address(),
                             .groups = std::max<std::uint64_t>(error.leader().groups(), 1)}};
}

namespace {

std::expected<ApiOutcome, WireError> read_transact(const v1::TransactReply& reply) {
  machine::Transacted transacted;
  if (reply.took_else()) transacted.branch = machine::Branch::Else;
  for (const v1::Answer& each : reply.answers()) {
    if (each.result_case() == v1::Answer::kTransact)
      return wrong("TransactReply: contains a nested transaction");
    auto part = read_answer(each);
    if (!part) return std::unexpected(part.error());
    const bool is_missing = !part->outcome && part->outcome.error().code == ErrorCode::NotFound;
    if (!part->outcome && !is_missing) return wrong("TransactReply: contains an error");
    if (is_missing) {
      transacted.answers.emplace_back(machine::Missing{});
      continue;
    }
    machine::add_step_answer(*std::move(part->outcome), transacted.answers);
  }
  return ApiOutcome{std::move(transacted), {}};
}

}  // namespace

std::expected<ApiOutcome, WireError> read_answer(const v1::Answer& answer) {
  switch (answer.result_case()) {
    case v1::Answer::kCreate:
      if (!answer.create().has_sequence()) return wrong("CreateReply.sequence is missing");
      return ApiOutcome{machine::Created{.sequence = read_sequence(answer.create().sequence()),
                                         .is_new = answer.create().is_new()},
                        {}};
    case v1::Answer::kNext: return ApiOutcome{read_next(answer.next()), {}};
    case v1::Answer::kReserve: return ApiOutcome{read_reserve(answer.reserve()), {}};
    case v1::Answer::kGet:
      if (!answer.get().has_sequence()) return wrong("GetReply.sequence is missing");
      return ApiOutcome{machine::Found{read_sequence(answer.get().sequence())}, {}};
    case v1::Answer::kDelete:
      return ApiOutcome{machine::Deleted{.incarnation = answer.delete_().incarnation()}, {}};
    case v1::Answer::kList: return ApiOutcome{read_list(answer.list()), {}};
    case v1::Answer::kAlter:
      if (!answer.alter().has_sequence()) return wrong("AlterReply.sequence is missing");
      return ApiOutcome{machine::Found{read_sequence(answer.alter().sequence())}, {}};
    case v1::Answer::kTransact: return read_transact(answer.transact());
    case v1::Answer::kLock:
      if (!answer.lock().has_lock()) return wrong("LockReply.lock is missing");
      if (answer.lock().in_line()) return ApiOutcome{machine::InLine{answer.lock().lock().token()}, {}};
      return ApiOutcome{machine::Locked{.lock = read_lock(answer.lock().lock()),
                                        .left = milliseconds(answer.lock().lock().left_ms())},
                        {}};
    case v1::Answer::kListLocks: return ApiOutcome{read_locks(answer.list_locks()), {}};
    case v1::Answer::kRelease: return ApiOutcome{machine::Released{answer.release().token()}, {}};
    case v1::Answer::kStore: {
      auto result = decode_store_result(answer.store());
      if (!result) return std::unexpected(result.error());
      return ApiOutcome{*std::move(result), {}};
    }
    case v1::Answer::kError: {
      auto error = read_error(answer.error());
      if (!error) return std::unexpected(error.error());
      return ApiOutcome{machine::Outcome{std::unexpect, std::move(error->error)}, std::move(error->leader)};
    }
    case v1::Answer::RESULT_NOT_SET: break;
  }
  return wrong("Answer.result is missing or from a newer version");
}

std::string encode_status_details(int grpc_code, const std::string& message, const v1::Error& error) {
  v1::StatusDetails details;
  details.set_code(grpc_code);
  details.set_message(message);
  v1::Packed& packed = *details.add_details();
  packed.set_type_url(kErrorTypeUrl);
  packed.set_value(error.SerializeAsString());
  return details.SerializeAsString();
}

std::expected<ApiError, WireError> decode_status_details(const std::string& details) {
  v1::StatusDetails from;
  if (!from.ParseFromString(details)) return wrong("status details: corrupt");
  for (const v1::Packed& packed : from.details()) {
    if (packed.type_url() != kErrorTypeUrl) continue;
    v1::Error error;
    if (!error.ParseFromString(packed.value())) return wrong("status details: corrupt");
    return read_error(error);
  }
  return wrong("status details: pawl.v1.Error is missing");
}

}  // namespace pawl::wire
