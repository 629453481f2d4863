#include "real/cli/delete_range.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "real/cli/confirmation.h"
#include "real/cli/output.h"
#include "real/cli/store_command.h"
#include "real/cli/store_render.h"

namespace pawl::real::cli {

std::expected<int, Error> run_delete_range(api::Session& session, const Flags& flags,
                                           const Command& command) {
  const v1::DeleteRangeRequest& request = command.store->step.delete_range();
  const auto send = [&](bool within_history) {
    v1::Step step = command.store->step;
    step.mutable_delete_range()->set_within_history(within_history);
    machine::Request deletion{command.key ? *command.key : session.make_key(),
                              store_operation_of(std::move(step)), command.guard};
    return api::call_and_wait(session, {.content = std::move(deletion), .deadline = flags.timeout});
  };
  // Asking takes two requests, which one idempotency key cannot cover.
  const bool asks = !command.store->is_confirmed && !command.key && !request.within_history() &&
                    !request.ephemeral() && can_ask_user();
  machine::Outcome outcome = send(asks || request.within_history());
  if (asks && !outcome && outcome.error().code == ErrorCode::Conflict) {
    write_error(
        fmt::format("pawl: {}; take a backup first if you may need the keys\n", outcome.error().detail));
    if (!user_agrees("Delete anyway?"))
      return std::unexpected(Error{ErrorCode::Conflict, "nothing was deleted"});
    outcome = send(false);
  }
  if (!outcome) return std::unexpected(outcome.error());
  const v1::StepResult result = step_result_of(*outcome);
  const int code = write_out(render_store_result(flags.format, result), 0, true);
  if (const v1::DeleteRangeReply& reply = result.delete_range(); reply.exceeds_history())
    write_error(
        fmt::format("pawl: warning: the deleted keys take {} bytes in the history, which has room for {}, so "
                    "the deletion "
                    "may be impossible to undo; only an earlier backup is sure to have the keys\n",
                    reply.history_bytes(), reply.history_limit()));
  return code;
}

}  // namespace pawl::real::cli
