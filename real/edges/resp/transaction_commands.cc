#include "real/edges/resp/transaction_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/machine/store/operations.h"
#include "core/transactions/preview.h"
#include "real/edges/resp/asks.h"
#include "real/redis/commands.h"

namespace pawl::real::resp {
namespace {

/// Of a name that was not seen yet: no sequence has this incarnation, so that an EXEC that comes first does
/// nothing.
constexpr std::uint64_t kUnseen = UINT64_MAX;
constexpr std::size_t kWatchedMax = 4096;

/// What changes nothing, and does not depend on what a transaction does.
constexpr auto kHarmless = std::to_array<std::string_view>({"ping",
                                                            "echo",
                                                            "select",
                                                            "unwatch",
                                                            "time",
                                                            "info",
                                                            "role",
                                                            "readonly",
                                                            "readwrite",
                                                            "asking",
                                                            "config|get",
                                                            "client|id",
                                                            "client|getname",
                                                            "client|info",
                                                            "client|setinfo",
                                                            "client|no-evict",
                                                            "client|no-touch",
                                                            "client|getredir",
                                                            "client|trackinginfo",
                                                            "cluster|keyslot",
                                                            "cluster|myid",
                                                            "script|load",
                                                            "script|exists",
                                                            "script|flush",
                                                            "command|count"});

machine::Condition no_write_after(const WatchedName& watched, std::int64_t timestamp) {
  store::KeyCompare unchanged;
  unchanged.space = watched.database.space();
  unchanged.key = watched.name;
  unchanged.target = store::Target::UnchangedSince;
  unchanged.number = timestamp;
  return store::condition(std::move(unchanged));
}

machine::Condition never_true(WatchedName watched) {
  if (!is_sequence_name(watched.name)) watched.name = "watched";
  if (!watched.database.is_default()) return no_write_after(watched, -1);
  return machine::SequenceStands{watched.name, kUnseen, 0};
}

/// A read that needs no other right than the condition does.
machine::Step read_of_name_in(const machine::Condition& condition) {
  const transactions::Name name = transactions::name_of(condition);
  if (name.space.empty()) return metadata_read(name.key);
  return store::operation({store::GetKeyRequest{.space = name.space, .key = name.key, .omit_value = true}});
}

/// `seen` answers read_watched(). In database 0 the name may become a key or a sequence, whichever it is now.
std::vector<machine::Condition> unchanged_since(const WatchedName& watched, const machine::StepAnswer& seen) {
  if (const auto* space = store::reply_as<store::SpaceReply>(seen))
    return {no_write_after(watched, static_cast<std::int64_t>(space->timestamp))};
  const std::string& name = watched.name;
  if (const auto* found = std::get_if<machine::Found>(&seen))
    return {machine::SequenceStands{name, found->sequence.incarnation, found->sequence.revision}};
  const auto* result = std::get_if<machine::StoreResult>(&seen);
  if (result == nullptr) return {machine::SequenceStands{name}};
  const auto& read = *store::reply_as<store::GetKeyReply>(*result);
  if (read.entry && read.entry->is_sequence)
    return {machine::SequenceStands{name, read.entry->create_revision, read.entry->revision}};
  std::vector<machine::Condition> conditions{
      no_write_after(watched, static_cast<std::int64_t>(read.revision))};
  if (!read.entry && is_sequence_name(name)) conditions.emplace_back(machine::SequenceStands{name});
  return conditions;
}

}  // namespace

bool TransactionCommands::run(const Command& command) {
  if (prepared_) return submit_prepared();
  const std::string_view name = command[0];
  if (is_word(name, "MULTI")) {
    if (transaction_) return responder_.say_error("ERR MULTI calls can not be nested");
    transaction_ = std::make_unique<TransactionQueue>();
    return responder_.say_ok();
  }
  if (is_word(name, "WATCH")) {
    if (transaction_) return responder_.say_error("ERR WATCH inside MULTI is not allowed");
    return watch_names(command);
  }
  if (is_word(name, "UNWATCH")) {
    if (transaction_) return queue_own(command, "unwatch", [&] { return responder_.say_ok(); });
    forget_watched();
    return responder_.say_ok();
  }
  if (!transaction_) return responder_.say_error("ERR " + upper(name) + " without MULTI");
  if (is_word(name, "EXEC")) return exec();
  reset();
  return responder_.say_ok();
}

bool TransactionCommands::complain(std::string_view text) {
  if (transaction_) transaction_->spoil();
  return responder_.say_error(text);
}

bool TransactionCommands::deny(std::string_view name, std::string_view text) {
  prepared_.reset();
  if (name == "exec") reset();
  if (name == "watch") fail_watch();
  return complain(text);
}

bool TransactionCommands::queue(const Command& command) {
  auto read = read_sequence_command(command);
  return confirm_queued(read ? transaction_->add(*std::move(read))
                             : std::unexpected(std::move(read.error())));
}

/// It is answered now, and the answer is kept for EXEC.
bool TransactionCommands::queue_own(const Command& command, std::string_view name,
                                    const std::function<bool()>& runner) {
  const bool changes_database = name == "select" && command[1] != std::to_string(responder_.database().index);
  if (std::ranges::count(kHarmless, name) == 0 || changes_database) {
    std::string words = upper(name);
    std::ranges::replace(words, '|', ' ');
    return complain("ERR " + words + " is not allowed in a MULTI: send it before or after");
  }
  std::string text;
  responder_.divert(&text);
  const bool is_taken = runner();
  responder_.divert(nullptr);
  if (!is_taken) return false;
  transaction_->add(std::move(text));
  return confirm_queued({});
}

bool TransactionCommands::confirm_queued(std::expected<void, std::string> queued) {
  if (queued && !asks_.budget().has_room_for_request(responder_.buffered_bytes() + held_bytes())) {
    queued = std::unexpected(
        "ERR the transaction is too large, or this node's client buffers are full: send fewer commands at a "
        "time");
  }
  if (!queued) return complain(queued.error());
  responder_.say([](std::string& out) { add_simple(out, "QUEUED"); });
  return true;
}

void TransactionCommands::drop_large_transaction() {
  if (transaction_ && transaction_->held_bytes() > Budget::kAlways)
    transaction_->spoil("an idle timeout: send a large transaction without pauses");
}

bool TransactionCommands::exec() {
  const bool must_wait = is_watching_ || transaction_->needs_script_runner();
  if (!pipeline_.may_change() || (responder_.pending_count() > 0 && must_wait)) return false;
  is_watching_ = false;
  const std::unique_ptr<TransactionQueue> transaction = std::move(transaction_);
  std::vector<machine::Condition> watched = take_watched();
  if (transaction->is_spoilt())
    return responder_.say_error(
        fmt::format("EXECABORT Transaction discarded because of {}.", transaction->why_spoilt()));
  // A repetition would watch what the first one has changed, and be another request.
  if (transaction->has_key() && !watched.empty())
    return responder_.say_error("EXECABORT nothing was changed: use KEY or WATCH, not both");
  if (transaction->needs_script_runner()) return scripts_.exec(*transaction, std::move(watched));
  machine::Transaction whole = transaction->take_transaction();
  std::vector<PlannedAnswer> plan = transaction->take_plan();
  if (whole.steps.empty() && !watched.empty()) {
    // A transaction has to do something: it looks at a name, and ExecAnswer tells nobody.
    whole.steps.push_back(read_of_name_in(watched.front()));
  }
  if (whole.steps.empty()) {
    responder_.say([&](std::string& out) {
      add_array(out, plan.size());
      add_planned(out, plan, {}, responder_.protocol());
    });
    return true;
  }
  whole.conditions = std::move(watched);
  prepared_ = std::make_unique<Prepared>(
      machine::Request{transaction->take_key(), std::move(whole), transaction->take_guard()},
      std::make_shared<ExecAnswer>(std::move(plan)));
  return submit_prepared();
}

bool TransactionCommands::submit_prepared() {
  if (!pipeline_.submit(prepared_->request, prepared_->then)) return false;
  prepared_.reset();
  return true;
}

std::vector<machine::Condition> TransactionCommands::take_watched() {
  std::vector<machine::Condition> all;
  for (auto& [name, conditions] : watched_) {
    if (conditions.empty()) all.push_back(never_true(name));
    std::ranges::move(conditions, std::back_inserter(all));
  }
  // A pipelining client has not seen that its WATCH was refused.
  if (watches_too_much_) all.push_back(never_true({responder_.database(), {}}));
  forget_watched();
  return all;
}

bool TransactionCommands::watch_names(const Command& command) {
  if (!pipeline_.may_change()) return false;
  const Database database = responder_.database();
  const std::vector<std::string> names(command.arguments().begin() + 1, command.arguments().end());
  std::size_t count = watched_.size();
  bool is_sound = true;
  for (const std::string& name : names) {
    count += watched_.contains({database, name}) ? 0 : 1;
    // In a condition, an empty key stands for the whole space.
    is_sound = is_sound && name.size() <= store::kKeySizeMax && (database.is_default() || !name.empty());
  }
  if (!is_sound || count > kWatchedMax) {
    watches_too_much_ = true;
    return responder_.say_error(fmt::format("ERR at most {} names of up to {} bytes can be watched at a time",
                                            kWatchedMax, store::kKeySizeMax));
  }
  if (!read_watched(names)) return false;
  for (const std::string& name : names)
    if (watched_.try_emplace({database, name}).second) name_bytes_ += name.size();
  is_watching_ = true;
  return true;
}

bool TransactionCommands::read_watched(const std::vector<std::string>& names) {
  const Database database = responder_.database();
  auto then = std::make_shared<WatchAnswer>(*this, database, names);
  // The revisions of a named space are no timestamps, so this reads its clock. No later read may overtake it.
  if (!database.is_default())
    return pipeline_.ask_alone(std::move(then),
                               store::operation({store::GetSpaceRequest{.space = database.space()}}));
  machine::Transaction looks;
  for (const std::string& name : names) looks.steps.emplace_back(metadata_read(name));
  node::Ask request = machine::Request{{}, std::move(looks)};
  return pipeline_.submit(request, std::move(then), {.may_skip_log = true});
}

void TransactionCommands::watch(const WatchedName& name, const machine::StepAnswer& seen) {
  // A name that is watched twice must stay as it was seen first.
  const auto watched = watched_.find(name);
  if (watched != watched_.end() && watched->second.empty()) watched->second = unchanged_since(name, seen);
}

void TransactionCommands::forget_watched() {
  for (const auto& [watched, conditions] : watched_) name_bytes_ -= watched.name.size();
  watched_.clear();
  watches_too_much_ = false;
}

}  // namespace pawl::real::resp
