// pawl-check: is this history linearizable? One file in, one verdict out.

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "checker/check.h"
#include "checker/cli/arguments.h"
#include "checker/cli/both_orders.h"
#include "checker/cli/brief.h"
#include "checker/cli/brought_model.h"
#include "checker/cli/complain.h"
#include "checker/cli/extras.h"
#include "checker/cli/junit.h"
#include "checker/cli/limits.h"
#include "checker/cli/live.h"
#include "checker/cli/long_transactions.h"
#include "checker/cli/progress.h"
#include "checker/cli/report.h"
#include "checker/evidence.h"
#include "checker/history/event_reader.h"
#include "checker/history/large_pages.h"
#include "checker/model/catalog.h"
#include "checker/notes.h"

namespace {

using namespace pawl::checker;
using Clock = std::chrono::steady_clock;

// Files from here on are judged while they are read, if they are a sequencer's; of a pipe only so much is
// kept to be judged as a whole.
constexpr std::uint64_t kLiveBytes = std::uint64_t{64} << 20;
constexpr std::size_t kPipeBytes = std::size_t{16} << 20;
constexpr int kPollMilliseconds = 50;
// Two lines of a history, and how many of them are expected to come from the size of the file alone.
constexpr std::size_t kOperationBytes = 128;
constexpr std::size_t kOperationsExpectedMax = std::size_t{1} << 24;
// What is expected may be wrong: no more than this part of the memory is set aside for it.
constexpr std::uint64_t kExpectedShare = 2;
// A table that grows is there twice for a moment, the second time twice as long.
constexpr std::uint64_t kSearchShare = 4;
constexpr const char* kMoreMemory = ": raise the limit, or split the history by key";

volatile std::sig_atomic_t was_interrupted = 0;

// Ends without taking a history of millions apart, which can take longer than judging it did.
[[noreturn]] void leave(int code) {
  std::fflush(nullptr);
  std::_Exit(code);
}

void report_error(const Arguments& arguments, const std::string& message) {
  complain(message);
  write_junit(arguments, JunitOutcome::Error, message);
}

int damaged(const Arguments& arguments, const Damage& damage) {
  std::string place = arguments.file == "-" ? "standard input" : arguments.file;
  if (damage.place.line != 0) place += fmt::format(":{}:{}", damage.place.line, damage.place.column);
  report_error(arguments, place + ": " + damage.what);
  return kExitDamaged;
}

std::expected<ByteSource, int> open(const Arguments& arguments, ByteSource::Growth growth) {
  auto source = ByteSource::open(arguments.file, growth);
  if (source) return std::move(*source);
  report_error(arguments, "pawl-check: " + source.error());
  return std::unexpected(kExitDamaged);
}

std::expected<History, Damage> read_all(EventReader& reader, const Limits& limits, Progress& progress) {
  HistoryBuilder builder;
  builder.expect(std::min<std::size_t>({reader.bytes_total() / kOperationBytes, kOperationsExpectedMax,
                                        limits.memory_left() / (kExpectedShare * sizeof(Operation))}));
  RawEvent raw;
  for (std::uint64_t count = 0;; ++count) {
    const Next next = reader.next(raw, builder.names());
    if (next == Next::Damaged) return std::unexpected(reader.damage());
    if (next != Next::Event) {
      History history = builder.take();
      history.account = reader.account();
      return history;
    }
    if (auto added = builder.add(raw); !added) return std::unexpected(std::move(added.error()));
    if (count % 65536 != 0) continue;
    const double total = static_cast<double>(reader.bytes_total());
    progress.show("reading", total > 0 ? static_cast<double>(reader.bytes_read()) / total : -1);
  }
}

LastWords last_words(const Brief& brief, const Arguments& arguments) {
  LastWords words{.out = report_brief(brief, arguments.output), .file = arguments.junit};
  if (!words.file.empty())
    words.file_text = junit_xml(arguments.file, junit_outcome(brief), report_brief(brief, Output::Text));
  return words;
}

// Until the next time: a limit that ends while no verdict is known.
void prepare_unknown(Limits& limits, const Arguments& arguments, std::string_view doing) {
  limits.prepare(static_cast<int>(Verdict::Unknown), [&](Limit limit, const std::string& name) {
    const bool is_memory = limit == Limit::Memory;
    return last_words(
        {.verdict = Verdict::Unknown,
         .model = arguments.options.model,
         .reason = fmt::format("{} was reached while {}{}", name, doing, is_memory ? kMoreMemory : ""),
         .budget = is_memory ? "memory" : "deadline"},
        arguments);
  });
}

// Until the next time: a limit that ends after the verdict.
void prepare_cut(Limits& limits, const Arguments& arguments, const Brief& brief) {
  limits.prepare(static_cast<int>(brief.verdict), [&](Limit, const std::string& name) {
    Brief cut = brief;
    cut.note = fmt::format("{} was reached before the report was complete", name);
    return last_words(cut, arguments);
  });
}

Brief brief_of(const PartResult& part, std::string model) {
  return {.verdict = part.verdict,
          .model = std::move(model),
          .procedure = std::string(part.decided_by),
          .key = part.key.is_nil() ? "" : to_edn(part.key),
          .reason = part.reason};
}

// Prints a verdict, however long its reader takes.
void print(const std::string& text, Limits& limits) {
  limits.hold();
  std::fwrite(text.data(), 1, text.size(), stdout);
  std::fflush(stdout);
}

// The options with what is left of the limits. A violation is reported even if a limit is reached later.
CheckOptions bounded_options(const Arguments& arguments, Limits& limits) {
  CheckOptions options = arguments.options;
  options.deadline = limits.time_left();
  options.memory_bytes_max = limits.memory_left() / kSearchShare;
  options.on_refuted = [&](const PartResult& part, std::string_view model) {
    prepare_cut(limits, arguments, brief_of(part, std::string(model)));
  };
  return options;
}

// Prints the report and writes the JUnit file. Returns the exit code.
int publish(const Report& whole, const Arguments& arguments, Limits& limits) {
  const Result& result = whole.result;
  const Brief brief{.verdict = result.verdict,
                    .model = result.model,
                    .reason = result.reason,
                    .budget = result.budget,
                    .vacuous = result.vacuous};
  prepare_cut(limits, arguments, brief);
  const std::string text = arguments.junit.empty() ? "" : report(whole, Output::Text);
  print(report(whole, arguments.output), limits);
  return write_junit(arguments, junit_outcome(brief), text) ? static_cast<int>(result.verdict) : kExitUsage;
}

int judge_whole(EventReader& reader, const Arguments& arguments, const BroughtModel& own, Limits& limits,
                Progress& progress) {
  prepare_unknown(limits, arguments, "reading");
  auto history = read_all(reader, limits, progress);
  progress.clear();
  if (!history) return damaged(arguments, history.error());
  if (arguments.order == Order::Time) {
    if (auto ordered = order_by_time(*history); !ordered) return damaged(arguments, ordered.error());
    history->account.backward = history->account.misordered = {};
  }
  prepare_unknown(limits, arguments, "checking");
  CheckOptions options = bounded_options(arguments, limits);
  options.progress = [&](double fraction) { progress.show("searching", fraction); };
  auto result = check_in_needed_orders(own, *history, options);
  progress.clear();
  if (!result) return damaged(arguments, result.error());
  int code = publish({.history = *history, .result = *result, .notes = notes_of(*history, *result, options)},
                     arguments, limits);
  if (!arguments.page.empty() && !write_page(arguments, *history, *result, own, limits)) code = kExitUsage;
  if (!arguments.second_opinion.empty() &&
      !agrees_with_second_opinion(arguments, *history, *result, limits)) {
    write_junit(arguments, JunitOutcome::Error,
                "the second opinion differs from the verdict: " + verdict_text(*result));
    code = kExitDisagreement;
  }
  leave(code);
}

// Called at the end of a growing file. False once that end was reached after the interrupt, so that the final
// verdict covers all that was written before it.
bool wait_for_more() {
  static bool is_last_pass = false;
  if (is_last_pass) return false;
  if (was_interrupted == 0) ::poll(nullptr, 0, kPollMilliseconds);
  is_last_pass = was_interrupted != 0;
  return true;
}

Brief brief_of(const LiveResult& live, const CheckOptions& options) {
  const bool is_good = live.kind == LiveResult::Kind::Linearizable;
  Brief brief{.verdict = is_good ? Verdict::Linearizable : Verdict::NotLinearizable,
              .model = "sequencer",
              .procedure = "sequencer-stream",
              .event_count = live.event_count,
              .key = live.key,
              .reason = live.reason,
              .note = fmt::format("{}", fmt::join(notes_of(live.account), "\n"))};
  if (!is_good) return brief;
  Lack lack = lack_of({.account = live.account,
                       .has_keys = live.has_keys,
                       .missing = live.has_success ? "" : "no operation succeeded",
                       .unanswered_reads = live.unanswered_reads,
                       .never_succeeded = live.never_succeeded},
                      options);
  brief.vacuous = std::move(lack.vacuous);
  if (lack.unknown.empty()) return brief;
  brief.verdict = Verdict::Unknown;
  brief.reason = std::move(lack.unknown);
  brief.budget = "evidence";
  return brief;
}

// The operations of a live core, drawn: another pass over the file.
std::string draw_core(const LiveResult& live, const Arguments& arguments) {
  auto again = ByteSource::open(arguments.file, ByteSource::Growth::Fixed);
  if (!again) return {};
  EventReader second_pass(std::move(*again), arguments.key_field);
  const auto core = collect_core(second_pass, live.core);
  if (!core) return {};
  std::vector<std::uint32_t> all(core->operations.size());
  for (std::uint32_t i = 0; i < all.size(); ++i) all[i] = i;
  return diagram(*core, all);
}

// True if a single pass has found no violation, and the file must be read again to check its other order.
bool awaits_time_order(Verdict verdict, const EventReader& reader, const Arguments& arguments) {
  std::error_code ignored;
  return verdict == Verdict::Unknown && needs_both_orders(reader.account(), arguments.options) &&
         std::filesystem::is_regular_file(arguments.file, ignored);
}

// Prints the verdict of a pass over the file. Nothing: the whole history is needed.
std::optional<int> judge_while_reading(EventReader& reader, const Arguments& arguments, Limits& limits,
                                       Progress& progress) {
  prepare_unknown(limits, arguments, "reading and checking");
  const Value* init = arguments.options.init ? &*arguments.options.init : nullptr;
  const std::int64_t initial = init && init->integer() ? *init->integer() : 0;
  auto live = judge_live(reader, initial, wait_for_more,
                         [&](double fraction) { progress.show("checking", fraction); });
  progress.clear();
  if (!live) return damaged(arguments, live.error());
  if (live->kind == LiveResult::Kind::NeedsWhole) return std::nullopt;
  const Brief brief = brief_of(*live, arguments.options);
  if (awaits_time_order(brief.verdict, reader, arguments)) return std::nullopt;
  prepare_cut(limits, arguments, brief);
  std::string text = report_brief(brief, arguments.output);
  if (!live->core.empty() && arguments.output == Output::Text && arguments.file != "-") {
    text += draw_core(*live, arguments);
  }
  print(text, limits);
  if (!write_junit(arguments, junit_outcome(brief), report_brief(brief, Output::Text))) return kExitUsage;
  return static_cast<int>(brief.verdict);
}

// Prints the verdict on a long history of transactions. Nothing: it must be judged as a whole.
std::optional<int> judge_log(EventReader& reader, const Arguments& arguments, Limits& limits,
                             Progress& progress) {
  prepare_unknown(limits, arguments, "reading and checking");
  auto result = judge_long_transactions(reader, bounded_options(arguments, limits),
                                        [&](double fraction) { progress.show("reading", fraction); });
  progress.clear();
  if (!result) return damaged(arguments, result.error());
  if (!*result || awaits_time_order((*result)->verdict, reader, arguments)) return std::nullopt;
  leave(publish({.history = History{}, .result = **result, .notes = notes_of(reader.account())}, arguments,
                limits));
}

// A model without a live procedure is asked again whenever the file rests, and not more often than
// asking takes. Each asking has the deadline for itself.
int follow_whole(const Arguments& arguments, const BroughtModel& own, Limits& limits) {
  auto source = open(arguments, ByteSource::Growth::Growing);
  if (!source) return source.error();
  EventReader reader(std::move(*source), arguments.key_field);
  HistoryBuilder builder;
  RawEvent raw;
  bool has_news = false;
  Clock::time_point next_check = Clock::now();
  for (;;) {
    const Next next = reader.next(raw, builder.names());
    if (next == Next::Damaged) return damaged(arguments, reader.damage());
    if (next == Next::Event) {
      has_news = true;
      if (auto added = builder.add(raw); !added) return damaged(arguments, added.error());
      continue;
    }
    const bool is_over = !wait_for_more();
    if (!is_over && (!has_news || was_interrupted != 0 || Clock::now() < next_check)) continue;
    const auto begin = Clock::now();
    if (is_over) {
      prepare_unknown(limits, arguments, "checking");
      limits.start();
    }
    History history = builder.copy();
    history.account = reader.account();
    CheckOptions options = arguments.options;
    options.memory_bytes_max = limits.memory_left() / kSearchShare;
    const auto result = check_in_needed_orders(own, history, options);
    if (!result) return damaged(arguments, result.error());
    next_check = Clock::now() + (Clock::now() - begin);
    has_news = false;
    if (!is_over && !is_final_violation(*result)) continue;
    leave(publish({.history = history, .result = *result, .notes = notes_of(history, *result, options)},
                  arguments, limits));
  }
}

// A sequencer's history that is too long to be held is judged while it is read.
bool is_long(ByteSource& source) {
  return source.is_pipe() ? source.read_ahead(kPipeBytes) : source.bytes_total() >= kLiveBytes;
}

int run(const Arguments& arguments) {
  Progress progress(!arguments.is_quiet);
  Limits limits(*arguments.options.deadline, arguments.memory_bytes, progress.clearing());
  if (!arguments.follows) limits.start();
  prepare_unknown(limits, arguments, "opening the file");
  const auto own = BroughtModel::read(arguments);
  if (!own) {
    write_junit(arguments, JunitOutcome::Error, "cannot load the custom model: see standard error");
    return own.error();
  }
  const bool may_be_sequencer =
      !own->is_there() && (arguments.options.model.empty() || arguments.options.model == "sequencer");
  auto source = open(arguments, arguments.follows ? ByteSource::Growth::Growing : ByteSource::Growth::Fixed);
  if (!source) return source.error();
  // An order is as long as the history: who asks for it has the whole held.
  const bool wants_little = arguments.output != Output::Json && arguments.page.empty() &&
                            arguments.second_opinion.empty() && arguments.options.use_decisions &&
                            arguments.order == Order::Lines;
  const bool may_be_transactions =
      !own->is_there() && (arguments.options.model.empty() || is_of_transactions(arguments.options.model));
  const bool is_held_in_part = wants_little && !arguments.follows && is_long(*source);
  const bool is_live = may_be_sequencer && (arguments.follows || is_held_in_part);
  std::optional<EventReader> reader(std::in_place, std::move(*source), arguments.key_field);
  if (is_live) {
    if (const auto code = judge_while_reading(*reader, arguments, limits, progress)) return *code;
    auto again = std::move(*reader).rewound();
    reader.reset();
    if (again) reader.emplace(std::move(*again));
  }
  if (arguments.follows) return follow_whole(arguments, *own, limits);
  if (reader && is_held_in_part && may_be_transactions) {
    if (const auto code = judge_log(*reader, arguments, limits, progress)) return *code;
    auto again = std::move(*reader).rewound();
    reader.reset();
    if (again) reader.emplace(std::move(*again));
  }
  if (reader) return judge_whole(*reader, arguments, *own, limits, progress);
  report_error(
      arguments,
      "pawl-check: this history needs a second pass, but a pipe can be read only once: write it to a file");
  return static_cast<int>(Verdict::Unknown);
}

}  // namespace

int main(int argc, char** argv) {
  put_heap_on_large_pages();
  const auto arguments = read_arguments(argc, argv);
  if (!arguments) return arguments.error();
  if (!start_junit(*arguments)) return kExitUsage;
  if (arguments->follows) {
    std::signal(SIGINT, [](int) { was_interrupted = 1; });
    std::signal(SIGTERM, [](int) { was_interrupted = 1; });
  }
  return run(*arguments);
}
