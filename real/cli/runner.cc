#include "real/cli/runner.h"

#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/machine/sequences/replay.h"
#include "core/wire/sequences/api.h"
#include "real/base/clock.h"
#include "real/base/failure.h"
#include "real/cli/access_command.h"
#include "real/cli/archive_command.h"
#include "real/cli/backup_command.h"
#include "real/cli/backup_export.h"
#include "real/cli/cluster_export.h"
#include "real/cli/confirmation.h"
#include "real/cli/delete_range.h"
#include "real/cli/etcd/command.h"
#include "real/cli/groups.h"
#include "real/cli/health.h"
#include "real/cli/help.h"
#include "real/cli/import_command.h"
#include "real/cli/init_command.h"
#include "real/cli/members.h"
#include "real/cli/name_kind.h"
#include "real/cli/output.h"
#include "real/cli/render.h"
#include "real/cli/resume_command.h"
#include "real/cli/script_command.h"
#include "real/cli/signal_handlers.h"
#include "real/cli/status.h"
#include "real/cli/store_runner.h"
#include "real/cli/takeover_command.h"
#include "real/cli/top_command.h"
#include "real/cli/under_lock.h"
#include "real/cli/watch.h"
#include "real/grpc/channel.h"
#include "real/grpc/client_tls.h"

namespace pawl::real::cli {
namespace {

/// While a program runs under a lock there must be time to ask another node when one is silent.
Duration attempt_of(Duration lease) {
  return lease == Duration{} ? seconds(1)
                             : std::clamp(nanoseconds(lease.ns / 8), milliseconds(50), seconds(1));
}

int write_answer(const MemberAnswer& answer, Format format) {
  if (answer.exit_code == 0 || format == Format::Json) return write_out(answer.text, answer.exit_code);
  write_error(answer.text);
  return answer.exit_code;
}

machine::Operation lock_operation(const Command& command) {
  const LockCommand& lock = command.lock;
  if (command.verb == Verb::Lock)
    return machine::LockAcquire{command.name, lock.owner.value_or(""), lock.lease, {},
                                lock.slots,   lock.in_memory};
  if (command.verb == Verb::ExtendLock)
    return machine::LockRenew{command.name, *lock.token, lock.lease, lock.owner, false, lock.in_memory};
  return machine::LockRelease{.name = command.name, .token = *lock.token, .in_memory = lock.in_memory};
}

/// What the command asks of the sequencer. A key is made where the person gave none: a repetition by the
/// client can then never have a second effect.
client::Content content_of(const Command& command, api::Session& session) {
  if (command.verb == Verb::Get) return machine::Query{machine::SequenceGet{command.name}};
  if (command.verb == Verb::GetLock)
    return machine::Query{machine::LockGet{command.name, {}, command.lock.in_memory}};
  return machine::Request{.key = command.key ? *command.key : session.make_key(),
                          .operation = operation_of(command),
                          .guard = command.guard};
}

void warn_of_replay(const client::Content& content, const machine::Outcome& outcome) {
  const auto* request = std::get_if<machine::Request>(&content);
  if (request == nullptr) return;
  machine::for_each_allocation(
      request->operation, outcome, [](const std::string& name, const machine::Reserved& it) {
        if (!it.incarnation_ended) return;
        write_error(
            fmt::format("pawl: warning: replayed numbers of a deleted or altered sequence: {} has changed "
                        "since this idempotency key was first used; use a new key for new numbers\n",
                        name));
      });
}

}  // namespace

Runner::Runner(const Flags& flags) : flags_(flags), session_({.endpoints = flags.endpoints}) {}

int Runner::run(const Command& command) {
  for (const std::string& note : command.notes) write_error(fmt::format("pawl: {}\n", note));
  const int code = dispatch(command);
  // These succeed although some nodes are unreachable.
  const bool lists_nodes = command.verb == Verb::Status || command.verb == Verb::Health;
  if (code == kExitUnavailable || (api::channel_tls() && (code == 2 || lists_nodes)))
    api::report_tls_problems("pawl", flags_.endpoints);
  return code;
}

int Runner::dispatch(const Command& command) {
  if (transaction_)
    if (auto admitted = transaction_->admit(command); !admitted)
      return print(command, std::unexpected(admitted.error()));
  const auto report = [&](const std::expected<int, Error>& code) {
    return code ? *code : print(command, std::unexpected(code.error()));
  };
  switch (command.verb) {
    case Verb::Help: return write_out(help_text(command.name), 0);
    case Verb::Quit: return 0;
    case Verb::Access: return report(run_access_command(flags_, *command.access));
    case Verb::Store:
      if (command.store->step.has_delete_range() && !transaction_)
        return report(run_delete_range(session_, flags_, command));
      return report(run_store_command(session_, std::bind_front(&Runner::execute, this), flags_, command));
    case Verb::Watch: return report(run_key_watch(flags_, *command.store));
    case Verb::Run: return report(run_script_command(flags_, command, session_.make_key()));
    case Verb::Begin:
    case Verb::Commit:
    case Verb::Rollback: return run_transaction_command(command);
    case Verb::Status: return run_status();
    case Verb::Init: return write_answer(run_init(flags_, command.member.is_forced), flags_.format);
    case Verb::Takeover: return write_answer(run_takeover(flags_, command.member), flags_.format);
    case Verb::Health: return run_survey(command);
    case Verb::Upgrade:
      return command.member.action == MemberAction::List ? run_survey(command) : run_members(command);
    case Verb::Group:
      return command.member.action == MemberAction::List ? run_groups() : run_members(command);
    case Verb::Member:
    case Verb::Leader: return run_members(command);
    case Verb::List: return run_list(command);
    case Verb::ListLocks: return run_list_locks(command);
    case Verb::ListSpaces:
      return report(run_list_spaces(std::bind_front(&Runner::execute, this), flags_, command.name));
    case Verb::WatchLock: return run_watch(command);
    case Verb::Inspect: return run_inspect(command);
    case Verb::Backup:
      return command.retention ? run_archiver(flags_, command.name, *command.retention, command.remote)
                               : run_backup(flags_, command.name, command.keep, command.remote);
    case Verb::Top: return report(run_top(flags_, static_cast<std::size_t>(command.count)));
    case Verb::VerifyBackup: return run_verify_backup(flags_, command.name);
    case Verb::Export:
      return command.to_export->backup ? export_from_backup(*command.to_export)
                                       : export_from_cluster(session_, flags_.timeout, *command.to_export);
    case Verb::Import: return report(run_import(session_, flags_, *command.to_import));
    case Verb::Etcd: return report(run_etcd_command(session_, flags_, *command.etcd));
    case Verb::Resume: return report(run_resume(session_, flags_, command));
    case Verb::Lock:
    case Verb::ExtendLock:
    case Verb::Unlock: return run_lock(command);
    case Verb::Delete:
      if (command.is_confirmed) break;
      if (const auto confirmed = confirm_sequence_deletion(session_, command.name, flags_.timeout);
          !confirmed) {
        if (transaction_) transaction_->abort();
        return print(command, std::unexpected(confirmed.error()));
      }
      break;
    default: break;
  }
  const client::Content content = content_of(command, session_);
  const machine::Outcome outcome = execute(content);
  warn_of_replay(content, outcome);
  if (outcome && command.initial) return print(command, wire::numbers_in(*outcome));
  return print(command, outcome);
}

machine::Outcome Runner::send(client::Content content) {
  return api::call_and_wait(session_, {.content = std::move(content), .deadline = flags_.timeout});
}

machine::Outcome Runner::execute(client::Content content) {
  return transaction_ ? transaction_->execute(std::move(content)) : send(std::move(content));
}

int Runner::run_transaction_command(const Command& command) {
  if (flags_.command)
    return refuse_line(
        "pawl: a transaction lasts for one shell: run pawl without a command, or use transact");
  const bool is_json = flags_.format == Format::Json;
  const auto report = [&](std::string_view state, const std::expected<std::uint64_t, Error>& timestamp) {
    if (!timestamp) return print(command, std::unexpected(timestamp.error()));
    return write_out(is_json ? fmt::format("{{\"{}\":true,\"timestamp\":{}}}\n", state, *timestamp)
                             : fmt::format("{} timestamp {}\n", state, *timestamp),
                     0, command.verb == Verb::Commit);
  };
  if (command.verb == Verb::Begin)
    return report("begun",
                  transaction_.emplace(std::bind_front(&Runner::send, this), session_.make_key()).begin());
  if (!transaction_) return refuse_line("no transaction is open; start one with begin");
  if (command.verb == Verb::Commit) {
    const auto timestamp = transaction_->commit(command);
    if (!transaction_->is_in_doubt()) transaction_.reset();
    return report("committed", timestamp);
  }
  if (std::exchange(transaction_, std::nullopt)->is_in_doubt())
    return print(command, std::unexpected(Error{ErrorCode::TimedOut,
                                                "the transaction is closed, but may have committed"}));
  return write_out(is_json ? "{\"rolled_back\":true}\n" : "rolled back\n", 0);
}

int Runner::refuse_line(const std::string& error) {
  write_error(fmt::format("{}\n", error));
  if (transaction_) transaction_->abort();
  return kExitUsage;
}

int Runner::finish(int code) {
  if (!transaction_ || transaction_->is_in_doubt()) return code;
  fmt::print(stderr, "pawl: the transaction was not committed; its writes are discarded\n");
  return code == 0 ? 1 : code;
}

int Runner::run_status() {
  v1::StatusRequest request;
  request.set_with_groups(true);
  const auto answers = ask_status(flags_.endpoints, std::min(flags_.timeout, seconds(2)), request);
  return write_out(render_status(flags_.format, answers),
                   std::ranges::any_of(answers, &NodeAnswer::has_answered) ? 0 : kExitUnavailable);
}

int Runner::run_survey(const Command& command) {
  Survey survey = survey_cluster(flags_);
  if (command.verb == Verb::Health && command.member.to_stop.empty() && command.member.zone_to_stop.empty() &&
      survey.error.empty() && survey.groups.front().margin() >= 0)
    survey.warnings = suspension_warnings(session_, std::min(flags_.timeout, seconds(2)));
  const MemberAnswer answer =
      command.verb == Verb::Health
          ? report_health(flags_.format, survey, command.member.to_stop, command.member.zone_to_stop)
          : report_upgrade(flags_.format, survey);
  if (answer.exit_code < kExitUsage || flags_.format == Format::Json)
    return write_out(answer.text, answer.exit_code);
  write_error(answer.text);
  return answer.exit_code;
}

int Runner::run_groups() {
  v1::StatusRequest request;
  request.set_with_groups(true);
  const std::string text =
      render_groups(flags_.format, ask_status(flags_.endpoints, flags_.timeout, request));
  if (!text.empty()) return write_out(text, 0);
  fmt::print(stderr, "no node of a bootstrapped cluster responded; run pawl status for details\n");
  return kExitUnavailable;
}

int Runner::run_members(const Command& command) {
  return write_answer(manage_members(flags_, command.member), flags_.format);
}

/// Folders are read by the program that writes them; this one would only start slower for it.
int Runner::run_inspect(const Command& command) const {
  std::string pawld = std::filesystem::read_symlink("/proc/self/exe").replace_filename("pawld");
  std::string folder = command.name;
  std::array<std::string, 4> words{"pawld", "inspect", "--format",
                                   flags_.format == Format::Json ? "json" : "text"};
  std::array<char*, 6> arguments{words[0].data(), words[1].data(), words[2].data(),
                                 words[3].data(), folder.data(),   nullptr};
  pid_t child = 0;
  int status = 0;
  const int failed = ::posix_spawn(&child, pawld.c_str(), nullptr, nullptr, arguments.data(), environ);
  if (failed == 0 && ::waitpid(child, &status, 0) == child && WIFEXITED(status)) return WEXITSTATUS(status);
  write_error(fmt::format("pawl: cannot run {}: {}; run `pawld inspect {}` where pawld is installed\n", pawld,
                          std::strerror(failed), folder));
  return kExitUnavailable;
}

int Runner::run_lock(Command command) {
  const bool runs = !command.lock.program.empty();
  if (runs || command.lock.wait) {
    std::optional<EndNoted> end(std::in_place);
    const auto held = take_lock(session_, command, command.lock.wait.value_or(flags_.timeout),
                                [] { return EndNoted::is_wanted(); });
    if (!held && EndNoted::is_wanted()) return EndNoted::exit_code();
    end.reset();
    if (!held) return print(command, std::unexpected(held.error()));
    if (runs) {
      api::Session keeper({.endpoints = flags_.endpoints, .attempt_timeout = attempt_of(held->lock.lease)});
      return run_under(keeper, *held, command.lock.program);
    }
    tokens_[{command.name, command.lock.in_memory}].push_back(held->lock.token);
    return print(command, machine::Locked{held->lock});
  }
  std::optional<std::uint64_t>& token = command.lock.token;
  if (command.verb != Verb::Lock && !token) {
    const auto known = tokens_.find({command.name, command.lock.in_memory});
    if (known == tokens_.end() || known->second.empty()) {
      write_error(fmt::format("pawl: this shell did not acquire the lock {}: pass its token with --token N\n",
                              command.name));
      return kExitUsage;
    }
    // Of several the newest.
    token = known->second.back();
  }
  machine::Request request{.key = command.key ? *command.key : session_.make_key(),
                           .operation = lock_operation(command),
                           .guard = command.guard};
  const machine::Outcome outcome =
      api::call_and_wait(session_, {.content = std::move(request), .deadline = flags_.timeout});
  const auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr;
  std::vector<std::uint64_t>& tokens = tokens_[{command.name, command.lock.in_memory}];
  if (locked != nullptr && command.verb == Verb::Lock) tokens.push_back(locked->lock.token);
  if (outcome && command.verb == Verb::Unlock) std::erase(tokens, *token);
  return print(command, outcome);
}

int Runner::run_list(const Command& command) {
  machine::SequenceList list{.prefix = command.name, .after = std::nullopt, .limit = 1000};
  while (true) {
    const machine::Outcome outcome =
        api::call_and_wait(session_, {.content = machine::Query{list}, .deadline = flags_.timeout});
    if (const int code = print(command, outcome); code != 0) return code;
    const auto& listed = std::get<machine::Listed>(*outcome);
    if (!listed.more || listed.sequences.empty()) return 0;
    list.after = listed.sequences.back().name;
  }
}

int Runner::run_watch(const Command& command) {
  // Ctrl-C ends this, and not the shell around it.
  const EndNoted end;
  constexpr Duration kPause = milliseconds(200);
  machine::LockGet get{command.name, {}, command.lock.in_memory};
  bool is_silent = false;
  for (std::uint64_t told = 0; command.lock.times == 0 || told < command.lock.times;) {
    const machine::Outcome outcome =
        api::call_and_wait(session_, {.content = machine::Query{get}, .deadline = seconds(2)});
    if (EndNoted::is_wanted()) return EndNoted::exit_code();
    const bool is_free = !outcome && outcome.error().code == ErrorCode::NotFound;
    if (!outcome && !is_free) {
      if (exit_code_of(outcome) == 1) return print(command, outcome);
      if (!std::exchange(is_silent, true)) {
        (void)print(command, outcome);
        fmt::print(stderr, "pawl: retrying\n");
      }
      session_.turn(read_monotonic() + kPause);
      continue;
    }
    is_silent = false;
    machine::HolderSeen now;
    if (outcome) {
      const machine::Lock& lock = std::get<machine::Locked>(*outcome).lock;
      now = {.token = lock.token, .owner = lock.owner};
    }
    if (get.seen == now) {
      // Nodes that know an owner whose name is no text cannot tell that it is known.
      session_.turn(read_monotonic() + kPause);
      continue;
    }
    get.seen = now;
    ++told;
    const std::string text =
        is_free ? render_free(flags_.format, command.name) : render_answer(flags_.format, command, *outcome);
    if (const int code = write_out(text, 0); code != 0) return code;
  }
  return 0;
}

int Runner::run_list_locks(const Command& command) {
  machine::LockList list{.prefix = command.name, .limit = 1000, .in_memory = command.lock.in_memory};
  while (true) {
    const machine::Outcome outcome =
        api::call_and_wait(session_, {.content = machine::Query{list}, .deadline = flags_.timeout});
    if (const int code = print(command, outcome); code != 0) return code;
    const auto& listed = std::get<machine::LocksListed>(*outcome);
    if (!listed.more || listed.claims.empty()) return 0;
    list.after = listed.claims.back().lock.name;
    list.after_token = listed.claims.back().lock.token;
  }
}

int Runner::print(const Command& command, const machine::Outcome& outcome) {
  const bool is_change = command.verb != Verb::Get && command.verb != Verb::GetLock &&
                         command.verb != Verb::WatchLock && command.verb != Verb::List &&
                         command.verb != Verb::ListLocks;
  if (outcome) return write_out(render_answer(flags_.format, command, *outcome), 0, is_change);
  const int code = exit_code_of(outcome);
  const std::string troubles = code == 1 ? "" : session_.troubles();
  const std::string text =
      render_error(flags_.format, command, with_remedy(outcome.error()), troubles, session_.was_answered());
  if (flags_.format == Format::Json) return write_out(text, code);
  write_error(text);
  return code;
}

std::vector<std::string> Runner::names(const std::string& prefix) {
  const machine::SequenceList list{.prefix = prefix, .after = std::nullopt, .limit = 50};
  const machine::Outcome outcome =
      api::call_and_wait(session_, {.content = machine::Query{list}, .deadline = milliseconds(300)});
  std::vector<std::string> names;
  if (!outcome) return names;
  for (const machine::Sequence& sequence : std::get<machine::Listed>(*outcome).sequences) {
    if (without_controls(sequence.name) == sequence.name) names.push_back(sequence.name);
  }
  return names;
}

}  // namespace pawl::real::cli
