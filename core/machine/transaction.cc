// Transactions: the conditions choose a branch, of which all steps are done or none. Each step is applied as
// if it stood alone, so that the next one sees it; what the names were before is kept, and put back if a step
// is refused.

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/base/tunable.h"
#include "core/machine/name_kinds.h"
#include "core/machine/responses.h"
#include "core/machine/state_machine.h"
#include "core/machine/store/importing.h"
#include "core/machine/store/reader.h"
#include "core/machine/store/writer.h"

namespace pawl::machine {
namespace {

/// What the names that a transaction changes were before it.
class Before {
 public:
  Before(SequenceTable& sequences, RootTable& roots) : sequences_(sequences), roots_(roots) {}

  void note(const std::string& name) {
    if (!names_.insert(name).second) return;
    kept_roots_.try_emplace(root_of(name), roots_.find(root_of(name)));
    const auto place = sequences_.find(name);
    kept_.emplace_back(
        name, place == SequenceTable::Place::None ? std::nullopt : std::optional(sequences_[place].copy()));
  }

  void put_back() {
    for (auto at = kept_.rbegin(); at != kept_.rend(); ++at) sequences_.put_back(at->first, at->second);
    for (const auto& [root, standing] : kept_roots_) roots_.put_back(root, standing);
  }

 private:
  SequenceTable& sequences_;
  RootTable& roots_;
  std::set<std::string_view> names_;  // inside the transaction
  std::map<std::string_view, std::optional<RootTable::Standing>> kept_roots_;
  std::vector<std::pair<std::string, std::optional<Sequence>>> kept_;
};

/// After a delete of nothing all is as it asked for, and a look has said what there is.
bool may_find_nothing(const Step& step) {
  return std::holds_alternative<SequenceGet>(step) || std::holds_alternative<SequenceDelete>(step);
}

bool is_related(std::int64_t left, Relation relation, std::int64_t right) {
  switch (relation) {
    case Relation::Equal: return left == right;
    case Relation::NotEqual: return left != right;
    case Relation::Less: return left < right;
    case Relation::LessOrEqual: return left <= right;
    case Relation::Greater: return left > right;
    case Relation::GreaterOrEqual: break;
  }
  return left >= right;
}

/// Revisions and incarnations end at kNumberMax, so they fit.
std::int64_t number_of(const SequenceView& sequence, Compared what) {
  if (what == Compared::Value) return sequence.current;
  return static_cast<std::int64_t>(what == Compared::Revision ? sequence.revision : sequence.incarnation);
}

/// Keys may contain any bytes, which must not reach logs or terminals.
std::string printable(std::string_view name) {
  std::string text(name);
  std::ranges::replace_if(text, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '?');
  return text;
}

/// Keeps what later steps need, and turns a response that has grown too large into an error.
void account_for(Outcome& outcome, std::int64_t& last_number, std::size_t& response_bytes) {
  if (!outcome) return;
  if (const auto* reserved = std::get_if<Reserved>(&*outcome)) last_number = reserved->first;
  if (const auto* result = std::get_if<StoreResult>(&*outcome))
    response_bytes += encoded_size(*result->result);
  if (store::kResponseBytes.is_exceeded_by(response_bytes))
    outcome = std::unexpected(store::response_too_large());
}

const tunable::Limit kWrittenBytesMax({"limit.bytes-written-by-a-transaction", 8U << 20U, 200, 1000});

/// Whether the step's version has the previous value, or most of it.
bool rewrites_value(const StoreOperation& operation) {
  const auto* set = store::request_as<store::SetKeyRequest>(operation);
  return (set != nullptr && set->keep_value) ||
         store::request_as<store::AppendKeyRequest>(operation) != nullptr ||
         store::request_as<store::ExtendKeyRequest>(operation) != nullptr;
}

/// A step of a few bytes can write a new version of a large value, and all versions stay until the commit.
/// Those of one key share what they have in common.
void limit_writes(const Step& step, const store::KeyTable& keys, const ApplyContext& context,
                  Outcome& outcome, std::size_t& written_bytes) {
  const auto* write = outcome ? store::reply_as<store::WriteReply>(*outcome) : nullptr;
  if (write == nullptr || !write->applied) return;
  const auto& operation = std::get<StoreOperation>(step);
  const store::Selection target = store::selection_of(*operation.step);
  if (const store::Version* version = keys.find(target.space, write->key.empty() ? target.key : write->key)) {
    const store::Version* before = store::if_live(version->previous);
    const bool shares =
        !context.former().copies_overwritten_values && before != nullptr && rewrites_value(operation);
    written_bytes += version->size() - (shares ? before->size() : 0);
  }
  if (kWrittenBytesMax.is_exceeded_by(written_bytes))
    outcome = std::unexpected(
        Error{ErrorCode::Exhausted, "the transaction would write more than 8 MiB of values in one group"});
}

bool only_reads(const Step& step) {
  const auto* operation = std::get_if<StoreOperation>(&step);
  return operation != nullptr ? !store::writes(*operation) : std::holds_alternative<SequenceGet>(step);
}

}  // namespace

Outcome refuse_condition(const Condition& condition) {
  if (const auto* on_keys = std::get_if<StoreCondition>(&condition)) {
    const std::string& key = on_keys->compare->key;
    const std::string subject = key.empty() ? "a range of keys" : printable(key);
    return std::unexpected(
        Error{ErrorCode::Conflict, "a condition on " + subject + " does not hold; nothing was changed"});
  }
  const auto* stands = std::get_if<SequenceStands>(&condition);
  PAWL_SOMETIMES("machine.transaction-finds-a-change", stands != nullptr);
  PAWL_SOMETIMES("machine.transaction-is-refused-by-a-compare", stands == nullptr);
  const std::string why = stands != nullptr
                              ? stands->name + " has changed since it was read"
                              : "a comparison on " + std::get<SequenceCompare>(condition).name + " failed";
  return std::unexpected(Error{ErrorCode::Conflict, why + "; nothing was changed"});
}

Outcome refuse_step(const Transacted& done, std::size_t count, std::string_view name, Error error) {
  std::string detail = done.branch == Branch::Else ? "else step " : "step ";
  detail += std::to_string(done.answers.size() + 1) + " of " + std::to_string(count) + " (";
  detail.append(printable(name))
      .append("): ")
      .append(error.detail)
      .append("; the transaction was rolled back");
  return std::unexpected(Error{
      .code = error.code, .detail = std::move(detail), .revision = error.revision, .reason = error.reason});
}

bool is_plain(const Transaction& transaction) {
  const auto stands = [](const Condition& it) { return std::holds_alternative<SequenceStands>(it); };
  return !transaction.else_steps && std::ranges::all_of(transaction.conditions, stands);
}

std::optional<Step> step_of(Operation&& operation) {
  return std::visit(
      [](auto& it) -> std::optional<Step> {
        if constexpr (std::is_constructible_v<Step, decltype(std::move(it))>) return std::move(it);
        return std::nullopt;
      },
      operation);
}

void add_step_answer(Answer&& answer, std::vector<StepAnswer>& to) {
  std::visit(
      [&](auto& it) {
        if constexpr (std::is_constructible_v<StepAnswer, decltype(std::move(it))>)
          to.emplace_back(std::move(it));
      },
      answer);
}

std::expected<Branch, Error> StateMachine::choose_branch(const Transaction& transaction,
                                                         const legacy::FormerRules& former) const {
  if (auto refusal = store::check_conditions_for_imports(*keys_, transaction))
    return std::unexpected(*std::move(refusal));
  if (!former.ignores_other_kind)
    if (auto refusal = refuse_other_kind(*this, transaction))
      return std::unexpected(std::move(refusal->error()));
  for (const Condition& condition : transaction.conditions) {
    const bool is_true = holds(condition);
    if (keys_->work().is_exhausted()) return std::unexpected(store::too_much_work());
    if (is_true) continue;
    PAWL_SOMETIMES("machine.transaction-fails-at-a-later-condition",
                   &condition != transaction.conditions.data());
    if (!transaction.else_steps) return std::unexpected(refuse_condition(condition).error());
    return Branch::Else;
  }
  return Branch::Then;
}

Outcome StateMachine::change(const Transaction& transaction, Applying& applying) {
  auto branch = choose_branch(transaction, applying.context.former());
  if (!branch) return std::unexpected(std::move(branch.error()));
  return run_branch(transaction, *branch, applying.context);
}

Outcome StateMachine::query(const Transaction& transaction, ClusterTime now) const {
  const store::Work::Budget budget(keys_->work(), rules_.visits_max);
  auto branch = choose_branch(transaction, {});
  if (!branch) return std::unexpected(std::move(branch.error()));
  const std::span<const Step> steps = steps_of(transaction, *branch);
  Transacted done{.answers = {}, .branch = *branch};
  std::int64_t last_number = 0;
  std::size_t response_bytes = 0;
  for (const Step& step : steps) {
    const auto& operation = std::get<StoreOperation>(step);
    Outcome outcome = store::Reader{*keys_, sequences_, now}.read(*operation.step);
    account_for(outcome, last_number, response_bytes);
    if (keys_->work().is_exhausted()) outcome = std::unexpected(store::too_much_work());
    if (!outcome) return refuse_step(done, steps.size(), operation.name, std::move(outcome.error()));
    add_step_answer(*std::move(outcome), done.answers);
  }
  return done;
}

Outcome StateMachine::run_branch(const Transaction& transaction, Branch branch, const ApplyContext& context,
                                 PartRun* part) {
  const std::span<const Step> steps = steps_of(transaction, branch);
  Before before(sequences_, roots_);
  std::map<std::string_view, std::uint64_t> numbers;
  Applying applying{context, &numbers, part == nullptr ? 0 : part->timestamp};
  if (part != nullptr) {
    applying.own_revision = part->own_revision;
    applying.number_floor = part->number_floor;
    applying.has_voted = !part->is_trial;
  }
  const bool is_trial = part != nullptr && part->is_trial;
  std::size_t response_bytes = 0;
  std::size_t written_bytes = 0;
  keys_->begin();
  const std::uint64_t first_incarnation = next_incarnation_;
  const std::size_t earlier_deletions = deleted_sequences_.size();
  Transacted done{.answers = {}, .branch = branch};
  done.answers.reserve(steps.size());
  for (const Step& step : steps) {
    // The vote has answered the reads of a prepared part.
    if (part != nullptr && !is_trial && only_reads(step)) continue;
    const std::string& name = std::visit([](const auto& it) -> const std::string& { return it.name; }, step);
    if (!std::holds_alternative<SequenceGet>(step)) before.note(name);
    Outcome outcome = std::visit(Overloaded{[&](const SequenceGet& it) { return look(it); },
                                            [&](const auto& it) { return change(it, applying); }},
                                 step);
    limit_writes(step, *keys_, context, outcome, written_bytes);
    account_for(outcome, applying.last_number, response_bytes);
    if (keys_->work().is_exhausted()) outcome = std::unexpected(store::too_much_work());
    if (!outcome && may_find_nothing(step) && outcome.error().code == ErrorCode::NotFound) {
      done.answers.emplace_back(Missing{});
    } else if (!outcome) {
      PAWL_SOMETIMES("machine.transaction-takes-back-its-steps", !done.answers.empty());
      PAWL_SOMETIMES("machine.transaction-takes-back-its-else-steps",
                     branch == Branch::Else && !done.answers.empty());
      before.put_back();
      next_incarnation_ = first_incarnation;
      deleted_sequences_.resize(earlier_deletions);
      keys_->end(false);
      if (part == nullptr) return refuse_step(done, steps.size(), name, std::move(outcome.error()));
      part->failed_step = static_cast<std::uint32_t>(done.answers.size());
      return outcome;
    } else {
      add_step_answer(*std::move(outcome), done.answers);
    }
  }
  keys_->end(!is_trial);
  if (is_trial) before.put_back();
  if (is_trial) deleted_sequences_.resize(earlier_deletions);
  PAWL_SOMETIMES("machine.transaction-is-done", steps.size() > 1);
  PAWL_SOMETIMES("machine.transaction-does-its-else-steps", branch == Branch::Else && !steps.empty());
  PAWL_SOMETIMES("machine.transaction-takes-an-empty-branch", steps.empty());
  return done;
}

bool StateMachine::holds(const SequenceStands& condition) const {
  const auto place = sequences_.find(condition.name);
  if (place == SequenceTable::Place::None) return condition.incarnation == 0;
  const SequenceView sequence = sequences_[place];
  return sequence.incarnation == condition.incarnation && sequence.revision == condition.revision;
}

bool StateMachine::holds(const SequenceCompare& compare) const {
  const auto place = sequences_.find(compare.name);
  const bool is_there = place != SequenceTable::Place::None;
  PAWL_SOMETIMES("machine.compare-finds-no-value", !is_there && compare.what == Compared::Value);
  if (!is_there && compare.what == Compared::Value) return false;
  const std::int64_t number = is_there ? number_of(sequences_[place], compare.what) : 0;
  PAWL_SOMETIMES("machine.compare-meets-its-very-number", is_there && number == compare.number);
  return is_related(number, compare.relation, compare.number);
}

}  // namespace pawl::machine
