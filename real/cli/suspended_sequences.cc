#include "real/cli/suspended_sequences.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <optional>
#include <utility>

#include "core/base/limits.h"
#include "core/machine/store/operations.h"
#include "core/recovery/resume.h"
#include "core/recovery/suspension.h"
#include "real/base/clock.h"

namespace pawl::real::cli {

machine::Outcome SuspendedSequences::call(client::Content content) {
  return api::call_and_wait(session_, {.content = std::move(content), .deadline = timeout_});
}

std::expected<std::uint64_t, Error> SuspendedSequences::read_mark() {
  const machine::Outcome outcome = call(machine::Query{store::operation(
      {store::GetKeyRequest{.space = recovery::kSuspensionSpace, .key = recovery::kKnownSequences}})});
  if (!outcome) return std::unexpected(outcome.error());
  const auto& entry = store::reply_as<store::GetKeyReply>(*outcome)->entry;
  return mark_ = entry ? recovery::parse_mark(entry->value.view()) : 0;
}

std::expected<machine::Transaction, Error> SuspendedSequences::plan_restart(const std::string& name,
                                                                            std::int64_t next) {
  const machine::Outcome found = call(machine::Query{machine::SequenceGet{name}});
  if (!found && found.error().code != ErrorCode::NotFound) return std::unexpected(found.error());
  if (!found) return recovery::create_at(name, next);
  const machine::Sequence& sequence = std::get<machine::Found>(*found).sequence;
  if (machine::values_left(sequence.parameters, sequence.current) == 0)
    if (const auto read = read_mark(); !read) return std::unexpected(read.error());
  return recovery::resume_at(sequence, mark_, next);
}

std::expected<bool, Error> SuspendedSequences::restart(const std::string& name, std::int64_t next) {
  const auto transaction = plan_restart(name, next);
  if (!transaction) return std::unexpected(transaction.error());
  const machine::Outcome outcome = call(machine::Request{session_.make_key(), *transaction});
  if (!outcome) return std::unexpected(outcome.error());
  // This may have been the last one. If the check fails, the next `pawl resume` repeats it.
  if (mark_ != 0) std::ignore = list(1);
  return std::holds_alternative<machine::SequenceCreate>(transaction->steps.front());
}

std::expected<void, Error> SuspendedSequences::for_each_page(const VisitPage& visit) {
  if (const auto read = read_mark(); !read) return std::unexpected(read.error());
  Instant report_at = read_monotonic() + seconds(1);
  std::uint64_t seen = 0;
  for (machine::SequenceList request{.prefix = "", .limit = kListPageMax}; mark_ != 0;) {
    machine::Outcome outcome = call(machine::Query{request});
    if (!outcome) return std::unexpected(outcome.error());
    auto& page = std::get<machine::Listed>(*outcome);
    if (!page.sequences.empty()) request.after = page.sequences.back().name;
    seen += page.sequences.size();
    std::erase_if(page.sequences,
                  [&](const machine::Sequence& it) { return !recovery::is_suspended(it, mark_); });
    const auto continues = visit(page.sequences);
    if (!continues) return std::unexpected(continues.error());
    if (!*continues || !page.more) break;
    if (read_monotonic() < report_at) continue;
    report_at = read_monotonic() + seconds(1);
    std::fputs(fmt::format("pawl: {} sequences checked\n", seen).c_str(), stderr);
  }
  return {};
}

std::expected<SuspendedSequences::Skipped, Error> SuspendedSequences::skip(std::uint64_t count) {
  Skipped skipped;
  const auto done =
      for_each_page([&](const std::vector<machine::Sequence>& page) -> std::expected<bool, Error> {
        std::vector<machine::Outcome> outcomes;
        std::size_t begun = 0;
        for (const machine::Sequence& sequence : page) {
          const auto next = recovery::value_after_skip(sequence, count);
          if (!next) {
            skipped.too_short.push_back(sequence.name);
            continue;
          }
          ++begun;
          session_.begin(
              {.content = machine::Request{session_.make_key(), recovery::restart_of(sequence, *next)},
               .deadline = timeout_},
              [&](client::Done it) { outcomes.push_back(std::move(it.outcome)); });
        }
        while (outcomes.size() < begun) session_.turn(kNever);
        for (const machine::Outcome& outcome : outcomes) {
          if (outcome) ++skipped.resumed;
          // A conflict means that someone else has resumed it, or that it has expired.
          if (!outcome && outcome.error().code != ErrorCode::Conflict)
            return std::unexpected(outcome.error());
        }
        return true;
      });
  if (!done) return std::unexpected(done.error());
  return skipped;
}

std::expected<std::vector<machine::Sequence>, Error> SuspendedSequences::list(std::size_t limit) {
  std::vector<machine::Sequence> found;
  const auto done =
      for_each_page([&](const std::vector<machine::Sequence>& page) -> std::expected<bool, Error> {
        std::ranges::copy_n(page.begin(),
                            static_cast<std::ptrdiff_t>(std::min(page.size(), limit - found.size())),
                            std::back_inserter(found));
        return found.size() < limit;
      });
  if (!done) return std::unexpected(done.error());
  if (!found.empty() || mark_ == 0) return found;
  const machine::Outcome ended = call(machine::Request{
      session_.make_key(), store::operation({store::DeleteKeyRequest{.space = recovery::kSuspensionSpace,
                                                                     .key = recovery::kKnownSequences}})});
  if (!ended) return std::unexpected(ended.error());
  return found;
}

}  // namespace pawl::real::cli
