#include "real/edges/resp/script_commands.h"

#include <utility>

#include "core/machine/roots.h"
#include "real/edges/resp/key_answer.h"
#include "real/edges/resp/transaction_commands.h"
#include "real/scripts/attempt.h"
#include "real/scripts/runner.h"

namespace pawl::real::resp {
namespace {

scripts::Reply run_planned(scripts::Attempt& attempt, const PlannedAnswer& command,
                           std::span<const machine::Step> steps, Protocol protocol) {
  if (command.script) return attempt.run(*command.script);
  auto answers = attempt.execute(command.precondition, steps);
  if (!answers)
    return scripts::script_failed(std::string(name(answers.error().code)) + ": " + answers.error().detail);
  std::string reply;
  if (command.reply) {
    // There are no answers if the precondition failed.
    command.reply(reply, results_of(*answers, protocol));
  } else {
    add_planned(reply, {command}, {.answers = *std::move(answers)}, protocol);
  }
  return reply;
}

scripts::Reply run_queue(scripts::Attempt& attempt, const std::vector<PlannedAnswer>& plan,
                         std::span<const machine::Step> steps, Protocol protocol) {
  std::string out;
  add_array(out, plan.size());
  for (const PlannedAnswer& command : plan) {
    scripts::Reply reply = run_planned(attempt, command, steps.first(command.steps), protocol);
    if (!reply) return reply;
    steps = steps.subspan(command.steps);
    out += *reply;
    if (out.size() > scripts::kReplyBytesMax) return scripts::script_failed("ERR the reply is too large");
  }
  return out;
}

}  // namespace

bool ScriptCommands::may_follow(const Command& command) const {
  const CommandFacts* facts = find_command(command[0]);
  return !queue_.empty() && is_shareable_ && queue_.has_room() && facts != nullptr &&
         facts->name.starts_with("eval");
}

bool ScriptCommands::run(const Command& command, const CommandFacts& facts,
                         TransactionCommands& transactions) {
  if (!transactions.is_open() && responder_.pending_count() > 0 && !may_follow(command)) return false;
  if (facts.name != "script") {
    auto script = read_script(command, facts.name);
    if (!script) return transactions.complain(script.error());
    if (transactions.is_open()) return transactions.queue(*std::move(script));
    scripts::Job job = scripts::job_for(*std::move(script));
    job.batch_user = responder_.access().caller()->user;
    job.groups = asks_.group_count();
    return start(std::move(job));
  }
  const CommandFacts* subcommand = find_subcommand(facts, command[1]);
  if (subcommand == nullptr) return transactions.complain(wrong_words(facts));
  if (!subcommand->takes(command.size())) return transactions.complain(wrong_arity(*subcommand));
  if (transactions.is_open())
    return transactions.queue_own(command, subcommand->name,
                                  [&] { return manage(command, subcommand->name); });
  return subcommand->name == "script|load" ? load(command[2]) : manage(command, subcommand->name);
}

std::expected<scripts::Script, std::string> ScriptCommands::read_script(const Command& command,
                                                                        std::string_view name) {
  const auto words = command.arguments().subspan(3);
  const auto key_count = read_integer(command[2]);
  if (!key_count) return std::unexpected("ERR value is not an integer or out of range");
  if (*key_count < 0) return std::unexpected("ERR Number of keys can't be negative");
  if (*key_count > std::ssize(words))
    return std::unexpected("ERR Number of keys can't be greater than number of args");
  scripts::Cache& cache = asks_.node().script_runner().cache();
  const bool is_digest = name.starts_with("evalsha");
  const std::optional<Bytes> source = is_digest ? cache.find(lower(command[1])) : Bytes(command[1]);
  if (!source) return std::unexpected("NOSCRIPT No matching script. Please use EVAL.");
  if (!is_digest) cache.add(*source);
  return scripts::Script{.source = *source,
                         .keys = {words.begin(), words.begin() + *key_count},
                         .arguments = {words.begin() + *key_count, words.end()},
                         .is_read_only = name.ends_with("_ro")};
}

bool ScriptCommands::load(std::string_view source) {
  const auto compile = [text = Bytes(source), &cache = asks_.node().script_runner().cache()](
                           scripts::Attempt& attempt) -> scripts::Reply {
    if (const auto valid = scripts::check_syntax(text.view(), attempt.budget()); !valid)
      return std::unexpected(valid.error());
    std::string reply;
    add_bulk(reply, cache.add(text));
    return reply;
  };
  return start({.body = compile, .size_bytes = source.size()});
}

bool ScriptCommands::manage(const Command& command, std::string_view name) {
  scripts::Runner& runner = asks_.node().script_runner();
  if (name == "script|kill")
    return runner.kill() ? responder_.say_ok()
                         : responder_.say_error("NOTBUSY No scripts in execution right now.");
  if (name == "script|flush") {
    const bool has_mode =
        command.size() == 3 && (is_word(command[2], "SYNC") || is_word(command[2], "ASYNC"));
    if (command.size() > 2 && !has_mode)
      return responder_.say_error("ERR SCRIPT FLUSH takes only SYNC or ASYNC");
    runner.cache().clear();
    return responder_.say_ok();
  }
  responder_.say([&](std::string& out) {
    if (name == "script|load") return add_bulk(out, runner.cache().add(Bytes(command[2])));
    add_array(out, command.size() - 2);
    for (const std::string_view digest : command.arguments().subspan(2))
      add_integer(out, runner.cache().find(lower(digest)) ? 1 : 0);
  });
  return true;
}

bool ScriptCommands::exec(TransactionQueue& queue, std::vector<machine::Condition> watched) {
  machine::Request commands{{}, queue.take_transaction()};
  std::vector<PlannedAnswer> plan = queue.take_plan();
  scripts::Job job{
      .watched = std::move(watched), .guard = queue.take_guard(), .idempotency_key = queue.take_key()};
  if (job.idempotency_key) {
    job.first_key = machine::first_name(commands);
    job.fingerprint.add(machine::fingerprint(commands))
        .add(static_cast<std::uint64_t>(responder_.protocol()));
  }
  for (const PlannedAnswer& command : plan) {
    job.fingerprint.add(std::uint64_t{command.steps});
    if (const Precondition& it = command.precondition; !it.conditions.empty())
      job.fingerprint.add(machine::fingerprint({{}, machine::Transaction{it.conditions, {}}}))
          .add(std::uint64_t{it.is_negated});
    if (command.script) job.declare(*command.script);
  }
  job.size_bytes = queue.held_bytes();
  job.body = [plan = std::move(plan),
              steps = std::move(std::get<machine::Transaction>(commands.operation).steps),
              protocol = responder_.protocol()](scripts::Attempt& attempt) {
    return run_queue(attempt, plan, steps, protocol);
  };
  return start(std::move(job), "EXECABORT Transaction discarded: ");
}

bool ScriptCommands::start(scripts::Job job, const char* failure_prefix) {
  job.protocol = responder_.protocol();
  job.on_missing = asks_.on_missing();
  job.scope.space = responder_.database().space();
  job.incr_creates_key = asks_.incr_creates_key() && job.scope.is_default();
  job.command = responder_.command();
  is_shareable_ = job.batch_user.has_value();
  queue_.add(std::move(job), pipeline_.expect_change(), failure_prefix);
  return true;
}

}  // namespace pawl::real::resp
