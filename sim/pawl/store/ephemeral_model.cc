#include "sim/pawl/store/ephemeral_model.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "sim/pawl/store/refusals.h"

namespace pawl::sim {
namespace {

/// A repetition of a script's commit returns only its receipt.
bool is_receipt_of(const machine::Answer& first, const machine::Outcome& repeated) {
  const auto* done = std::get_if<machine::Transacted>(&first);
  return done != nullptr && store::reply_as<store::ReceiptReply>(done->answers.front()) != nullptr &&
         repeated == machine::Outcome(machine::Transacted{{done->answers.front()}});
}

}  // namespace

std::size_t EphemeralModel::erase_if(const auto& is_selected, std::uint64_t revision) {
  return std::erase_if(keys_, [&](const auto& it) {
    if (!is_selected(it.first, it.second)) return false;
    changes_.push_back({it.first, revision, std::nullopt});
    return true;
  });
}

std::string EphemeralModel::execute(const node::Ask& ask, const machine::Outcome& actual, Instant now) {
  now_ = now;
  has_written_ = false;
  erase_if([&](const Name&, const Entry& it) { return it.expires <= now; }, 0);
  const auto failed_with = [&](ErrorCode code) { return !actual && actual.error().code == code; };
  const auto* request = std::get_if<machine::Request>(&ask);
  // KeyAges judges these.
  if (request != nullptr && request->key &&
      (failed_with(ErrorCode::KeyExpired) || failed_with(ErrorCode::KeysFull)))
    return {};
  if (request != nullptr && remembers(*request)) {
    PAWL_SOMETIMES("oracle.ephemeral-write-is-repeated");
    const machine::Outcome& first = responses_.at(*request->key);
    const bool is_same = first ? first == actual || is_receipt_of(*first, actual) ||
                                     (failed_with(ErrorCode::AlreadyDone) &&
                                      may_be_shortened(first, options_->retention.answer_bytes_max))
                               : failed_with(first.error().code);
    return is_same ? "" : "an earlier attempt in this term had another result";
  }
  const bool is_lock = request != nullptr
                           ? is_lock_request(*request)
                           : !std::holds_alternative<machine::StoreOperation>(std::get<machine::Query>(ask));
  // The oracle, ToldLeases and KeyAges judge these.
  if (request != nullptr &&
      (failed_with(ErrorCode::QuotaExceeded) || (failed_with(ErrorCode::Fenced) && !is_lock) ||
       failed_with(ErrorCode::KeyFromFuture)))
    return {};
  if (request != nullptr && request->key &&
      !(failed_with(ErrorCode::Conflict) && store::receipt_of(request->operation) != nullptr))
    responses_.emplace(*request->key, actual);
  if (is_lock)
    return request == nullptr || takes_token(*request, actual) ? "" : "its token is not the highest";
  if (request != nullptr && failed_with(ErrorCode::Exhausted) &&
      demand_of(request->operation, data()).exceeds_a_limit(options_->visits_max))
    return {};
  if (failed_with(ErrorCode::Compacted)) return may_have_trimmed() ? "" : "the history is within its limit";

  const auto* single = request != nullptr ? std::get_if<machine::StoreOperation>(&request->operation)
                                          : &std::get<machine::StoreOperation>(std::get<machine::Query>(ask));
  if (single != nullptr ? actual && run_step(*single, std::get<machine::StoreResult>(*actual))
                        : run(std::get<machine::Transaction>(request->operation), actual))
    return {};
  std::string fault = fmt::format("the model disagrees; at revision {} it has:", last_revision_);
  for (const auto& [name, entry] : keys_)
    fault += fmt::format(" {}:{}={}@{}", name.first, name.second, entry.value, entry.revision);
  return fault;
}

DataView EphemeralModel::data() const {
  DataView view;
  view.live = [this](const model::KeySet& selected) {
    std::map<Name, std::uint64_t> sizes;
    for (const auto& [name, entry] : keys_)
      if (selected.contains(name, {})) sizes[name] = entry.value.size();
    return sizes;
  };
  view.changes = [this](const model::KeySet& selected) {
    return static_cast<std::uint64_t>(
        std::ranges::count_if(changes_, [&](const Change& it) { return selected.contains(it.name, {}); }));
  };
  return view;
}

/// The history takes an eighth of the memory limit (docs/ephemeral.md).
bool EphemeralModel::may_have_trimmed() const {
  // A change keeps up to two small versions, and two named spaces may be kept only for their history.
  constexpr std::uint64_t kChangeBytesMax = 700;
  constexpr std::uint64_t kSpacesBytes = 2048;
  const std::uint64_t limit =
      options_->group_minimum ? options_->group_minimum->ephemeral_bytes : options_->ephemeral_bytes_max;
  return !changes_.empty() && changes_.size() * kChangeBytesMax + kSpacesBytes > limit / 8;
}

std::uint64_t EphemeralModel::bytes() const {
  constexpr std::uint64_t kDocumentedOverhead = 208;
  std::uint64_t sum = 0;
  for (const auto& [name, entry] : keys_)
    sum += kDocumentedOverhead + name.second.size() + entry.value.size();
  return sum;
}

bool EphemeralModel::run(const machine::Transaction& transaction, const machine::Outcome& actual) {
  const bool holds = std::ranges::all_of(transaction.conditions, [&](const machine::Condition& condition) {
    const store::KeyCompare& it = *std::get<machine::StoreCondition>(condition).compare;
    return std::cmp_equal(find({it.space, it.key}).revision, it.number);
  });
  if (!holds && !transaction.else_steps) return !actual && actual.error().code == ErrorCode::Conflict;
  if (!actual) return false;
  const auto& done = std::get<machine::Transacted>(*actual);
  const auto& steps = holds ? transaction.steps : *transaction.else_steps;
  if (holds != (done.branch == machine::Branch::Then) || steps.size() != done.answers.size()) return false;
  for (std::size_t at = 0; at < steps.size(); ++at)
    if (!run_step(std::get<machine::StoreOperation>(steps[at]),
                  std::get<machine::StoreResult>(done.answers[at])))
      return false;
  return true;
}

bool EphemeralModel::run_step(const machine::StoreOperation& operation, const machine::StoreResult& actual) {
  const auto dispatch = [&, this]<class Request>(const Request& request) {
    const auto* reply = store::reply_as<typename Request::Reply>(actual);
    if constexpr (requires(EphemeralModel& model) { model.run(request, *reply); })
      return reply != nullptr && this->run(request, *reply);
    return false;
  };
  return std::visit(dispatch, operation.step->value);
}

bool EphemeralModel::run(const store::GetKeyRequest& get, const store::GetKeyReply& actual) const {
  const Entry entry = find({get.space, get.key});
  const store::KeyValue given = actual.entry.value_or(store::KeyValue{});
  return given.revision == entry.revision && given.value.view() == entry.value &&
         (given.ttl_ms == 0) == (entry.expires == kNever) && actual.revision >= last_revision_;
}

bool EphemeralModel::run(const store::ScanKeysRequest& scan, const store::ScanKeysReply& actual) const {
  auto given = actual.entries.begin();
  std::uint64_t bytes = 0;
  for (const auto& [name, entry] : keys_) {
    if (name.first != scan.space || !name.second.starts_with(scan.prefix)) continue;
    if (given == actual.entries.end() && !actual.entries.empty() && name.second == actual.next) {
      // The other fields of the next key take at most this much.
      constexpr std::uint64_t kNumbersBytes = 48;
      return actual.entries.size() == tunable::value_of("limit.default-page-keys") ||
             bytes + name.second.size() + entry.value.size() + kNumbersBytes >
                 tunable::value_of("limit.page-bytes") ||
             keys_.size() > options_->visits_max;
    }
    if (given == actual.entries.end() || given->key != name.second || given->value.view() != entry.value ||
        given->revision != entry.revision)
      return false;
    bytes += encoded_size(*given++);
  }
  return given == actual.entries.end();
}

bool EphemeralModel::run(const store::SetKeyRequest& set, const store::WriteReply& actual) {
  const std::uint64_t revision = find({set.space, set.key}).revision;
  // A script names the revision that it read.
  if (set.value.view().starts_with('@') && set.value.view() != "@" + std::to_string(revision)) return false;
  if ((set.if_absent && revision != 0) || set.if_revision.value_or(revision) != revision)
    return !actual.applied;
  return put({set.space, set.key},
             {.value = std::string(set.value.view()), .expires = expiry_after(set.ttl_ms)}, actual);
}

bool EphemeralModel::run(const store::DeleteKeyRequest& remove, const store::WriteReply& actual) {
  const auto is_named = [&](const Name& it, const Entry&) { return it == Name{remove.space, remove.key}; };
  if (erase_if(is_named, actual.revision) == 0) return !actual.applied;
  return actual.applied && takes_revision(actual.revision);
}

bool EphemeralModel::run(const store::ExtendKeyRequest& extend, const store::WriteReply& actual) {
  Entry entry = find({extend.space, extend.key});
  entry.expires = expiry_after(extend.ttl_ms);
  return entry.revision == 0 ? !actual.applied : put({extend.space, extend.key}, entry, actual);
}

bool EphemeralModel::run(const store::IncrementKeyRequest& increment, const store::WriteReply& actual) {
  Entry entry = find({increment.space, increment.key});
  entry.value = std::to_string(std::stoll("0" + entry.value) + std::stoll(increment.delta));
  return actual.number == entry.value && put({increment.space, increment.key}, entry, actual);
}

bool EphemeralModel::run(const store::DeleteRangeRequest& range, const store::DeleteRangeReply& actual) {
  const std::size_t count =
      erase_if([&](const Name& it,
                   const Entry&) { return it.first == range.space && it.second.starts_with(range.prefix); },
               actual.revision);
  return actual.deleted == count && (count == 0 || takes_revision(actual.revision));
}

bool EphemeralModel::run(const store::Receipt& receipt, const store::ReceiptReply& actual) {
  return actual.response == receipt.response;
}

bool EphemeralModel::run(const store::ReadEventsRequest& poll, const store::ReadEventsReply& actual) const {
  if (!actual.more && actual.revision <= last_revision_)
    return poll.revision != 0 && actual.events.size() == 1 && actual.events.front().lost &&
           actual.revision <= first_revision_;
  if (poll.revision == 0) return actual.events.empty();
  if (!actual.events.empty() && actual.events.front().lost)
    return first_revision_ == 0 || actual.revision <= first_revision_;
  const store::KeyRange range = store::range_of(poll);
  const auto has_expired = [&](const store::Event& event) {
    return event.deleted && std::ranges::any_of(changes_, [&](const Change& it) {
             return it.revision == 0 && it.name == Name{poll.space, event.entry->key};
           });
  };
  // The watcher checks a revision that is split between two pages.
  const std::uint64_t first = poll.revision + (poll.ordinal == 0 ? 0 : 1);
  std::vector<store::Event> events = actual.events;
  std::erase_if(events, [&](const store::Event& it) {
    return (poll.ordinal != 0 && it.entry->revision == poll.revision) ||
           (actual.ordinal != 0 && it.entry->revision == actual.revision);
  });
  auto given = events.begin();
  for (const Change& it : changes_) {
    if (it.name.first != poll.space || !range.contains(it.name.second)) continue;
    if (it.revision < first || it.revision >= actual.revision) continue;
    while (given != events.end() && given->entry->revision < it.revision && has_expired(*given)) ++given;
    if (given == events.end() || given->entry->key != it.name.second ||
        given->entry->revision != it.revision || given->deleted == it.value.has_value() ||
        given->entry->value.view() != it.value.value_or(""))
      return false;
    ++given;
  }
  return std::all_of(given, events.end(), has_expired);
}

bool EphemeralModel::takes_token(const machine::Request& request, const machine::Outcome& actual) {
  if (!actual || !std::holds_alternative<machine::LockAcquire>(request.operation)) return true;
  const auto* queued = std::get_if<machine::InLine>(&*actual);
  return takes_revision(queued != nullptr ? queued->token : std::get<machine::Locked>(*actual).lock.token);
}

bool EphemeralModel::put(const Name& name, Entry entry, const store::WriteReply& actual) {
  if (!actual.applied || actual.existed != keys_.contains(name) || !takes_revision(actual.revision))
    return false;
  entry.revision = actual.revision;
  changes_.push_back({name, entry.revision, entry.value});
  keys_[name] = std::move(entry);
  return true;
}

bool EphemeralModel::takes_revision(std::uint64_t revision) {
  if (std::exchange(has_written_, true)) return revision == last_revision_;
  if (revision <= last_revision_) return false;
  if (first_revision_ == 0) first_revision_ = revision;
  last_revision_ = revision;
  return true;
}

EphemeralModel::Entry EphemeralModel::find(const Name& name) const {
  const auto found = keys_.find(name);
  return found == keys_.end() ? Entry{} : found->second;
}

Instant EphemeralModel::expiry_after(std::uint64_t ttl_ms) const {
  return ttl_ms == 0 ? kNever : now_ + milliseconds(static_cast<std::int64_t>(ttl_ms));
}

}  // namespace pawl::sim
