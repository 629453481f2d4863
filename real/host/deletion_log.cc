#include "real/host/deletion_log.h"

#include <utility>
#include <variant>

#include "core/machine/commit/footprint.h"
#include "core/machine/store/operations.h"

namespace pawl::real {
namespace {

bool is_known_sequence(const node::Node& node, const std::string& name) {
  const machine::Query get = machine::SequenceGet{name};
  return machine::validate(get) &&
         node.group(commit::group_of_name(name, node.group_count())).machine().query(get);
}

struct DeletionEffect {
  /// Of keys, sequences or streams.
  std::uint64_t count = 0;
  bool exceeds_history = false;
};

DeletionEffect effect_of_step(const auto& answer) {
  if (const auto* range = store::reply_as<store::DeleteRangeReply>(answer))
    return {range->deleted, range->exceeds_history};
  const auto* write = store::reply_as<store::WriteReply>(answer);
  const auto* stream = store::reply_as<store::DeleteStreamReply>(answer);
  const bool has_deleted = std::holds_alternative<machine::Deleted>(answer) ||
                           (write != nullptr && write->applied) || (stream != nullptr && stream->deleted);
  return {has_deleted ? 1U : 0U};
}

DeletionEffect effect_of_deletion(const Deletion& deletion, const machine::Answer& answer) {
  const auto* done = std::get_if<machine::Transacted>(&answer);
  if (done == nullptr) return effect_of_step(answer);
  const bool has_run = done->branch == deletion.branch && deletion.position < done->answers.size();
  return has_run ? effect_of_step(done->answers[deletion.position]) : DeletionEffect{};
}

}  // namespace

void DeletionLog::find_in_step(const auto& step, Deletion deletion, std::vector<Deletion>& deletions) const {
  if (const auto* sequence = std::get_if<machine::SequenceDelete>(&step)) {
    deletion.sequence = sequence->name;
  } else if (const auto* key = store::request_as<store::DeleteKeyRequest>(step)) {
    if (!key->include_sequence || !key->space.empty() || !is_known_sequence(node_, key->key)) return;
    deletion.sequence = key->key;
  } else if (const auto* range = store::request_as<store::DeleteRangeRequest>(step)) {
    // The etcd port deletes a single key this way.
    if (range->end == range->start + '\0') return;
    deletion.space = range->space;
    deletion.prefix = range->prefix;
    deletion.start = range->start;
    deletion.end = range->end;
  } else if (const auto* stream = store::request_as<store::DeleteStreamRequest>(step)) {
    deletion.stream = stream->stream;
  } else {
    return;
  }
  deletions.push_back(std::move(deletion));
}

void DeletionLog::find_in(const machine::Request& request, std::vector<Deletion>& deletions) const {
  if (std::holds_alternative<machine::SequenceReserve>(request.operation)) return;
  const auto* transaction = std::get_if<machine::Transaction>(&request.operation);
  if (transaction == nullptr) return find_in_step(request.operation, {}, deletions);
  for (const machine::Branch branch : machine::kBranches)
    for (std::size_t position = 0; const machine::Step& step : steps_of(*transaction, branch))
      find_in_step(step, {branch, position++}, deletions);
}

void DeletionLog::write(const std::vector<Deletion>& deletions, const Caller& caller,
                        const machine::Outcome& outcome, Instant now) {
  if (!outcome && certainty(outcome.error().code) == Certainty::DidNotHappen) return;
  const std::string_view user = caller.user.empty() ? std::string_view("(anonymous)") : caller.user;
  for (const Deletion& it : deletions) {
    const DeletionEffect effect = outcome ? effect_of_deletion(it, *outcome) : DeletionEffect{};
    if (outcome && effect.count == 0) continue;
    LineBudget& lines = !it.stream.empty()    ? stream_lines_
                        : it.sequence.empty() ? range_lines_
                                              : sequence_lines_;
    const auto suppressed = lines.take(now);
    if (!suppressed) continue;
    const std::string_view result = outcome ? "done" : name(outcome.error().code);
    if (!it.stream.empty())
      log_.info("stream deletion user={} client={} name={} result={} suppressed={}", user, caller.address,
                it.stream, result, *suppressed);
    else if (it.sequence.empty())
      log_.info(
          "range deletion user={} client={} space={} prefix={} start={} end={} keys={} result={} "
          "suppressed={} exceeds_history={}",
          user, caller.address, it.space, it.prefix, it.start, it.end, effect.count, result, *suppressed,
          effect.exceeds_history);
    else
      log_.info("sequence deletion user={} client={} name={} result={} suppressed={}", user, caller.address,
                it.sequence, result, *suppressed);
  }
}

void DeletionLog::write(const node::SequenceDeleted& deleted, Instant now) {
  if (const auto suppressed = value_lines_.take(now))
    log_.info("sequence deleted name={} last_value={} suppressed={}", deleted.name, deleted.last_value,
              *suppressed);
}

}  // namespace pawl::real
