#include "real/edges/resp/pipeline.h"

#include <utility>

#include "core/machine/commit/footprint.h"
#include "core/machine/commit/operations.h"
#include "core/machine/request_batch.h"
#include "core/machine/roots.h"
#include "core/machine/store/operations.h"
#include "real/edges/resp/key_answer.h"
#include "real/edges/resp/lock_wait.h"
#include "real/edges/resp/transaction.h"
#include "real/redis/commands.h"

namespace pawl::real::resp {
namespace {

/// Names of a command that asks for each by itself: no turn of the loop takes more.
constexpr std::size_t kPartsMax = 16384;
/// Who only reads is spared the reading ahead after so many pipelines.
constexpr int kVainLooksAheadMax = 8;
/// A longer pipeline, of about a hundred GETs, fills batches by itself.
constexpr std::size_t kSharedAheadBytesMax = 4096;

/// The lock that is waited for, if the place in line is to end with the connection: who names a key comes
/// back, and who has a session is alive for as long as that. Or the one that is given back.
std::string line_of(const machine::Request& request) {
  if (const auto* release = std::get_if<machine::LockRelease>(&request.operation)) return release->name;
  const auto* acquire = std::get_if<machine::LockAcquire>(&request.operation);
  const bool is_the_connections =
      acquire != nullptr && acquire->wait > Duration{} && !request.key && !request.guard;
  return is_the_connections ? acquire->name : std::string();
}

bool is_single_read(const KeyCommand& command) {
  const auto* operation = std::get_if<machine::StoreOperation>(&command.steps.front());
  return command.steps.size() == 1 && operation != nullptr && !store::writes(*operation);
}

/// Moves the steps and options out of `command`.
machine::Request take_request(KeyCommand& command) {
  machine::Request request{std::move(command.idempotency_key), {}, std::move(command.guard)};
  if (command.steps.size() > 1 || !command.precondition.conditions.empty() || is_single_read(command)) {
    machine::Transaction transaction{std::move(command.precondition.conditions), std::move(command.steps)};
    if (!transaction.conditions.empty()) transaction.else_steps.emplace();
    if (command.precondition.is_negated) transaction.steps.swap(*transaction.else_steps);
    request.operation = std::move(transaction);
  } else if (auto* reserve = std::get_if<machine::SequenceReserve>(&command.steps.front())) {
    request.operation = std::move(*reserve);
  } else {
    request.operation = std::get<machine::StoreOperation>(std::move(command.steps.front()));
  }
  return request;
}

}  // namespace

/// Whether a change stands behind the command that runs. If one is missed here it waits, nothing worse.
bool Pipeline::is_change_ahead() {
  is_other_read_ahead_ = false;
  if (ahead_.empty() || vain_looks_ahead_ >= kVainLooksAheadMax) return false;
  Command& later = asks_.later_command();
  for (std::string_view rest = ahead_;;) {
    const ParseResult parsed = parse(rest, later);
    if (parsed.state != ParseState::Complete) break;
    rest.remove_prefix(parsed.consumed);
    const CommandFacts* facts = later.size() > 0 ? find_command(later[0]) : nullptr;
    if (facts == nullptr) continue;
    if (facts->name != "get" && facts->has_flag("readonly")) is_other_read_ahead_ = true;
    if (!facts->has_flag("write") && facts->group != "transactions") continue;
    vain_looks_ahead_ = 0;
    return true;
  }
  ++vain_looks_ahead_;
  return false;
}

/// Not while a look is under way beside the log: it could see the change.
bool Pipeline::may_change() {
  if (responder_.pending_count() == 0 || asked_kind_ == Kind::Change) return true;
  vain_looks_ahead_ = 0;
  return false;
}

bool Pipeline::run_increment(std::string_view name, std::int64_t by) {
  if (responder_.pending_count() >= kPendingMax || !may_change()) return false;
  asked_kind_ = Kind::Change;
  asks_.increment(name, by, when_not_leader(), responder_.shared_from_this());
  responder_.add_pending(1);
  return true;
}

Pipeline::Kind Pipeline::kind_of_read() {
  if (responder_.pending_count() > 0) return asked_kind_;
  return is_change_ahead() ? Kind::Change : Kind::Look;
}

/// Not behind GETs in batches: those are shared, or may have to be read again.
bool Pipeline::may_look() {
  if (responder_.pending_count() == 0 || asked_kind_ == Kind::Change || asked_kind_ == Kind::Look)
    return true;
  vain_looks_ahead_ = 0;
  return false;
}

std::optional<Pipeline::Kind> Pipeline::kind_of_get(std::optional<GroupId> group) {
  if (responder_.pending_count() == 0) {
    responder_.set_repeating_gets(false);
    const bool has_waited = std::exchange(has_waited_for_shared_, false);
    // That read would have to wait for a batch, which only a long pipeline makes up for.
    if (is_other_read_ahead_ && ahead_.size() <= kSharedAheadBytesMax) return Kind::Look;
    if (!group) return has_waited || !ahead_.empty() ? Kind::Look : Kind::SharedGets;
    return has_waited || ahead_.size() > kSharedAheadBytesMax ? Kind::PipelinedGets : Kind::SharedGets;
  }
  if (asked_kind_ == Kind::Look) return Kind::Look;
  if (asked_kind_ == Kind::PipelinedGets)
    return group && !responder_.is_repeating_gets() ? std::optional(asked_kind_) : std::nullopt;
  const GetBatches& shared = asks_.shared_gets();
  if (group && shared.generation() == shared_generation_ && !shared.is_full(*group)) return asked_kind_;
  has_waited_for_shared_ = true;
  return std::nullopt;
}

void Pipeline::add_pending(Kind kind, std::size_t reserved_bytes) {
  if (responder_.pending_count() == 0) written_bytes_ /= 2;
  asked_kind_ = kind;
  responder_.add_pending(1);
  responder_.reserve(reserved_bytes);
}

bool Pipeline::run_look(std::string_view name) {
  if (responder_.pending_count() >= kPendingMax) return false;
  const std::size_t bytes = asks_.sizes().of_value("", name, written_bytes_);
  if (!asks_.window().admits(responder_, bytes)) return false;
  if (kind_of_read() == Kind::Change) {
    asks_.look_among_changes(name, when_not_leader(), responder_.shared_from_this());
    add_pending(Kind::Change, bytes);
    return true;
  }
  const std::optional<GroupId> group = asks_.batch_group(name, bytes, when_not_leader());
  const std::optional<Kind> kind = kind_of_get(group);
  if (!kind) return false;
  if (kind == Kind::Look) {
    asks_.look_in_order(name, when_not_leader(), responder_.shared_from_this());
  } else if (group) {
    GetBatches& gets = kind == Kind::SharedGets ? asks_.shared_gets() : asks_.pipelined_gets();
    gets.add(*group, name, bytes, responder_.shared_from_this());
  } else {
    asks_.look(name, when_not_leader(), responder_.shared_from_this());
  }
  shared_generation_ = group ? asks_.shared_gets().generation() : 0;
  add_pending(*kind, bytes);
  return true;
}

bool Pipeline::run_set(const machine::PlainSet& set) {
  static const std::shared_ptr<Continuation> kAnswer = std::make_shared<SetAnswer>();
  node::Ask content = machine::request_of(set);
  return submit(content, kAnswer);
}

bool Pipeline::ask(KeyCommand command) {
  const bool is_query =
      is_single_read(command) && !command.guard && !command.idempotency_key && kind_of_read() != Kind::Change;
  node::Ask content =
      is_query
          ? node::Ask(machine::Query(std::get<machine::StoreOperation>(std::move(command.steps.front()))))
          : take_request(command);
  return submit(content,
                std::make_shared<KeyAnswer>(std::move(command.reply), std::move(command.error_for_sequence)),
                {.is_slow = command.is_slow, .may_skip_log = true});
}

bool Pipeline::ask(SequenceCommand command) {
  const auto* query = std::get_if<machine::Query>(&command.content);
  const bool is_alone = command.more.empty() && command.join == Join::Each;
  if (query == nullptr && !is_alone && !command.is_apart) return ask_together(std::move(command));
  if (command.more.size() >= kPartsMax)
    return responder_.say_error("ERR this command takes at most 16384 names: split it into several commands");
  if (query != nullptr) return ask_looks(std::move(command));
  if (responder_.pending_count() >= kPendingMax || !may_change()) return false;
  const bool runs_alone = spans_groups(command.content);
  if (runs_alone && responder_.pending_count() > 0) return false;
  asked_kind_ = Kind::Change;
  if (command.is_apart) return ask_parts(std::move(command));
  Single single{responder_.shared_from_this(), responder_.answers().expect(), kWhole, command.shape};
  const auto& request = std::get<machine::Request>(command.content);
  single.line = line_of(request);
  if (command.blocks) single.then = std::make_shared<LockWait>(request);
  is_blocked_ = command.blocks || runs_alone;
  asks_.ask(std::move(single), std::move(command.content),
            runs_alone ? node::WhenNotLeader::Forward : when_not_leader());
  responder_.add_pending(1);
  return true;
}

bool Pipeline::ask_looks(SequenceCommand command) {
  const auto& query = std::get<machine::Query>(command.content);
  const bool lists = machine::is_listing(query);
  if (responder_.pending_count() >= kPendingMax || !may_look()) return false;
  if (lists && (responder_.pending_count() > 0 || !asks_.may_list(responder_.shared_from_this())))
    return false;
  // Only looks at sequences can go through the log; the others wait for the answers of changes.
  const bool fits_in_log = std::holds_alternative<machine::SequenceGet>(query);
  if (awaits_change()) return fits_in_log && ask_together(std::move(command));
  if (fits_in_log && responder_.pending_count() == 0 && is_change_ahead())
    return ask_together(std::move(command));
  asked_kind_ = Kind::Look;
  is_blocked_ = lists;
  Single single{responder_.shared_from_this(), responder_.answers().expect(), kWhole, command.shape};
  if (command.is_of_one_lock)
    single.then = std::make_shared<OneLock>(std::get<machine::LockList>(query).prefix);
  asks_.ask(std::move(single), std::move(command.content), when_not_leader());
  responder_.add_pending(1);
  return true;
}

/// Each for itself; the answers are joined when all are there.
bool Pipeline::ask_parts(SequenceCommand command) {
  const AnswerNumber answer = responder_.answers().expect();
  responder_.answers().split(answer, 1 + command.more.size(), command.join);
  responder_.add_pending(1 + command.more.size());
  // No one node may lead all of them, and each would send the client to another.
  const node::WhenNotLeader way =
      asks_.group_count() > 1 && !command.more.empty() ? node::WhenNotLeader::Forward : when_not_leader();
  asks_.ask({responder_.shared_from_this(), answer, 0, command.shape}, std::move(command.content), way);
  for (std::size_t i = 0; i < command.more.size(); ++i)
    asks_.ask({responder_.shared_from_this(), answer, i + 1, command.shape}, std::move(command.more[i]), way);
  return true;
}

/// As one request that goes through the log, looks as well.
bool Pipeline::ask_together(SequenceCommand command) {
  if (!may_change()) return false;
  TransactionQueue steps;
  if (const auto added = steps.add(std::move(command)); !added) return responder_.say_error(added.error());
  node::Ask whole = machine::Request{steps.take_key(), steps.take_transaction(), steps.take_guard()};
  return submit(whole, std::make_shared<StepsAnswer>(std::move(steps.take_plan().front())));
}

bool Pipeline::spans_groups(const node::Ask& content) const {
  const auto* request = std::get_if<machine::Request>(&content);
  if (request == nullptr ||
      (!request->guard && !std::holds_alternative<machine::Transaction>(request->operation)))
    return false;
  return !commit::group_of(*request, asks_.group_count());
}

bool Pipeline::submit(node::Ask& content, std::shared_ptr<Continuation> then, SubmitOptions options) {
  const auto* request = std::get_if<machine::Request>(&content);
  if (responder_.pending_count() >= kPendingMax || !(request != nullptr ? may_change() : may_look()))
    return false;
  const bool runs_alone = spans_groups(content);
  if (runs_alone && responder_.pending_count() > 0) return false;
  const std::size_t sent = request != nullptr ? machine::size_bytes(*request) : 0;
  const std::size_t bytes = std::max(sent + asks_.sizes().of_response(content, written_bytes_),
                                     options.is_slow ? TransferWindow::kEachMax : 0);
  if (!asks_.window().admits(responder_, bytes)) return false;
  // A read beside the log blocks the connection, so within one group a pipeline is faster through the log.
  const bool is_only_command =
      responder_.pending_count() == 0 && ahead_.empty() && !responder_.wants_redirect();
  const bool skips_log =
      options.may_skip_log && is_only_command && request != nullptr && commit::only_reads(*request);
  Single single{responder_.shared_from_this(), responder_.answers().expect(), kWhole, Shape::LastNumber,
                std::move(then)};
  add_pending(request != nullptr ? Kind::Change : Kind::Look, bytes);
  written_bytes_ = std::max(written_bytes_, sent);
  is_blocked_ = runs_alone || skips_log;
  single.runs_alone = skips_log;
  asks_.ask(std::move(single), std::move(content),
            runs_alone ? node::WhenNotLeader::Forward : when_not_leader());
  return true;
}

AnswerNumber Pipeline::expect_change() {
  const AnswerNumber number = responder_.answers().expect();
  add_pending(Kind::Change, 0);
  return number;
}

bool Pipeline::ask_alone(std::shared_ptr<Continuation> then, machine::Query first) {
  if (responder_.pending_count() > 0) return false;
  if (machine::is_listing(first) && !asks_.may_list(responder_.shared_from_this())) return false;
  is_blocked_ = true;
  Single single{responder_.shared_from_this(), expect_change(), kWhole, Shape::Page, std::move(then)};
  single.began_at = read_monotonic();
  asks_.ask(std::move(single), std::move(first), node::WhenNotLeader::Forward);
  return true;
}

bool Pipeline::list(std::shared_ptr<Continuation> then, machine::Query first) {
  if (responder_.pending_count() > 0 || !asks_.may_list(responder_.shared_from_this())) return false;
  asked_kind_ = Kind::Look;
  is_blocked_ = true;
  Single single{responder_.shared_from_this(), responder_.answers().expect(), kWhole, Shape::Page,
                std::move(then)};
  single.began_at = read_monotonic();
  asks_.ask(std::move(single), std::move(first), when_not_leader());
  responder_.add_pending(1);
  return true;
}

}  // namespace pawl::real::resp
