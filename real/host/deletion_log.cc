#include "real/host/deletion_log.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/machine/commit/footprint.h"
#include "core/machine/store/operations.h"

namespace pawl::real {
namespace {

constexpr Duration kLastValueWait = seconds(2);
constexpr std::size_t kAppliedChangesMax = 1024;

bool is_known_sequence(const node::Node& node, const std::string& name) {
  const machine::Query get = machine::SequenceGet{name};
  return machine::validate(get) &&
         node.group(commit::group_of_name(name, node.group_count())).machine().query(get);
}

struct DeletionEffect {
  /// Of keys, sequences or streams.
  std::uint64_t count = 0;
  bool exceeds_history = false;
  /// Of a range's deletion.
  std::uint64_t timestamp = 0;
};

DeletionEffect effect_of_step(const auto& answer) {
  if (const auto* range = store::reply_as<store::DeleteRangeReply>(answer))
    return {range->deleted, range->exceeds_history, range->timestamp};
  const auto* write = store::reply_as<store::WriteReply>(answer);
  const auto* stream = store::reply_as<store::DeleteStreamReply>(answer);
  const bool has_deleted = std::holds_alternative<machine::Deleted>(answer) ||
                           std::holds_alternative<machine::Found>(answer) ||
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
  } else if (const auto* alter = std::get_if<machine::SequenceAlter>(&step)) {
    if (!alter->rewind && node_.group(kFirstGroup).raft().members().level >= kSequenceGuardLevel) return;
    deletion.sequence = alter->name;
    deletion.is_rewind = true;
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
                        const machine::Outcome& outcome, Instant arrived_at, Instant now) {
  if (!outcome && certainty(outcome.error().code) == Certainty::DidNotHappen) return;
  const std::string_view user = caller.user.empty() ? std::string_view("(anonymous)") : caller.user;
  for (const Deletion& it : deletions) {
    const DeletionEffect effect = outcome ? effect_of_deletion(it, *outcome) : DeletionEffect{};
    if (outcome && effect.count == 0) continue;
    LineBudget& lines = !it.stream.empty()    ? stream_lines_
                        : it.sequence.empty() ? range_lines_
                        : it.is_rewind        ? rewind_lines_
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
          "suppressed={} exceeds_history={} undo_as_of={}",
          user, caller.address, it.space, it.prefix, it.start, it.end, effect.count, result, *suppressed,
          effect.exceeds_history, effect.timestamp == 0 ? "unknown" : std::to_string(effect.timestamp - 1));
    else
      write_when_applied({.name = it.sequence,
                          .is_rewind = it.is_rewind,
                          .user = std::string(user),
                          .address = caller.address,
                          .result = result,
                          .suppressed = *suppressed,
                          .due = now + kLastValueWait},
                         arrived_at);
  }
}

void DeletionLog::write(const node::SequenceDeleted& deleted, Instant now) {
  const auto line = std::ranges::find_if(waiting_, [&](const SequenceLine& it) {
    return it.is_rewind == deleted.is_rewind && it.name == deleted.name;
  });
  if (line != waiting_.end()) {
    write_line(*line, &deleted);
    waiting_.erase(line);
  } else {
    if (applied_.size() == kAppliedChangesMax) applied_.pop_front();
    applied_.push_back({deleted, now});
  }
  const auto suppressed = (deleted.is_rewind ? rewound_value_lines_ : value_lines_).take(now);
  if (!suppressed) return;
  if (deleted.is_rewind)
    log_.info("sequence rewound name={} last_value={} suppressed={} undo_as_of={}", deleted.name,
              deleted.last_value, *suppressed, deleted.time_us - 1);
  else
    log_.info("sequence deleted name={} last_value={} suppressed={} undo_as_of={}", deleted.name,
              deleted.last_value, *suppressed, deleted.time_us - 1);
}

void DeletionLog::write_when_applied(SequenceLine line, Instant arrived_at) {
  const auto applied = std::ranges::find_if(applied_, [&](const AppliedChange& it) {
    return it.at >= arrived_at && it.change.is_rewind == line.is_rewind && it.change.name == line.name;
  });
  if (applied == applied_.end()) return waiting_.push_back(std::move(line));
  write_line(line, &applied->change);
  applied_.erase(applied);
}

void DeletionLog::give_up_on_first() {
  const SequenceLine& line = waiting_.front();
  const bool has_replica =
      !node_.group(commit::group_of_name(line.name, node_.group_count())).raft().is_hollow();
  // A replica would have reported an alteration that sets the sequence back.
  if (!line.is_rewind || !has_replica || line.result != "done") write_line(line, nullptr);
  waiting_.pop_front();
}

void DeletionLog::write_line(const SequenceLine& line, const node::SequenceDeleted* change) const {
  const std::string value = change != nullptr ? std::to_string(change->last_value) : "unknown";
  const std::string undo = change != nullptr ? std::to_string(change->time_us - 1) : "unknown";
  if (line.is_rewind)
    log_.info("sequence rewind user={} client={} name={} result={} suppressed={} last_value={} undo_as_of={}",
              line.user, line.address, line.name, line.result, line.suppressed, value, undo);
  else
    log_.info(
        "sequence deletion user={} client={} name={} result={} suppressed={} last_value={} undo_as_of={}",
        line.user, line.address, line.name, line.result, line.suppressed, value, undo);
}

}  // namespace pawl::real
