#include "real/edges/resp/session.h"

#include <utility>

#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/machine/roots.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/sequence_command.h"

namespace pawl::real::resp {
namespace {

/// Commands of one connection that may be under way.
constexpr std::size_t kAskedMax = 8192;
/// What the commands that it answers itself may take at a time.
constexpr Duration kOwnWorkMax = microseconds(500);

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
  Command& command = asks_.command();
  std::uint64_t count = 0;
  own_work_ = {};
  while (!is_closing_) {
    if (own_work_ > kOwnWorkMax && consumed.bytes < bytes.size()) wait_for_turn();
    if (wants_turn_ || !asks_.budget().has_room(out_->size() + answers_.waiting_bytes())) {
      consumed.progress = Progress::NeedsAnswers;
      break;
    }
    const std::string_view rest = bytes.substr(consumed.bytes);
    if (rest.size() < wanted_bytes_) break;
    const ParseResult parsed = parse(rest, command);
    wanted_bytes_ = parsed.wanted;
    if (parsed.state == ParseState::Incomplete) break;
    if (parsed.state == ParseState::Malformed) {
      refuse(parsed.problem);
      break;
    }
    if (command.size() > 0 && !run(command)) {
      consumed.progress = Progress::NeedsAnswers;
      break;
    }
    ++count;
    consumed.bytes += parsed.consumed;
  }
  asks_.count_commands(count);
  if (is_closing_) consumed.progress = Progress::Closing;
  return consumed;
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
    if (command.size() == 2 && is_word(name, "GET")) {
      if (looks_alone(command[1])) return run_look(command[1]);
      if (looks_behind(command[1])) return true;
    }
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
  if (transaction_ && facts->name != "quit" && facts->name != "reset") {
    queue(command);
    return true;
  }
  if (is_sequence_command(name)) return run_sequence_command(command);
  const Instant began = read_monotonic();
  const bool is_taken = (this->*local_command(facts->name))(command);
  own_work_ = own_work_ + (read_monotonic() - began);
  return is_taken;
}

bool Session::wait_for_turn() {
  wants_turn_ = true;
  touch();
  return false;
}

bool Session::run_increment(std::string_view name, std::int64_t by) {
  if (asked_count_ >= kAskedMax || (asked_count_ > 0 && asked_kind_ != Kind::Change)) return false;
  asked_kind_ = Kind::Change;
  last_command_ = "incr";
  const bool is_sound = !name.empty() && name.size() <= kNameBytesMax && by >= 1 && by <= kReserveCountMax;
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

/// What is refused, or goes through the log behind changes, is no common look.
bool Session::looks_alone(std::string_view name) const {
  const bool is_sound = !name.empty() && name.size() <= kNameBytesMax;
  return is_sound && (asked_count_ == 0 || asked_kind_ == Kind::Look);
}

bool Session::looks_behind(std::string_view name) {
  if (asked_count_ >= kAskedMax || asked_kind_ != Kind::Change) return false;
  if (!asks_.look_behind(name, when_not_leader(), shared_from_this())) return false;
  last_command_ = "get";
  ++asked_count_;
  return true;
}

bool Session::run_look(std::string_view name) {
  if (asked_count_ >= kAskedMax) return false;
  asked_kind_ = Kind::Look;
  last_command_ = "get";
  asks_.look(name, when_not_leader(), shared_from_this());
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
  if (query != nullptr) return ask_looks(std::move(command));
  if (asked_count_ >= kAskedMax || (asked_count_ > 0 && asked_kind_ != Kind::Change)) return false;
  asked_kind_ = Kind::Change;
  if (command.is_apart) return ask_parts(std::move(command));
  Single single{shared_from_this(), answers_.expect(), kWhole, command.shape};
  single.line = line_of(std::get<machine::Request>(command.content));
  asks_.ask(std::move(single), std::move(command.content), when_not_leader());
  ++asked_count_;
  return true;
}

bool Session::ask_looks(SequenceCommand command) {
  const auto& query = std::get<machine::Query>(command.content);
  const bool lists = machine::is_listing(query);
  if (asked_count_ >= kAskedMax) return false;
  if (lists && (asked_count_ > 0 || !asks_.may_list(shared_from_this()))) return false;
  if (asked_count_ > 0 && asked_kind_ == Kind::Change) {
    // Only a look at a sequence can go through the log behind them; the others wait for their answers.
    if (!std::holds_alternative<machine::SequenceGet>(query)) return false;
    if (!command.more.empty() && asks_.group_count() > 1) return false;
    return ask_together(std::move(command));
  }
  asked_kind_ = Kind::Look;
  if (!command.more.empty() || command.join != Join::Each) return ask_parts(std::move(command));
  asks_.ask({shared_from_this(), answers_.expect(), kWhole, command.shape}, std::move(command.content),
            when_not_leader());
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
  if (asked_count_ > 0 && asked_kind_ != Kind::Change) return false;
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
