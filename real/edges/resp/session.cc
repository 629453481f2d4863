#include "real/edges/resp/session.h"

#include <utility>

#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/machine/roots.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/lock_wait.h"
#include "real/edges/resp/sequence_command.h"

namespace pawl::real::resp {
namespace {

/// Commands of one connection that may be under way.
constexpr std::size_t kAskedMax = 8192;
/// What the commands that it answers itself may take at a time.
constexpr Duration kOwnWorkMax = microseconds(500);

/// Longer commands are taken when nothing else of their connection is under way, and only those that ask the
/// node something.
constexpr std::size_t kLongCommandBytes = 128U << 10U;
constexpr std::size_t kOwnWordsMax = 1024;
/// Names of a command that asks for each by itself: no turn of the loop takes more.
constexpr std::size_t kPartsMax = 16384;
/// Who only reads is spared the reading ahead after so many pipelines.
constexpr int kVainLooksAheadMax = 8;

bool is_sound_name(std::string_view name) { return !name.empty() && name.size() <= kNameBytesMax; }

bool is_long(const Command& command) {
  std::size_t bytes = 0;
  for (const std::string_view word : command.arguments()) bytes += word.size();
  return command.size() > kOwnWordsMax || bytes > kLongCommandBytes;
}

/// The lock that is waited for, if the place in line is to end with the connection: who names a key comes
/// back, and who has a session is alive for as long as that. Or the one that is given back.
std::string line_of(const machine::Request& request) {
  if (const auto* release = std::get_if<machine::LockRelease>(&request.operation)) return release->name;
  const auto* acquire = std::get_if<machine::LockAcquire>(&request.operation);
  const bool is_the_connections =
      acquire != nullptr && acquire->wait > Duration{} && !request.key && !request.guard;
  return is_the_connections ? acquire->name : std::string();
}

}  // namespace

Session::Session(Asks& asks, std::uint64_t id, std::string& out, Touched& owner)
    : asks_(asks), id_(id), out_(&out), answers_(out), owner_(&owner), wants_redirect_(asks.redirects()) {}

Consumed Session::consume(std::string_view bytes) {
  Consumed consumed;
  own_work_ = {};
  while (!is_closing_ && consumed.bytes < kBiteBytes) {
    if (own_work_ > kOwnWorkMax && consumed.bytes < bytes.size()) wait_for_turn();
    if (wants_turn_ || !asks_.budget().has_room(out_->size() + answers_.waiting_bytes())) {
      consumed.progress = Progress::NeedsAnswers;
      break;
    }
    const Consumed one = take(bytes.substr(consumed.bytes));
    consumed = {consumed.bytes + one.bytes, one.progress};
    if (one.bytes == 0) break;
  }
  if (is_closing_) consumed.progress = Progress::Closing;
  return consumed;
}

Consumed Session::take(std::string_view bytes) {
  constexpr Consumed kNotNow{0, Progress::NeedsAnswers};
  if (skipper_) return skip(bytes);
  if (bytes.size() < wanted_bytes_) return {};
  if ((has_long_command_ || is_blocked_) && asked_count_ > 0) return kNotNow;
  is_blocked_ = false;
  Command& command = asks_.command();
  const ParseResult parsed = parse(bytes, command);
  wanted_bytes_ = parsed.wanted;
  if (parsed.state == ParseState::TooLarge) {
    leave_out(command, parsed.problem);
    return skip(bytes);
  }
  if (parsed.state == ParseState::Malformed) refuse(parsed.problem);
  if (parsed.state != ParseState::Complete) return {};
  if (command.size() == 0) return {parsed.consumed};
  has_long_command_ = parsed.consumed > kLongCommandBytes;
  ahead_ = bytes.substr(parsed.consumed);
  if ((has_long_command_ && asked_count_ > 0) || !run(command)) return kNotNow;
  has_long_command_ = false;
  asks_.count_commands(1);
  if (tracking_.is_on() && !transaction_) {
    const std::string push = tracking_.push_behind(command);
    if (!push.empty()) say([&](std::string& out) { out += push; });
  }
  return {parsed.consumed};
}

Consumed Session::skip(std::string_view bytes) {
  const ParseResult skipped = skipper_->skip(bytes);
  if (skipped.state == ParseState::Malformed) refuse(skipped.problem);
  if (skipped.state == ParseState::Complete) skipper_.reset();
  return {skipped.consumed};
}

void Session::leave_out(const Command& command, std::string_view problem) {
  if (!transaction_ && command.size() > 0 && is_word(command[0], "WATCH")) watches_too_much_ = true;
  complain("ERR " + std::string(problem));
  skipper_.emplace();
  wanted_bytes_ = 0;
}

void Session::refuse_for_room(std::string_view bytes) {
  parse(bytes, asks_.command());
  leave_out(asks_.command(), "this node's client buffers are full: send shorter commands, or retry later");
}

void Session::refuse(std::string_view problem) {
  say([&](std::string& out) { add_error(out, "ERR " + std::string(problem)); });
  is_closing_ = true;
}

bool Session::say_ok() {
  say([](std::string& out) { add_simple(out, "OK"); });
  return true;
}

bool Session::say_error(std::string_view text) {
  say([&](std::string& out) { add_error(out, text); });
  return true;
}

bool Session::complain(std::string_view text) {
  if (transaction_) transaction_->spoil();
  return say_error(text);
}

bool Session::run(const Command& command) {
  const std::string_view name = command[0];
  if (!transaction_) {
    if (command.size() == 2 && is_word(name, "INCR")) return run_increment(command[1], 1);
    if (command.size() == 2 && is_word(name, "GET") && is_sound_name(command[1])) return run_look(command[1]);
    if (command.size() == 3 && is_word(name, "INCRBY")) {
      if (const auto by = read_integer(command[2])) return run_increment(command[1], *by);
    }
  }
  if (waiting_count() > kAskedMax) return false;
  const CommandFacts* facts = find_command(name);
  if (facts == nullptr) return complain(unknown_command(name));
  if (!facts->takes(command.size())) return complain(wrong_arity(*facts));
  last_command_ = facts->name;
  if (facts->group == "transactions") return run_transaction_command(command);
  if (!is_sequence_command(name)) return run_own(command, *facts);
  return transaction_ ? queue(command) : run_sequence_command(command);
}

/// What the session answers itself.
bool Session::run_own(const Command& command, const CommandFacts& facts) {
  if (const CommandFacts* subcommand = command.size() > 1 ? find_subcommand(facts, command[1]) : nullptr) {
    if (!subcommand->takes(command.size())) return complain(wrong_arity(*subcommand));
    last_command_ = subcommand->name;
  }
  if (last_command_ != "command|getkeys" && is_long(command))
    return complain(
        "ERR this command takes at most 1024 arguments and 131072 bytes: split it into several commands");
  const Instant began = read_monotonic();
  const Run runner = local_command(facts.name);
  const bool is_queued = transaction_ && facts.name != "quit" && facts.name != "reset";
  const bool is_taken = is_queued ? queue_own(command, runner) : (this->*runner)(command);
  own_work_ = own_work_ + (read_monotonic() - began);
  return is_taken;
}

/// Whether a change stands behind the command that runs. If one is missed here it waits, nothing worse.
bool Session::is_change_ahead() {
  if (ahead_.empty() || vain_looks_ahead_ >= kVainLooksAheadMax) return false;
  Command& later = asks_.later_command();
  for (std::string_view rest = ahead_.substr(0, kBiteBytes);;) {
    const ParseResult parsed = parse(rest, later);
    if (parsed.state != ParseState::Complete) break;
    rest.remove_prefix(parsed.consumed);
    const CommandFacts* facts = later.size() > 0 ? find_command(later[0]) : nullptr;
    if (facts == nullptr || (!facts->has_flag("write") && facts->group != "transactions")) continue;
    vain_looks_ahead_ = 0;
    return true;
  }
  ++vain_looks_ahead_;
  return false;
}

/// Not while a look is under way beside the log: it could see the change.
bool Session::may_change() {
  if (asked_count_ == 0 || asked_kind_ == Kind::Change) return true;
  vain_looks_ahead_ = 0;
  return false;
}

bool Session::wait_for_turn() {
  wants_turn_ = true;
  touch();
  return false;
}

bool Session::run_increment(std::string_view name, std::int64_t by) {
  if (asked_count_ >= kAskedMax || !may_change()) return false;
  asked_kind_ = Kind::Change;
  last_command_ = "incr";
  const bool is_sound = is_sound_name(name) && by >= 1 && by <= kCombinedCountMax;
  if (is_sound) {
    asks_.increment(name, by, when_not_leader(), shared_from_this());
  } else {
    // Alone, so that the node's refusal reaches nobody else.
    machine::Request request{{}, machine::SequenceReserve{std::string(name), by, asks_.on_missing()}};
    asks_.ask({shared_from_this(), answers_.expect(), kWhole, Shape::LastNumber}, std::move(request),
              when_not_leader());
  }
  ++asked_count_;
  return true;
}

bool Session::run_look(std::string_view name) {
  if (asked_count_ >= kAskedMax) return false;
  if (asked_count_ == 0) asked_kind_ = is_change_ahead() ? Kind::Change : Kind::Look;
  last_command_ = "get";
  if (asked_kind_ == Kind::Look) {
    asks_.look(name, when_not_leader(), shared_from_this());
  } else {
    asks_.look_among_changes(name, when_not_leader(), shared_from_this());
  }
  ++asked_count_;
  return true;
}

bool Session::run_sequence_command(const Command& command) {
  auto read = read_sequence_command(command, asks_.on_missing());
  if (!read) return say_error(read.error());
  return ask(*std::move(read));
}

void Session::close() {
  is_closed_ = true;
  leave_lines();
}

void Session::leave_lines() {
  for (const auto& [token, lock] : std::exchange(in_line_, {})) asks_.left_lines().leave(lock, token);
}

void Session::stands(const std::string& line, const machine::Answer& answer) {
  // Of more at once the oldest end by themselves, if they have not already.
  constexpr std::size_t kInLineMax = 1000;
  if (const auto* place = std::get_if<machine::InLine>(&answer); place != nullptr && !line.empty()) {
    if (is_closed_) return asks_.left_lines().leave(line, place->token);
    in_line_.emplace(place->token, line);
    if (in_line_.size() > kInLineMax) in_line_.erase(in_line_.begin());
  }
  // Its turn came, or it gave up.
  if (const auto* locked = std::get_if<machine::Locked>(&answer))
    in_line_.erase({locked->lock.token, locked->lock.name});
  if (const auto* released = std::get_if<machine::Released>(&answer)) in_line_.erase({released->token, line});
}

bool Session::ask(SequenceCommand command) {
  const auto* query = std::get_if<machine::Query>(&command.content);
  const bool is_alone = command.more.empty() && command.join == Join::Each;
  if (query == nullptr && !is_alone && !command.is_apart) return ask_together(std::move(command));
  if (command.more.size() >= kPartsMax)
    return say_error("ERR this command takes at most 16384 names: split it into several commands");
  if (query != nullptr) return ask_looks(std::move(command));
  if (asked_count_ >= kAskedMax || !may_change()) return false;
  asked_kind_ = Kind::Change;
  if (command.is_apart) return ask_parts(std::move(command));
  Single single{shared_from_this(), answers_.expect(), kWhole, command.shape};
  const auto& request = std::get<machine::Request>(command.content);
  single.line = line_of(request);
  if (command.blocks) single.then = std::make_shared<LockWait>(request);
  is_blocked_ = command.blocks;
  asks_.ask(std::move(single), std::move(command.content), when_not_leader());
  ++asked_count_;
  return true;
}

bool Session::ask_looks(SequenceCommand command) {
  const auto& query = std::get<machine::Query>(command.content);
  const bool lists = machine::is_listing(query);
  if (asked_count_ >= kAskedMax) return false;
  if (lists && (asked_count_ > 0 || !asks_.may_list(shared_from_this()))) return false;
  // Only looks at sequences can go through the log; the others wait for the answers of changes.
  const bool fits_in_log = std::holds_alternative<machine::SequenceGet>(query) &&
                           (command.more.empty() || asks_.group_count() == 1);
  if (awaits_change()) return fits_in_log && ask_together(std::move(command));
  if (fits_in_log && asked_count_ == 0 && is_change_ahead()) return ask_together(std::move(command));
  asked_kind_ = Kind::Look;
  if (!command.more.empty() || command.join != Join::Each) return ask_parts(std::move(command));
  Single single{shared_from_this(), answers_.expect(), kWhole, command.shape};
  if (command.is_of_one_lock)
    single.then = std::make_shared<OneLock>(std::get<machine::LockList>(query).prefix);
  asks_.ask(std::move(single), std::move(command.content), when_not_leader());
  ++asked_count_;
  return true;
}

/// Each for itself; the answers are joined when all are there.
bool Session::ask_parts(SequenceCommand command) {
  const AnswerNumber answer = answers_.expect();
  answers_.split(answer, 1 + command.more.size(), command.join);
  asked_count_ += 1 + command.more.size();
  // No one node may lead all of them, and each would send the client to another.
  const node::WhenNotLeader way =
      asks_.group_count() > 1 && !command.more.empty() ? node::WhenNotLeader::Forward : when_not_leader();
  asks_.ask({shared_from_this(), answer, 0, command.shape}, std::move(command.content), way);
  for (std::size_t i = 0; i < command.more.size(); ++i)
    asks_.ask({shared_from_this(), answer, i + 1, command.shape}, std::move(command.more[i]), way);
  return true;
}

/// As one request that goes through the log, looks as well.
bool Session::ask_together(SequenceCommand command) {
  if (!may_change()) return false;
  TransactionQueue steps;
  if (const auto added = steps.add(std::move(command)); !added) return say_error(added.error());
  return ask_transaction({steps.take_key(), steps.take_transaction(), steps.take_guard()},
                         std::make_shared<StepsAnswer>(std::move(steps.take_plan().front())));
}

bool Session::ask_transaction(machine::Request whole, std::shared_ptr<Continuation> then) {
  if (asks_.group_count() > 1 && !machine::common_root(whole))
    return say_error("CROSSSLOT Keys in request don't hash to the same slot: " +
                     node::several_roots().detail);
  asked_kind_ = Kind::Change;
  asks_.ask({shared_from_this(), answers_.expect(), kWhole, Shape::LastNumber, std::move(then)},
            std::move(whole), when_not_leader());
  ++asked_count_;
  return true;
}

}  // namespace pawl::real::resp
