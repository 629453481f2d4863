#include "checker/evidence.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "checker/success_counts.h"

namespace pawl::checker {
namespace {

bool writes_value(const Operation& op) {
  return op.f == f::Write || op.f == f::Put || op.f == f::Append || op.f == f::Add || op.f == f::Enqueue ||
         op.f == f::Push;
}

bool is_read_of_value(const Value& step) {
  if (!step.list() || step.list()->size() == 0) return false;
  const std::string_view word = name_in(step.list()->front());
  if (word != "r" && word != "read") return word == "poll";
  const Value& value = step.list()->back();
  return value.list() ? value.list()->size() > 0 : !value.is_nil();
}

// Whether the response of a successful operation could have been wrong.
bool reveals_state(const Operation& op, bool nil_counts) {
  if (op.witness->revision) return true;
  switch (op.f) {
    case f::Read:
    case f::Get:
    case f::Dequeue:
    case f::Pop: return nil_counts || !op.result.is_nil();
    case f::Txn: return op.result.list() && std::ranges::any_of(*op.result.list(), is_read_of_value);
    case f::Add:
    case f::Inc:
    case f::Dec: return op.result.integer() && op.result != op.argument;
    case f::Remove:
    case f::Delete: return false;
    default: return !writes_value(op);
  }
}

std::string missing_evidence(const History& history, const CheckOptions& options) {
  const auto& all = history.operations;
  if (all.empty()) return "the history has no client operations";
  const auto is_ok = [](const Operation& op) { return op.outcome == Outcome::Ok; };
  if (std::ranges::none_of(all, is_ok)) {
    const auto failed = std::ranges::count(all, Outcome::Fail, &Operation::outcome);
    return fmt::format("no operation succeeded ({} failed, {} with unknown outcome)", failed,
                       std::ssize(all) - failed);
  }
  const auto names = model_names();
  if (std::ranges::find(names, options.model) == names.end()) {
    // In a custom model any operation may depend on the state.
    const bool expects_values = history.lacks_values && std::ranges::any_of(all, [](const Operation& op) {
                                  return op.f == f::Read || op.f == f::Get || writes_value(op);
                                });
    return expects_values ? "no event has a \"value\" field" : "";
  }
  const bool nil_counts =
      options.nil_read == NilRead::Value && std::ranges::any_of(all, [&](const Operation& op) {
        return is_ok(op) && writes_value(op) && !op.argument.is_nil();
      });
  const bool has_evidence = std::ranges::any_of(
      all, [&](const Operation& op) { return is_ok(op) && reveals_state(op, nil_counts); });
  return has_evidence ? "" : "no successful read returned data in its \"value\" field";
}

// A register test rests on its cas: a system that refuses each one passes without being tested.
std::string missing_cas(const SuccessCounts& counts, const Names& names) {
  for (const SuccessCounts::Kind& kind : counts.kinds(names)) {
    if (kind.f == f::Cas && kind.successes == 0)
      return fmt::format(
          "no cas succeeded ({} attempted), so the history shows nothing about cas; --allow-vacuous accepts "
          "that",
          kind.calls);
  }
  return {};
}

}  // namespace

std::expected<void, Damage> require_values(const History& history) {
  if (!history.lacks_values) return {};
  const auto write = std::ranges::find_if(history.operations, writes_value);
  if (write == history.operations.end()) return {};
  return std::unexpected(
      at_operation(*write, fmt::format("{} needs a value, but no event has a \"value\" field: record "
                                       "arguments and results under that name, in lower case",
                                       history.f_name(*write))));
}

Lack lack_of(const Evidence& evidence, const CheckOptions& options) {
  const Demands& demands = options.demands;
  const Account& account = evidence.account;
  if (demands.all_operations && account.unread.count > 0)
    return {
        fmt::format("{} ignored {} may hold operations of clients, first on line {}: give each operation an "
                    "invocation and a line that pawl-check reads, in the encoding of the rest, or use "
                    "--allow-ignored",
                    account.unread.count, account.unread.count == 1 ? "line" : "lines",
                    account.unread.first_line),
        {}};
  if (demands.known_keys && !evidence.has_keys && !account.unknown_key_field.empty())
    return {unknown_key_text(account), {}};
  const bool depends_on_time =
      implies(options.level.value_or(Level::StrictSerializable), Level::StrongSnapshotIsolation);
  if (demands.agreeing_times && depends_on_time && account.misordered.count > 0)
    return {fmt::format(":time contradicts the order of the lines, first on line {}: use --order time, or "
                        "--order lines if the lines are in real-time order",
                        account.misordered.first_line),
            {}};
  const std::string& missing = evidence.missing.empty() ? evidence.unanswered_reads : evidence.missing;
  if (demands.evidence && !missing.empty())
    return {missing + ", so the history shows nothing about the system; --allow-vacuous accepts that", {}};
  const std::string& vacuous = evidence.missing.empty() ? evidence.never_succeeded : evidence.missing;
  return demands.every_kind ? Lack{vacuous, {}} : Lack{{}, vacuous};
}

void apply_lack(Lack lack, Result& result) {
  result.vacuous = std::move(lack.vacuous);
  if (lack.unknown.empty()) return;
  const auto make_unknown = [&](auto& answer) {
    answer.verdict = Verdict::Unknown;
    answer.reason = lack.unknown;
    answer.budget = "evidence";
  };
  make_unknown(result);
  std::ranges::for_each(result.parts, make_unknown);
  result.undecided_count = result.object_count;
}

void weigh_evidence(const History& history, const CheckOptions& options, Result& result) {
  if (result.verdict != Verdict::Linearizable) return;
  const SuccessCounts counts(history);
  const Evidence evidence{.account = history.account,
                          .has_keys = has_keys(history),
                          .missing = missing_evidence(history, options),
                          .unanswered_reads = counts.unanswered_reads(),
                          .never_succeeded = counts.never_succeeded(history.names)};
  // Knossos passes a history in which nothing succeeded, but Elle and Jepsen's workloads do not.
  const bool follows_elle = options.level || options.model == "list-append" || options.model == "rw-register";
  const bool is_empty_for_elle =
      follows_elle && std::ranges::count(history.operations, Outcome::Ok, &Operation::outcome) == 0;
  const bool is_always_unknown = !evidence.missing.empty() && (is_empty_for_elle || !result.tallies.empty());
  Lack lack = is_always_unknown ? Lack{evidence.missing, {}} : lack_of(evidence, options);
  if (lack.unknown.empty() && options.demands.evidence) {
    if (std::string cas = missing_cas(counts, history.names); !cas.empty()) lack = {std::move(cas), {}};
  }
  apply_lack(std::move(lack), result);
}

bool has_keys(const History& history) {
  return std::ranges::any_of(history.operations, [](const Operation& op) { return !op.key.is_nil(); });
}

std::string unknown_key_text(const Account& account) {
  return fmt::format(
      "the field \"{0}\" seems to hold keys, but all operations were checked as one object: use --key-field "
      "{0}, or --key-field key if it holds none",
      account.unknown_key_field);
}

bool is_final_violation(const Result& result) {
  if (result.verdict != Verdict::NotLinearizable) return false;
  return result.tallies.empty() || std::ranges::any_of(result.tallies, [](const Tally& tally) {
           return tally.count > 0 && tally.weight == Weight::Wrong && !tally.is_provisional;
         });
}

std::string vacuous_warning(std::string_view why) {
  return fmt::format("warning: vacuous pass: {}; use --require-evidence to report this as unknown", why);
}

}  // namespace pawl::checker
