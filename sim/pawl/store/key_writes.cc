// The model's operations and conditions on keys, as core/wire/store.proto describes them.

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "core/base/marks.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/store/execution.h"

namespace pawl::sim::model {
namespace {

/// The workloads use at most one decimal place.
using Tenths = __int128_t;

std::optional<Tenths> parse_tenths(std::string_view text) {
  if (text.empty() || text.find_first_not_of("-.0123456789") != std::string_view::npos) return std::nullopt;
  Tenths value = 0;
  for (const char c : text)
    if (c >= '0') value = value * 10 + (c - '0');
  return value * (text.contains('.') ? 1 : 10) * (text.starts_with('-') ? -1 : 1);
}

std::string format_tenths(Tenths value) {
  const Tenths size = value < 0 ? -value : value;
  const std::string whole = fmt::format("{}{}", value < 0 ? "-" : "", size / 10);
  return size % 10 == 0 ? whole : fmt::format("{}.{}", whole, size % 10);
}

bool is_int64(std::optional<Tenths> value) {
  return value && *value % 10 == 0 && *value / 10 >= INT64_MIN && *value / 10 <= INT64_MAX;
}

bool is_related(const auto& left, store::Relation relation, const auto& right) {
  using enum store::Relation;
  if (left < right) return relation == Less || relation == LessOrEqual || relation == NotEqual;
  if (left > right) return relation == Greater || relation == GreaterOrEqual || relation == NotEqual;
  return relation != Less && relation != Greater && relation != NotEqual;
}

bool passes(const store::KeyValue& entry, const store::KeyCompare& compare) {
  const auto by_number = [&](Tenths number) { return is_related(number, compare.relation, compare.number); };
  const auto by_text = [&](std::string_view text) {
    return is_related(text, compare.relation, compare.value.view());
  };
  const auto number = parse_tenths(entry.value.view());
  switch (compare.target) {
    case store::Target::Revision: return by_number(entry.revision);
    case store::Target::CreateRevision: return by_number(entry.create_revision);
    case store::Target::Version: return by_number(entry.version);
    case store::Target::Number: return is_int64(number) && by_number(*number / 10);
    case store::Target::Session: return by_text(entry.session.value_or(machine::Guard{}).lock);
    default: return entry.version != 0 && by_text(entry.value.view());
  }
}

/// The history keeps a deleted key's last version, and a version without a value for the deletion.
std::uint64_t bytes_in_history(const KeyWrite& last) {
  constexpr std::uint64_t kPerDeletion = 448;
  constexpr std::uint64_t kPerLifetime = 192;
  const std::uint64_t key = last.entry.key.size();
  const bool has_lifetime = last.expiry.at.ns != 0 || last.entry.session;
  return kPerDeletion + 2 * key + last.entry.value.size() + (has_lifetime ? kPerLifetime + key : 0);
}

}  // namespace

using machine::Outcome;

bool StateView::holds(const machine::Condition& condition, bool doubts_history) const {
  const auto* on_keys = std::get_if<machine::StoreCondition>(&condition);
  if (on_keys == nullptr) return state.objects[serial].sequences.holds(condition);
  const store::KeyCompare& compare = *on_keys->compare;
  const KeySet keys = keys_of(compare);
  const auto live = state.keys.live(keys, {serial});
  if (compare.target == store::Target::UnchangedSince) {
    if (compare.number < 0) return false;
    const auto since = static_cast<std::uint64_t>(compare.number);
    const bool has_moved = keys.space == kRangedSpace && state.keys.last_move() > since;
    const bool may_be_unknown =
        (keys.key.empty() || live.empty()) && (has_moved || state.horizon(keys).dropped_timestamp > since);
    return state.keys.last_timestamp(keys, {serial}) <= since && !(may_be_unknown && doubts_history);
  }
  if (live.empty()) return passes({}, compare);
  return std::ranges::all_of(live, [&](const KeyWrite* it) { return passes(it->entry, compare); });
}

Outcome Execution::apply(const machine::StoreOperation& operation) {
  const auto dispatch = [&]<class Request>(const Request& request) {
    if constexpr (store::StreamRequest<Request>) {
      return objects_.streams.apply(*operation.step, moment({"", operation.name}).now, choices_.timestamp);
    } else if constexpr (Request::kWrites) {
      constexpr bool kIsExempt =
          std::is_same_v<Request, store::ImportRequest> || std::is_same_v<Request, store::Receipt>;
      return !kIsExempt && objects_.imports.contains(request.space) ? failure(ErrorCode::Unsupported)
                                                                    : write(request);
    } else {
      const KeySet& keys = touched_.emplace_back(keys_of(request));
      return view({keys.space, keys.key}).read(operation);
    }
  };
  return std::visit(dispatch, operation.step->value);
}

bool Execution::Target::satisfies(const std::optional<std::uint64_t>& revision,
                                  const std::optional<Bytes>& value) const {
  if (!before) return revision.value_or(0) == 0 && !value;
  if (revision && is_uncommitted) return false;
  return revision.value_or(before->revision) == before->revision &&
         value.value_or(before->value) == before->value;
}

Execution::Target Execution::target(const KeyName& name, bool returns_previous) {
  touched_.push_back({name.first, name.second});
  const StateView current = view(name);
  const auto before = current.entry(name);
  return {name,
          before,
          current.expiry(name),
          before ? before->session : std::nullopt,
          {.existed = before.has_value(),
           .revision = current.revision(name.first),
           .previous = returns_previous ? before : std::nullopt},
          has_timestamp_revisions(name.first) &&
              std::ranges::count(std::span(written_).subspan(revision_start_), name) > 0};
}

std::optional<Expiry> Execution::expiry(const KeyName& name, std::uint64_t ttl_ms,
                                        std::uint64_t expire_at_ms) {
  if (ttl_ms == 0 && expire_at_ms == 0) return Expiry{};
  constexpr std::uint64_t kHundredYearsMs = 3'155'760'000'000;
  const auto now_ms = static_cast<std::uint64_t>(moment(name).clock.ns / 1'000'000);
  if (ttl_ms == 0 && expire_at_ms <= now_ms) return std::nullopt;
  const Duration ttl = milliseconds(
      static_cast<std::int64_t>(ttl_ms != 0 ? ttl_ms : std::min(expire_at_ms - now_ms, kHundredYearsMs)));
  return Expiry{moment(name).now + ttl, choices_.received + Duration{ttl.ns / 17 * 16}};
}

Outcome Execution::put(Target& target, const std::optional<Bytes>& value) {
  const auto& [space, key] = target.name;
  store::WriteReply& reply = target.reply;
  reply.applied = true;
  reply.timestamp = choices_.timestamp;
  if (target.is_sequence()) {
    objects_.sequence_expiries.erase(key);
    if (value && target.expiry.at.ns != 0) objects_.sequence_expiries[key] = target.expiry;
    if (!value) std::ignore = delete_sequence(key);
  }
  if (target.is_sequence() || (!value && !target.before)) return store::result({reply});

  // A failed request reports no timestamp, but its later steps must not take this key for missing.
  reply.revision =
      has_timestamp_revisions(space) ? std::max<std::uint64_t>(reply.timestamp, 1) : revision_in(space);
  if (!has_timestamp_revisions(space)) touched_.push_back({space});
  use_space(space);
  KeyWrite added{.entry = {.key = key, .revision = reply.revision, .timestamp = reply.timestamp},
                 .serial = state_.serial(),
                 .group = state_.keys.group_of(target.name)};
  if (value) {
    added.entry.value = *value;
    added.entry.size = value->size();
    added.entry.create_revision = target.before ? target.before->create_revision : reply.revision;
    added.entry.version = target.before ? target.before->version + 1 : 1;
    added.entry.session = target.session;
    added.expiry = target.expiry;
  }
  state_.keys.writes_to(target.name).push_back(std::move(added));
  written_.push_back(target.name);
  return store::result({reply});
}

void Execution::erase(const KeyName& name) {
  Target it = target(name);
  std::ignore = put(it, std::nullopt);
  objects_.counters.end_request();
}

Outcome Execution::write_sequential(store::SetKeyRequest set) {
  const KeyName prefix{set.space, set.key};
  std::uint64_t& counter =
      objects_.key_counters.try_emplace(prefix, moment(prefix).number_floor).first->second;
  counter = std::max(counter + 1, set.min_number);
  set.key += fmt::format("{:0{}}", counter, set.digits == 0 ? 10 : set.digits);
  set.sequential = false;
  set.if_absent = true;
  Outcome outcome = write(set);
  if (!outcome) return outcome;
  store::WriteReply reply = *store::reply_as<store::WriteReply>(*outcome);
  reply.key = set.key;
  return store::result({reply});
}

Outcome Execution::write(const store::SetKeyRequest& set) {
  if (set.sequential) return write_sequential(set);
  const machine::Lock* session = set.session ? holder(*set.session) : nullptr;
  if (set.session && session == nullptr) return failure(ErrorCode::Fenced);
  const std::string number = set.append_number ? fmt::format("{:0{}}", last_number_, set.digits) : "";
  Target it = target({set.space, set.key + number}, set.return_previous);
  if (set.append_number) it.reply.key = it.name.second;
  if (it.is_sequence() && !set.if_absent) return failure(ErrorCode::WrongType);
  if ((set.if_absent && it.before) || (set.if_present && !it.before) ||
      !it.satisfies(set.if_revision, set.if_value))
    return store::result({it.reply});
  if (set.keep_value && !it.before) return failure(ErrorCode::NotFound);
  const auto ends = expiry(it.name, set.ttl_ms, set.expire_at_ms);
  if (!ends) return put(it, std::nullopt);
  if (!set.keep_ttl) {
    it.expiry = *ends;
    it.session =
        session == nullptr ? std::nullopt : std::optional(machine::Guard{session->name, session->token});
  }
  return put(it, set.keep_value ? it.before->value : set.value);
}

Outcome Execution::write(const store::DeleteKeyRequest& request) {
  Target it = target({request.space, request.key}, request.return_previous);
  const bool accepts_sequence = request.include_sequence && !request.if_revision && !request.if_value;
  if (it.is_sequence() && !accepts_sequence) return failure(ErrorCode::WrongType);
  if (it.before && it.satisfies(request.if_revision, request.if_value)) return put(it, std::nullopt);
  return store::result({it.reply});
}

Outcome Execution::write(const store::ExtendKeyRequest& extend) {
  Target it = target({extend.space, extend.key}, extend.return_previous);
  if (it.is_sequence() && !extend.include_sequence) return failure(ErrorCode::WrongType);
  if (it.is_sequence() && !extend.persist && objects_.sequences.find(extend.key)->parameters.is_permanent)
    return failure(ErrorCode::WrongType);
  const auto ends = expiry(it.name, extend.ttl_ms, extend.expire_at_ms);
  const bool has_ttl = it.expiry.at.ns != 0;
  const std::int64_t old_end = has_ttl ? it.expiry.at.ns : INT64_MAX;
  const std::int64_t new_end = extend.persist ? INT64_MAX : ends.value_or(Expiry{}).at.ns;
  if (!it.before || (extend.if_ttl && !has_ttl) || (extend.if_no_ttl && has_ttl) ||
      (extend.if_longer && new_end <= old_end) || (extend.if_shorter && new_end >= old_end))
    return store::result({it.reply});
  if (!ends) return put(it, std::nullopt);
  it.expiry = *ends;
  return put(it, it.before->value);
}

Outcome Execution::write(const store::IncrementKeyRequest& increment) {
  Target it = target({increment.space, increment.key});
  const auto number = parse_tenths(it.before ? it.before->value.view() : "0");
  if (it.is_sequence() || !number || (!increment.fractional && !is_int64(number)))
    return failure(ErrorCode::WrongType);
  const Tenths sum = *number + *parse_tenths(increment.delta);
  if (!increment.fractional && !is_int64(sum)) return failure(ErrorCode::Exhausted);
  it.reply.number = format_tenths(sum);
  return put(it, Bytes(it.reply.number));
}

Outcome Execution::add_to_key(const machine::SequenceReserve& reserve) {
  Outcome added =
      write(store::IncrementKeyRequest{.key = reserve.name, .delta = std::to_string(reserve.count)});
  if (!added) return added;
  const std::int64_t last = std::stoll(store::reply_as<store::WriteReply>(*added)->number);
  return machine::Reserved{.first = last - (reserve.count - 1), .last = last, .count = reserve.count};
}

Outcome Execution::write(const store::AppendKeyRequest& append) {
  Target it = target({append.space, append.key});
  if (it.is_sequence()) return failure(ErrorCode::WrongType);
  std::string value(it.before ? it.before->value.view() : "");
  std::size_t at = append.offset.value_or(value.size());
  if (at + append.value.size() > store::kValueBytesMax) return failure(ErrorCode::Exhausted);
  for (const char byte : append.value.view()) {
    if (at >= value.size()) value.resize(at + 1);
    value[at++] = byte;
  }
  it.reply.size = value.size();
  if (append.offset && append.value.empty()) return store::result({it.reply});
  return put(it, Bytes(value));
}

Outcome Execution::write(const store::DeleteRangeRequest& request) {
  touched_.push_back(keys_of(request));
  store::DeleteRangeReply reply{.revision = view({}).revision(request.space)};
  const bool is_manual = objects_.compaction(request.space).manual.value_or(false);
  for (const KeyWrite* found : state_.keys.live(keys_of(request))) {
    Target it = target({request.space, found->entry.key});
    if (!is_manual) {
      const std::uint64_t limit = moment(it.name).retention.history_bytes;
      reply.history_limit = reply.history_bytes == 0 ? limit : std::min(reply.history_limit, limit);
      reply.history_bytes += bytes_in_history(*found);
    }
    std::ignore = put(it, std::nullopt);
    ++reply.deleted;
    reply.revision = it.reply.revision;
    reply.timestamp = it.reply.timestamp;
    if (request.return_previous) reply.previous.push_back(*it.before);
  }
  reply.exceeds_history = reply.history_bytes > reply.history_limit;
  PAWL_SOMETIMES("oracle.deletion-is-refused-for-its-size", request.within_history && reply.exceeds_history);
  if (request.within_history && reply.exceeds_history) return failure(ErrorCode::Conflict);
  return store::result({reply});
}

Outcome Execution::write(const store::CompactRequest& request) {
  store::CompactRequest& current = objects_.compactions[request.space];
  const std::uint64_t newest = state_.keys.revision(request.space);
  if (request.skip_to > newest && newest != 1 && objects_.spaces.contains(request.space))
    return failure(ErrorCode::Conflict);
  if (request.revision > std::max(newest, request.skip_to)) return failure(ErrorCode::FutureRevision);
  if (request.revision != 0) {
    if (request.revision <= std::max(current.revision, state_.horizon({request.space}).first_read))
      return failure(ErrorCode::Compacted);
    current.revision = request.revision;
  }
  if (request.skip_to > newest) state_.keys.skip(request.space, state_.serial(), request.skip_to);
  if (request.manual) current.manual = request.manual;
  use_space(request.space);
  return view({}).read(store::operation({store::GetSpaceRequest{request.space}}));
}

void Execution::use_space(const std::string& space) {
  if (!has_timestamp_revisions(space)) objects_.spaces[space] = false;
}

bool Execution::delete_counters(const std::function<bool(const KeyName&)>& is_chosen) {
  return std::erase_if(objects_.key_counters, [&](const auto& it) {
           if (!is_chosen(it.first)) return false;
           std::uint64_t& floor = objects_.number_floors[state_.keys.group_of(it.first)];
           floor = std::max(floor, it.second);
           return true;
         }) != 0;
}

Outcome Execution::write(const store::DeleteSpaceRequest& request) {
  if (!state_.keys.live({request.space}).empty()) return failure(ErrorCode::Conflict);
  delete_counters([&](const KeyName& it) { return it.first == request.space; });
  const auto space = objects_.spaces.find(request.space);
  const bool exists = space != objects_.spaces.end() && !std::exchange(space->second, true);
  if (exists) objects_.compactions[request.space].manual = false;
  return store::result({store::DeletedReply{exists}});
}

Outcome Execution::write(const store::DeleteCounterRequest& request) {
  const bool has_keys_here = !request.space.empty() || root_of(request.key) != request.key;
  if (has_keys_here && !state_.keys.live({.space = request.space, .prefix = request.key}).empty())
    return failure(ErrorCode::Conflict);
  const KeyName prefix{request.space, request.key};
  return store::result(
      {store::DeletedReply{delete_counters([&](const KeyName& it) { return it == prefix; })}});
}

std::uint64_t Execution::revision_in(const std::string& space) {
  const std::uint64_t serial = later_revisions_ == 0 ? state_.serial() - 1 : state_.serial();
  return revisions_.try_emplace(space, state_.keys.revision(space, {serial}) + 1).first->second;
}

Outcome Execution::write(const store::Receipt& receipt) {
  if (receipt.next_revision) {
    ++choices_.timestamp;
    ++later_revisions_;
    revision_start_ = written_.size();
    revisions_.clear();
  }
  return store::result({store::ReceiptReply{receipt.response, choices_.timestamp}});
}

}  // namespace pawl::sim::model
