// Each statement draws at most once, because compilers evaluate operands in different orders.

#include "sim/pawl/store/generator.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/machine/store/cold_value.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/values_query.h"
#include "sim/pawl/store/oracle.h"
#include "sim/world/clock.h"

namespace pawl::sim {

StoreGenerator::StoreGenerator(PawlSession& me) : me_(me), state_(me.store_oracle().order().state()) {}

std::string StoreGenerator::root() {
  // Of four groups, the first four have one each; e shares a group with a, and f with b.
  return {static_cast<char>('a' + below("store.root", me_.plan().sequences) % 26)};
}

std::uint64_t StoreGenerator::or_boundary(std::uint64_t ordinary) {
  constexpr std::array<std::uint64_t, 9> kEdges{
      1,         10'000,    1ULL << 31U, 1ULL << 32U, 3'155'760'000'000, 1ULL << 53U, store::kTimestampMax,
      INT64_MAX, UINT64_MAX};
  if (!takes_boundary()) return ordinary;
  const std::uint64_t edge = kEdges.at(below("store.edge", kEdges.size()));
  return edge + below("store.beside_edge", 3) - 1;
}

std::string StoreGenerator::space() { return chance("store.space", 30) ? "b" : "a"; }

std::string StoreGenerator::ranged_key() {
  const std::string letter{static_cast<char>('a' + below("ranges.key", 6))};
  return chance("store.binary", 20) ? letter + '\0' : letter;
}

model::KeySet StoreGenerator::key() {
  if (me_.run().uses_ranges && chance("ranges.used", 85)) return {model::kRangedSpace, ranged_key()};
  const std::string suffix = chance("store.binary", 30) ? std::string("k\xff\0", 3) : "k";
  if (takes_boundary()) return {space(), std::string(store::kKeySizeMax + below("store.too_long", 2), 'k')};
  switch (below("store.key", 7)) {
    case 1: return {"", root()};
    case 2: return {space(), suffix};
    case 3: return {space(), "m" + suffix};
    case 4: return {"", root() + "/k"};
    default: return {"", "{" + root() + "}" + suffix};
  }
}

model::KeySet StoreGenerator::range() {
  if (me_.run().uses_ranges && chance("ranges.used", 90)) {
    switch (below("ranges.range", 5)) {
      case 1: return {.space = model::kRangedSpace, .prefix = ranged_key()};
      case 2: return {.space = model::kRangedSpace, .start = ranged_key(), .end = "g"};
      case 3: return {.space = model::kRangedSpace, .end = ranged_key()};
      default: return {.space = model::kRangedSpace, .start = "a"};
    }
  }
  switch (below("store.range", 8)) {
    case 1: return {.start = std::string(1, '\0'), .end = me_.run().has_bystanders ? "~" : ""};
    case 2: return {.prefix = "{"};
    case 3: return {.start = root(), .end = "{b}k"};
    case 4: return {.space = space(), .start = "a"};
    case 5: return {.space = space(), .prefix = "k\xff"};
    default: return {.prefix = "{" + root() + "}"};
  }
}

/// A bare partition key is used both as a key and as a sequence.
std::string StoreGenerator::sequence() { return chance("store.shared_name", 30) ? root() : root() + "/s"; }

Bytes StoreGenerator::value() {
  const std::uint64_t unique = ++values_ * 100 + me_.number();
  if (me_.run().options.evicts() && chance("store.large", 75))
    return Bytes(fmt::format("{:v>{}}", unique, 250 + below("store.large_size", 100)));
  if (takes_boundary())
    return Bytes(
        fmt::format("{:v>{}}", unique, store::kSmallValueBytesMax + below("store.beside_edge", 3) - 1));
  switch (below("store.value", 12)) {
    case 1: return {};
    case 2: return Bytes(std::to_string(INT64_MAX - 1));
    case 3: return Bytes(std::string(200, '\xfe'));
    case 4: return Bytes(fmt::format("v{}", unique));
    default: return Bytes(std::to_string(unique));
  }
}

std::uint64_t StoreGenerator::revision(const std::string& space) {
  const bool is_timestamp = model::has_timestamp_revisions(space);
  if (is_timestamp && chance("store.wall_time", 30)) {
    const Duration offset = me_.choices().millis("store.wall_offset", {-100, 100}, Quiet::Nearest0);
    return static_cast<std::uint64_t>(kWallBegin.ns + me_.now().ns + offset.ns) / 1000;
  }
  const std::uint64_t reach = chance("store.long_ago", 50) ? 40 : 2;
  const std::uint64_t serial = state_.serial() - std::min(state_.serial(), below("store.age", reach));
  const std::uint64_t exact =
      is_timestamp ? state_.objects[serial].timestamp : state_.keys.revision(space, {serial});
  const std::uint64_t near = std::max<std::uint64_t>(exact + below("store.beside", 3), 2) - 1;
  return std::max<std::uint64_t>(or_boundary(near), 1);
}

std::optional<machine::Guard> StoreGenerator::guard() {
  const auto claims =
      state_.objects[state_.serial() - std::min(state_.serial(), below("store.age", 3))].locks.claims();
  if (claims.empty()) return std::nullopt;
  const machine::Lock& lock = claims[below("store.guard", claims.size())].lock;
  // The next token belongs to another lock, to a waiter, or to nobody yet.
  return machine::Guard{lock.name, lock.token + (chance("store.wrong_token", 5) ? 1 : 0)};
}

store::KeyValue StoreGenerator::current(const model::KeySet& keys) const {
  const auto live = state_.keys.live(keys);
  return live.empty() ? store::KeyValue{} : live.front()->entry;
}

void StoreGenerator::add_expiry(auto& request) {
  const std::uint64_t longest_ms = chance("store.short_ttl", 40) ? 50 : 800;
  const std::uint64_t ms = 1 + below("store.ttl", longest_ms);
  if (chance("store.expire_at", 25))
    request.expire_at_ms =
        or_boundary(static_cast<std::uint64_t>(kWallBegin.ns + me_.now().ns) / 1'000'000 + ms - 30);
  else
    request.ttl_ms = or_boundary(ms);
}

void StoreGenerator::add_precondition(auto& request) {
  const store::KeyValue seen = current(model::keys_of(request));
  switch (below("store.precondition", 12)) {
    case 1: request.if_revision = or_boundary(seen.revision); break;
    case 2: request.if_revision = seen.create_revision; break;
    case 3: request.if_value = seen.value; break;
    case 4:
      // What a prepared part has in place of its commit timestamp, and a guess at that timestamp.
      request.if_revision =
          chance("store.pending", 50) ? store::kPendingTimestamp : state_.objects.back().timestamp + 1;
      break;
    default: break;
  }
  request.return_previous = chance("store.previous", 30);
}

store::SetKeyRequest StoreGenerator::set() {
  auto request = request_for<store::SetKeyRequest>(key());
  request.keep_value = chance("store.keep_value", 4);
  if (!request.keep_value) request.value = value();
  request.if_absent = chance("store.if_absent", 10);
  if (!request.if_absent) {
    request.if_present = chance("store.if_present", 10);
    add_precondition(request);
  }
  request.keep_ttl = chance("store.keep_ttl", 10);
  if (request.keep_ttl) return request;
  if (chance("store.expires", 25)) add_expiry(request);
  if (request.space == model::kRangedSpace) return request;
  const std::string lock =
      std::string(request.space.empty() ? model::root_of(request.key) : request.space) + "/lock";
  const machine::Lock* holder = state_.objects.back().holder({lock});
  if (chance("store.session", holder != nullptr ? 50 : 2))
    request.session = {lock, holder != nullptr && chance("store.token", 50) ? holder->token : 0};
  return request;
}

store::ExtendKeyRequest StoreGenerator::extend() {
  auto request = request_for<store::ExtendKeyRequest>(key());
  request.include_sequence = chance("store.sequence", 30);
  if (request.include_sequence) request.key = sequence();
  request.persist = chance("store.persist", 20);
  if (!request.persist) add_expiry(request);
  for (bool* flag : {&request.if_no_ttl, &request.if_ttl, &request.if_longer, &request.if_shorter,
                     &request.return_previous})
    *flag = chance("store.flag", 15);
  return request;
}

machine::Step StoreGenerator::sequence_write() {
  using enum machine::OnMissing;
  switch (below("store.sequence_write", 12)) {
    case 1:
      if (chance("store.counts_down", 25))
        return machine::SequenceCreate{sequence(), {.initial = 90, .increment = -2, .min = 1}};
      if (chance("store.counts_by_three", 30)) return machine::SequenceCreate{sequence(), {.increment = 3}};
      if (chance("store.creates_as_increment_does", 30)) return machine::SequenceCreate{sequence(), {}};
      return machine::SequenceCreate{sequence(), {.max = 3}, chance("store.sequence_is_expirable", 70)};
    case 2:
      return machine::SequenceAlter{
          .name = sequence(), .restart = 1, .rewind = !chance("store.forgets_rewind", 30)};
    case 3: return machine::SequenceReserve{sequence(), static_cast<std::int64_t>(or_boundary(3)), Refuse};
    case 4: return machine::SequenceReserve{"b/time", 1, CreateFollowingClock};
    case 5:
    case 6: return machine::SequenceReserve{root(), 2, CreateOrAddToKey};
    case 7:
    case 8:
    case 9: return machine::SequenceDelete{sequence()};
    default: return machine::SequenceReserve{sequence(), 1, Create};
  }
}

machine::Step StoreGenerator::write() {
  if (chance("store.writes_sequence", 25)) return sequence_write();
  if (chance("store.deletes_range", 4)) {
    auto request = request_for<store::DeleteRangeRequest>(range());
    request.return_previous = chance("store.previous", 50);
    return store::operation({request});
  }
  switch (below("store.write", 9)) {
    case 1:
    case 2: {
      auto request = request_for<store::DeleteKeyRequest>(key());
      request.include_sequence = chance("store.sequence", 50);
      add_precondition(request);
      return store::operation({request});
    }
    case 3: return store::operation({extend()});
    case 4: {
      auto request = request_for<store::IncrementKeyRequest>(key());
      request.delta = std::array{"1", "7", "-3", "-1.5"}[below("store.delta", 4)];
      if (takes_boundary())
        request.delta = std::to_string(static_cast<std::int64_t>(kNumberMax + below("store.beside_edge", 2)));
      request.fractional = request.delta.contains('.');
      return store::operation({request});
    }
    case 5: {
      auto request = request_for<store::AppendKeyRequest>(key());
      if (!chance("store.empty", 10)) request.value = Bytes(fmt::format("x{}", me_.number()));
      if (chance("store.overwrites", 30)) request.offset = or_boundary(below("store.offset", 8));
      return store::operation({request});
    }
    default: return store::operation({set()});
  }
}

store::GetKeyRequest StoreGenerator::get() {
  auto request = request_for<store::GetKeyRequest>(key());
  request.omit_value = chance("store.omit", 10);
  request.include_sequence = chance("store.sequence", 30);
  return request;
}

store::ScanKeysRequest StoreGenerator::scan() {
  auto request = request_for<store::ScanKeysRequest>(range());
  request.limit = static_cast<std::uint32_t>(or_boundary(below("store.limit", 4) * 2));
  request.omit_values = chance("store.omit", 10);
  request.count = chance("store.count", 50);
  return request;
}

machine::Query StoreGenerator::values() {
  store::ValuesQuery query{.key = sequence()};
  store::pack_key(query.keys, query.key);
  for (std::uint64_t more = below("store.values", 5); more > 0; --more) {
    const model::KeySet next = key();
    if (next.space.empty() && state_.keys.group_of({"", next.key}) == state_.keys.group_of({"", query.key}))
      store::pack_key(query.keys, next.key);
  }
  return store::operation({query});
}

machine::Query StoreGenerator::read() {
  const auto maybe_earlier = [&](auto request) {
    const std::uint64_t when = below("store.when", 4);
    if (when == 1) request.revision = revision(request.space);
    if (when == 2) request.as_of = revision("");
    return store::operation({request});
  };
  switch (below("store.read", 12)) {
    case 1: return machine::SequenceGet{sequence()};
    case 2: return store::operation({request_for<store::KeyExistsRequest>(key())});
    case 3: return store::operation({request_for<store::GetSpaceRequest>(key())});
    case 4: {
      auto poll = request_for<store::ReadEventsRequest>(range());
      poll.group = static_cast<std::uint32_t>(below("store.group", me_.run().options.groups));
      poll.revision = revision(poll.space);
      poll.ordinal = static_cast<std::uint32_t>(below("store.ordinal", 2));
      return store::operation({poll});
    }
    case 5: return values();
    case 6: {
      store::ScanKeysRequest keys{.space = space(), .of_session = guard()};
      keys.during_import = chance("store.during_import", 30);
      return store::operation({keys});
    }
    default: {
      if (!chance("store.scans", 50)) return maybe_earlier(get());
      store::ScanKeysRequest keys = scan();
      if (chance("store.scans_ttls", 20)) keys.ttl_ago_ms = below("store.ttl_ago", 3) * 500;
      return maybe_earlier(keys);
    }
  }
}

machine::Condition StoreGenerator::condition() {
  if (chance("store.compares_sequence", 25)) {
    const std::string name = sequence();
    const machine::Sequence seen = state_.objects.back().sequence({"", name}).value_or(machine::Sequence{});
    if (chance("store.unchanged", 50)) return machine::SequenceStands{name, seen.incarnation, seen.revision};
    return machine::SequenceCompare{name, machine::Compared::Value, machine::Relation::LessOrEqual,
                                    seen.current};
  }
  const model::KeySet keys =
      chance("store.compares_range", 20) ? model::KeySet{.prefix = "{" + root() + "}"} : key();
  const store::KeyValue seen = current(keys);
  auto compare = request_for<store::KeyCompare>(keys);
  compare.target = static_cast<store::Target>(below("store.target", 6));
  if (chance("store.unequal", 50))
    compare.relation = static_cast<store::Relation>(below("store.relation", 7));
  switch (compare.target) {
    case store::Target::Value: compare.value = seen.value; break;
    case store::Target::Session: compare.value = Bytes(seen.session.value_or(machine::Guard{}).lock); break;
    case store::Target::Revision:
    case store::Target::CreateRevision: compare.number = static_cast<std::int64_t>(seen.revision); break;
    default: compare.number = static_cast<std::int64_t>(seen.version);
  }
  compare.number = static_cast<std::int64_t>(or_boundary(static_cast<std::uint64_t>(compare.number)));
  return store::condition(compare);
}

std::vector<machine::Step> StoreGenerator::steps(std::uint64_t count) {
  std::vector<machine::Step> drawn;
  while (drawn.size() < count) {
    switch (below("store.step", 14)) {
      case 1: drawn.emplace_back(store::operation({scan()})); break;
      case 2: drawn.emplace_back(machine::SequenceGet{sequence()}); break;
      case 3:
      case 4: drawn.emplace_back(store::operation({get()})); break;
      case 5: {
        drawn.emplace_back(machine::SequenceReserve{sequence(), 1, machine::OnMissing::Create});
        store::SetKeyRequest numbered{.value = value(), .append_number = true};
        numbered.key = chance("store.number_decides_group", 20) ? "n" : "{" + root() + "}n";
        numbered.digits = static_cast<std::uint32_t>(below("store.digits", 3));
        drawn.emplace_back(store::operation({numbered}));
        break;
      }
      case 6: {
        // A condition on the transaction's own write.
        const model::KeySet keys = key();
        auto first = request_for<store::SetKeyRequest>(keys);
        first.value = value();
        auto second = first;
        second.value = Bytes("1");
        add_precondition(second);
        drawn.emplace_back(store::operation({first}));
        drawn.emplace_back(store::operation({second}));
        break;
      }
      default: drawn.push_back(write());
    }
  }
  return drawn;
}

machine::Transaction StoreGenerator::read_only_transaction() {
  machine::Transaction drawn;
  if (chance("store.condition", 35)) drawn.conditions.push_back(condition());
  for (std::uint64_t left = 2 + below("store.steps", 3); left > 0; --left) {
    switch (below("store.step", 8)) {
      case 1: drawn.steps.emplace_back(store::operation({scan()})); break;
      case 2: drawn.steps.emplace_back(machine::SequenceGet{sequence()}); break;
      default: drawn.steps.emplace_back(store::operation({get()}));
    }
  }
  if (!drawn.conditions.empty() && chance("store.else", 50))
    drawn.else_steps.emplace().emplace_back(store::operation({get()}));
  return drawn;
}

machine::Transaction StoreGenerator::transaction() {
  machine::Transaction drawn;
  while (drawn.conditions.size() < 3 && chance("store.condition", 35))
    drawn.conditions.push_back(condition());
  drawn.steps = steps(2 + below("store.steps", 3));
  if (!drawn.conditions.empty() && chance("store.else", 50))
    drawn.else_steps = steps(below("store.else_steps", 3));
  return drawn;
}

}  // namespace pawl::sim
