#include "real/cli/resume_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "core/base/plural.h"
#include "core/machine/store/operations.h"
#include "core/recovery/suspension.h"
#include "real/cli/output.h"
#include "real/cli/suspended_sequences.h"

namespace pawl::real::cli {
namespace {

constexpr std::size_t kListedSequencesMax = 20;

struct Remedy {
  std::string_view suspension;
  std::string_view text;
};

constexpr std::array<Remedy, 6> kRemedies{{
    {recovery::kLockGrants,
     "wait until the earlier leases have ended, or stop their holders and run `pawl resume locks`"},
    {recovery::kNewSequences,
     "run `pawl resume sequence NAME NEXT` for each sequence created after the backup, then `pawl resume "
     "new-sequences`"},
    {recovery::kNewSpaces,
     "discard saved revisions of spaces created after the backup, then run `pawl resume new-spaces`"},
    {recovery::kKnownSequences,
     "run `pawl resume sequence NAME NEXT` for each, or `pawl resume sequences --skip COUNT`"},
    {recovery::kSequentialKeys,
     "advance each prefix with --min-number, then run `pawl resume sequential-keys`"},
    {recovery::kStreamAppends, "restart the consumers, then run `pawl resume streams`"},
}};

machine::StoreOperation scan_suspensions() {
  return store::operation({store::ScanKeysRequest{.space = recovery::kSuspensionSpace}});
}

std::vector<Remedy> remedies_for(const store::ScanKeysReply& listing) {
  std::vector<Remedy> remedies;
  for (const Remedy& remedy : kRemedies)
    if (std::ranges::count(listing.entries, remedy.suspension, &store::KeyValue::key) != 0)
      remedies.push_back(remedy);
  return remedies;
}

/// Also quotes a name for the terminal.
std::string resume_json(const nlohmann::json& value, bool is_ascii = false) {
  return value.dump(-1, ' ', is_ascii, nlohmann::json::error_handler_t::replace);
}

int print_resumed(const Flags& flags, const nlohmann::json& object, const std::string& text, int code = 0) {
  return write_out((flags.format == Format::Json ? resume_json(object) : text) + "\n", code, true);
}

std::expected<int, Error> resume_all_sequences(SuspendedSequences& sequences, const Flags& flags,
                                               std::uint64_t skip) {
  const auto skipped = sequences.skip(skip);
  if (!skipped) return std::unexpected(skipped.error());
  if (const auto left = sequences.list(1); !left) return std::unexpected(left.error());
  std::string text = "resumed " + quantity(skipped->resumed, "sequence");
  for (const std::string& name : skipped->too_short)
    text += fmt::format("\n{} stays suspended: it has too few values left for this skip",
                        resume_json(name, true));
  return print_resumed(flags, {{"resumed", skipped->resumed}, {"too_short", skipped->too_short}}, text,
                       skipped->too_short.empty() ? 0 : 1);
}

/// In text, the remedies go to standard error, so that scripts get one line.
int print_suspensions(const Flags& flags, const store::ScanKeysReply& listing,
                      std::span<const machine::Sequence> sequences) {
  std::vector<std::string> names;
  nlohmann::json json = nlohmann::json::object();
  std::string details;
  for (const auto& [suspension, remedy] : remedies_for(listing)) {
    json["remedies"][names.emplace_back(suspension)] = remedy;
    details += fmt::format("{}: {}\n", suspension, remedy);
  }
  json["suspended"] = names;
  const auto end = std::ranges::find(listing.entries, recovery::kArchiveEnd, &store::KeyValue::key);
  if (!names.empty() && end != listing.entries.end() && !end->value.view().empty()) {
    json["archive_complete_until"] = end->value.view();
    details += fmt::format("the archive was complete up to {}; only values issued after that are unknown\n",
                           without_controls(end->value.view()));
  }
  for (const machine::Sequence& it : sequences.first(std::min(sequences.size(), kListedSequencesMax))) {
    json["sequences"].push_back({{"name", it.name}, {"last_known", it.parameters.initial}});
    details +=
        fmt::format("sequence {} is suspended after {}\n", resume_json(it.name, true), it.parameters.initial);
  }
  if (sequences.size() > kListedSequencesMax) {
    json["more_sequences"] = true;
    details += "more sequences are suspended\n";
  }
  const int code = print_resumed(
      flags, json, names.empty() ? "suspended: none" : fmt::format("suspended: {}", fmt::join(names, " ")));
  if (flags.format == Format::Text) std::fputs(details.c_str(), stderr);
  return code;
}

}  // namespace

std::expected<Command, std::string> parse_resume_command(std::span<const std::string> words) {
  Command command;
  command.verb = Verb::Resume;
  if (words.size() == 3 && words[0] == "sequence") {
    if (auto valid = require_utf8(words[1]); !valid) return std::unexpected(valid.error());
    const auto next = parse_number("the next value", words[2]);
    if (!next) return std::unexpected(next.error());
    command.name = words[1];
    command.alter = {.name = command.name, .restart = *next};
    return command;
  }
  if (words.size() == 3 && words[0] == recovery::kKnownSequences && words[1] == "--skip") {
    const auto skip = parse_number("--skip", words[2]);
    if (!skip) return std::unexpected(skip.error());
    if (*skip < 0) return std::unexpected("--skip must not be negative");
    command.skip = *skip;
    return command;
  }
  std::vector<machine::Step>& steps = command.transaction.steps;
  for (const std::string& word : words) {
    if (std::ranges::count(recovery::kSuspensions, word) == 0)
      return std::unexpected(
          fmt::format("resume takes `sequence NAME NEXT`, `sequences --skip COUNT`, or any of {}",
                      fmt::join(recovery::kSuspensions, ", ")));
    steps.emplace_back(
        store::operation({store::DeleteKeyRequest{.space = recovery::kSuspensionSpace, .key = word}}));
  }
  steps.emplace_back(scan_suspensions());
  return command;
}

std::expected<int, Error> run_resume(api::Session& session, const Flags& flags, const Command& command) {
  SuspendedSequences sequences(session, flags.timeout);
  if (command.skip) return resume_all_sequences(sequences, flags, static_cast<std::uint64_t>(*command.skip));
  if (const auto next = command.alter.restart) {
    const auto is_new = sequences.restart(command.name, *next);
    if (!is_new) return std::unexpected(is_new.error());
    return print_resumed(
        flags, {{"name", command.name}, {"next", *next}, {"created", *is_new}},
        fmt::format("{} {}: the next value is {}", *is_new ? "created" : "resumed", command.name, *next));
  }
  const auto suspended = sequences.list(kListedSequencesMax + 1);
  if (!suspended) return std::unexpected(suspended.error());
  const machine::Outcome outcome = api::call_and_wait(
      session,
      {.content = machine::Request{session.make_key(), command.transaction}, .deadline = flags.timeout});
  if (!outcome) return std::unexpected(outcome.error());
  const auto* listing =
      store::reply_as<store::ScanKeysReply>(std::get<machine::Transacted>(*outcome).answers.back());
  return print_suspensions(flags, *listing, *suspended);
}

std::vector<std::string> suspension_warnings(api::Session& session, Duration timeout) {
  const machine::Outcome outcome =
      api::call_and_wait(session, {.content = machine::Query{scan_suspensions()}, .deadline = timeout});
  std::vector<std::string> warnings;
  if (!outcome) return warnings;
  for (const auto& [suspension, remedy] : remedies_for(*store::reply_as<store::ScanKeysReply>(*outcome)))
    warnings.push_back(fmt::format("{} are suspended after a restore: {}", suspension, remedy));
  return warnings;
}

}  // namespace pawl::real::cli
