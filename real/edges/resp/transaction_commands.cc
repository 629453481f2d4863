#include "real/edges/resp/transaction_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/commands.h"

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
                                                            "command|count"});

}  // namespace

bool TransactionCommands::run(const Command& command) {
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

bool TransactionCommands::queue(const Command& command) {
  auto read = read_sequence_command(command, asks_.on_missing());
  return confirm_queued(read ? transaction_->add(*std::move(read))
                             : std::unexpected(std::move(read.error())));
}

/// It is answered now, and the answer is kept for EXEC.
bool TransactionCommands::queue_own(const Command& command, std::string_view name,
                                    const std::function<bool()>& runner) {
  if (std::ranges::count(kHarmless, name) == 0 || (name == "select" && command[1] != "0")) {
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
  if (queued && !asks_.budget().has_room(responder_.buffered_bytes() + held_bytes())) {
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
  if (!pipeline_.may_change() || (responder_.pending_count() > 0 && is_watching_)) return false;
  is_watching_ = false;
  const std::unique_ptr<TransactionQueue> transaction = std::move(transaction_);
  std::vector<machine::Condition> watched;
  for (auto& [name, stands] : watched_) watched.emplace_back(std::move(stands));
  // Whoever did not wait for the refusal relies on it.
  if (watches_too_much_)
    watched.emplace_back(machine::SequenceStands{.name = "watched", .incarnation = kUnseen, .revision = 0});
  forget_watched();
  if (transaction->is_spoilt())
    return responder_.say_error(
        fmt::format("EXECABORT Transaction discarded because of {}.", transaction->why_spoilt()));
  machine::Transaction whole = transaction->take_transaction();
  std::vector<PlannedAnswer> plan = transaction->take_plan();
  if (whole.steps.empty() && !watched.empty()) {
    // A transaction has to do something: it looks at a name, and ExecAnswer tells nobody.
    whole.steps.emplace_back(machine::SequenceGet{std::get<machine::SequenceStands>(watched.front()).name});
  }
  if (whole.steps.empty()) {
    responder_.say([&](std::string& out) {
      add_array(out, plan.size());
      add_planned(out, plan, {}, responder_.protocol());
    });
    return true;
  }
  std::optional<std::string> key = transaction->take_key();
  // A repetition would watch what the first one has changed, and be another request.
  if (key && !watched.empty())
    return responder_.say_error("EXECABORT nothing was changed: use KEY or WATCH, not both");
  whole.conditions = std::move(watched);
  return pipeline_.ask_transaction({std::move(key), std::move(whole), transaction->take_guard()},
                                   std::make_shared<ExecAnswer>(std::move(plan)));
}

/// Through the log, so that one moment holds for all names.
bool TransactionCommands::watch_names(const Command& command) {
  if (!pipeline_.may_change()) return false;
  std::size_t count = watched_.size();
  bool is_sound = true;
  for (std::size_t i = 1; i < command.size(); ++i) {
    count += watched_.contains(command[i]) ? 0 : 1;
    is_sound = is_sound && command[i].size() <= kNameBytesMax;
  }
  if (!is_sound || count > kWatchedMax) {
    watches_too_much_ = true;
    return responder_.say_error(fmt::format("ERR at most {} names of up to {} bytes can be watched at a time",
                                            kWatchedMax, kNameBytesMax));
  }
  machine::Transaction looks;
  std::vector<std::string> names;
  for (std::size_t i = 1; i < command.size(); ++i) {
    names.emplace_back(command[i]);
    looks.steps.emplace_back(machine::SequenceGet{names.back()});
    // A name that is watched already must stand as it was seen first.
    const bool is_new =
        watched_.try_emplace(names.back(), machine::SequenceStands{names.back(), kUnseen, 0}).second;
    if (is_new) name_bytes_ += names.back().size();
  }
  is_watching_ = true;
  return pipeline_.ask_transaction({{}, std::move(looks)},
                                   std::make_shared<WatchAnswer>(*this, std::move(names)));
}

void TransactionCommands::watch(const machine::SequenceStands& stands) {
  const auto watched = watched_.find(stands.name);
  if (watched != watched_.end() && watched->second.incarnation == kUnseen) watched->second = stands;
}

void TransactionCommands::forget_watched() {
  for (const auto& [name, stands] : watched_) name_bytes_ -= name.size();
  watched_.clear();
  watches_too_much_ = false;
}

}  // namespace pawl::real::resp
