#include "real/cli/confirmation.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <unistd.h>

#include "real/cli/output.h"

namespace pawl::real::cli {

/// A background job cannot read the answer, and nobody would see a redirected question.
bool can_ask_user() {
  return ::isatty(STDIN_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0 &&
         ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
}

/// Reads byte by byte, so that a shell's later commands stay in its input.
bool user_agrees(std::string_view question) {
  write_error(fmt::format("{} [y/N] ", question));
  std::string answer;
  for (char next = 0; next != '\n'; answer += next)
    if (::read(STDIN_FILENO, &next, 1) != 1) return false;
  absl::StripAsciiWhitespace(&answer);
  absl::AsciiStrToLower(&answer);
  return answer == "y" || answer == "yes";
}

std::expected<void, Error> confirm_sequence_deletion(api::Session& session, const std::string& name,
                                                     Duration timeout) {
  if (!can_ask_user()) return {};
  const machine::Outcome outcome = api::call_and_wait(
      session, {.content = machine::Query{machine::SequenceGet{name}}, .deadline = timeout});
  if (!outcome) {
    const ErrorCode code = outcome.error().code;
    if (code == ErrorCode::NotFound || code == ErrorCode::WrongType) return {};
    return std::unexpected(outcome.error());
  }
  // An altered sequence looks like one that was created at its last value, so only 0 proves that it is
  // unused.
  const auto* found = std::get_if<machine::Found>(&*outcome);
  if (found == nullptr)
    return std::unexpected(Error{ErrorCode::NotLeader, "the response has the wrong type"});
  const machine::Sequence& sequence = found->sequence;
  if (sequence.current == 0 && sequence.revision == sequence.incarnation) return {};
  write_error(
      fmt::format("pawl: {} stands at {}; a new sequence of that name would issue its numbers again\n", name,
                  sequence.current));
  if (user_agrees("Delete anyway?")) return {};
  return std::unexpected(Error{ErrorCode::Conflict, "nothing was deleted"});
}

}  // namespace pawl::real::cli
