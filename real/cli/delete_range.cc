#include "real/cli/delete_range.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "real/base/store_limits.h"
#include "real/cli/confirmation.h"
#include "real/cli/discovery.h"
#include "real/cli/output.h"
#include "real/cli/store_command.h"
#include "real/cli/store_render.h"

namespace pawl::real::cli {
namespace {

/// A deletion is then the way to make room, and must not need an option that a script lacks.
bool has_full_quota(const Flags& flags) {
  const auto is_full = [](const v1::Fill& it) { return refuses_keys(it.name(), it.used(), it.max()); };
  return std::ranges::any_of(
      Discovery(flags.endpoints)
          .collect(Discovery::Goal::AllMembers, std::min(flags.timeout, seconds(2)), {}),
      [&](const NodeAnswer& node) { return std::ranges::any_of(node.status.fills(), is_full); });
}

}  // namespace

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
  const bool is_guarded = !command.store->is_confirmed && !request.within_history() && !request.ephemeral();
  // One idempotency key covers only one request, so a command with a key must look at the quotas first.
  const bool within_history =
      request.within_history() || (is_guarded && !(command.key && has_full_quota(flags)));
  machine::Outcome outcome = send(within_history);
  const auto has_failed_with = [&](ErrorCode code) { return !outcome && outcome.error().code == code; };
  // The first attempt with this key may have found the quotas in the other state.
  if (is_guarded && command.key && has_failed_with(ErrorCode::KeyReused)) outcome = send(!within_history);
  if (is_guarded && has_failed_with(ErrorCode::Conflict)) {
    const std::string refusal = outcome.error().detail + "; take a backup first if you may need the keys";
    if (command.key)
      return std::unexpected(
          Error{ErrorCode::Conflict, refusal + ", and pass --yes with a new idempotency key"});
    if (can_ask_user()) {
      write_error(fmt::format("pawl: {}\n", refusal));
      if (!user_agrees("Delete anyway?"))
        return std::unexpected(Error{ErrorCode::Conflict, "nothing was deleted"});
    } else if (!has_full_quota(flags)) {
      return std::unexpected(Error{ErrorCode::Conflict, refusal + ", and pass --yes"});
    }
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
