#include "real/redis/key_command.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/machine/store/decimal.h"
#include "core/machine/store/operations.h"
#include "core/machine/validate.h"
#include "real/redis/key_arguments.h"
#include "real/redis/key_replies.h"

namespace pawl::real::resp {
namespace {

using Plan = std::expected<KeyCommand, std::string>;

static_assert(kArgumentBytesMax == store::kValueBytesMax);
inline constexpr const char* kValueTooLong = "ERR string exceeds maximum allowed size (1572864 bytes)";

template <class Request>
Request request_for(std::string_view key) {
  Request request;
  request.key = key;
  if constexpr (requires { request.include_sequence; }) request.include_sequence = true;
  return request;
}

KeyCommand single_step(machine::Step step, ReplyWriter reply) {
  KeyCommand command{.reply = std::move(reply)};
  command.steps.push_back(std::move(step));
  return command;
}

template <class Request>
KeyCommand single_write(Request request, ReplyWriter reply) {
  return single_step(store::operation({std::move(request)}), std::move(reply));
}

machine::StoreOperation key_write(std::string_view key, Bytes value, const ValueOptions& options) {
  auto set = request_for<store::SetKeyRequest>(key);
  set.value = std::move(value);
  set.if_absent = options.if_absent;
  set.if_present = options.if_present;
  if (options.test && !options.test->must_differ) set.if_value = Bytes(options.test->value);
  set.return_previous = options.get;
  set.keep_ttl = options.keep_ttl;
  set.ttl_ms = options.expiry.ttl_ms;
  set.expire_at_ms = options.expiry.at_ms;
  return store::operation({std::move(set)});
}

machine::StoreOperation key_deletion(std::string_view key) {
  return store::operation({request_for<store::DeleteKeyRequest>(key)});
}

/// Without an expiry, it removes the time to live.
store::ExtendKeyRequest extension(std::string_view key, const Expiry& expiry) {
  auto extend = request_for<store::ExtendKeyRequest>(key);
  extend.ttl_ms = expiry.ttl_ms;
  extend.expire_at_ms = expiry.at_ms;
  extend.persist = extend.if_ttl = expiry.ttl_ms == 0 && expiry.at_ms == 0;
  return extend;
}

/// Does not hold for a missing key.
machine::Condition value_comparison(std::string_view key, store::Relation relation, std::string_view value) {
  auto compare = request_for<store::KeyCompare>(key);
  compare.target = store::Target::Value;
  compare.relation = relation;
  compare.value = Bytes(value);
  return store::condition(std::move(compare));
}

/// `pairs` are keys and values. NX and XX are tested for all keys together.
KeyCommand write_pairs(Words pairs, ValueOptions options) {
  if (pairs.size() == 2)
    return single_step(key_write(pairs[0], Bytes(pairs[1]), options), replies::applied_count);
  const bool if_absent = std::exchange(options.if_absent, false);
  const bool if_present = std::exchange(options.if_present, false);
  KeyCommand command{.reply = replies::conditions_held};
  std::vector<machine::Condition>& conditions = command.precondition.conditions;
  for (std::size_t at = 0; at < pairs.size(); at += 2) {
    command.steps.emplace_back(key_write(pairs[at], Bytes(pairs[at + 1]), options));
    if (!if_absent && !if_present) continue;
    auto version = request_for<store::KeyCompare>(pairs[at]);
    version.target = store::Target::Version;
    version.relation = if_absent ? store::Relation::Equal : store::Relation::NotEqual;
    conditions.emplace_back(store::condition(std::move(version)));
    if (if_absent && is_sequence_name(pairs[at]))
      conditions.emplace_back(machine::SequenceStands{std::string(pairs[at])});
  }
  return command;
}

template <auto kStep, auto kReply>
Plan plan_each(Words words) {
  KeyCommand command{.reply = kReply};
  for (const std::string_view key : words.subspan(1)) command.steps.emplace_back(kStep(key));
  return command;
}

Plan plan_set(Words words) {
  const auto options = read_set_options(words);
  if (!options) return std::unexpected(options.error());
  KeyCommand command = single_step(key_write(words[1], Bytes(words[2]), *options),
                                   options->get ? replies::previous : replies::ok_if_applied);
  if (!options->test || !options->test->must_differ) return command;
  // A missing key counts as different.
  const std::string_view value = options->test->value;
  command.precondition = {{value_comparison(words[1], store::Relation::Equal, value)}, true};
  command.reply = replies::unless_skipped(std::move(command.reply),
                                          options->get ? std::optional<std::string>(value) : std::nullopt);
  return command;
}

Plan plan_setnx(Words words) {
  return single_step(key_write(words[1], Bytes(words[2]), {.if_absent = true}), replies::applied_count);
}

template <TimeForm kForm>
Plan plan_setex(Words words) {
  const auto expiry = read_expiry(words, 2, kForm, NonPositive::Refuse);
  if (!expiry) return std::unexpected(expiry.error());
  return single_step(key_write(words[1], Bytes(words[3]), {.expiry = *expiry}), replies::ok);
}

Plan plan_getset(Words words) {
  return single_step(key_write(words[1], Bytes(words[2]), {.get = true}), replies::previous);
}

Plan plan_mset(Words words) {
  if (words.size() % 2 == 0) return std::unexpected(wrong_arity(*find_command(words[0])));
  KeyCommand command{.reply = replies::ok};
  for (std::size_t at = 1; at < words.size(); at += 2)
    command.steps.emplace_back(key_write(words[at], Bytes(words[at + 1]), {}));
  return command;
}

Plan plan_msetnx(Words words) {
  if (words.size() % 2 == 0) return std::unexpected(wrong_arity(*find_command(words[0])));
  return write_pairs(words.subspan(1), {.if_absent = true});
}

/// The number of words before the options of MSETEX.
std::expected<std::size_t, std::string> end_of_pairs(Words words) {
  const auto count = read_canonical_integer(words[1]);
  if (!count || *count < 1 || *count > INT32_MAX) return std::unexpected("ERR invalid numkeys value");
  const std::size_t end = 2 + 2 * static_cast<std::size_t>(*count);
  if (end > words.size()) return std::unexpected("ERR wrong number of key-value pairs");
  return end;
}

Plan plan_msetex(Words words) {
  const auto end = end_of_pairs(words);
  if (!end) return std::unexpected(end.error());
  const auto options = read_msetex_options(words, *end);
  if (!options) return std::unexpected(options.error());
  return write_pairs(words.subspan(2, *end - 2), *options);
}

Plan plan_delex(Words words) {
  if (words.size() == 2) return single_step(key_deletion(words[1]), replies::applied_count);
  if (words.size() != 4) return std::unexpected(wrong_arity(*find_command(words[0])));
  const auto test = read_value_test(words[2], words[3]);
  if (!test) return std::unexpected(test.error());
  if (!*test) return std::unexpected("ERR Invalid condition. Use IFEQ or IFNE");
  auto deletion = request_for<store::DeleteKeyRequest>(words[1]);
  deletion.include_sequence = false;
  if (!(*test)->must_differ) deletion.if_value = Bytes(words[3]);
  KeyCommand command = single_write(std::move(deletion), replies::applied_count);
  if ((*test)->must_differ)
    command.precondition = {{value_comparison(words[1], store::Relation::NotEqual, words[3])}};
  return command;
}

Plan plan_getdel(Words words) {
  auto deletion = request_for<store::DeleteKeyRequest>(words[1]);
  deletion.return_previous = true;
  return single_write(std::move(deletion), replies::previous);
}

Plan plan_getex(Words words) {
  if (words.size() == 2) return single_step(value_read(words[1]), replies::value);
  const auto options = read_getex_options(words);
  if (!options) return std::unexpected(options.error());
  auto extend = extension(words[1], options->expiry);
  extend.return_previous = true;
  return single_write(std::move(extend), replies::previous);
}

Plan plan_getrange(Words words) {
  const auto first = read_canonical_integer(words[2]);
  const auto last = read_canonical_integer(words[3]);
  if (!first || !last) return std::unexpected(kNotAnInteger);
  return single_step(value_read(words[1]), replies::substring(*first, *last));
}

Plan plan_append(Words words) {
  auto append = request_for<store::AppendKeyRequest>(words[1]);
  append.value = Bytes(words[2]);
  return single_write(std::move(append), replies::new_length);
}

Plan plan_setrange(Words words) {
  const auto offset = read_canonical_integer(words[2]);
  if (!offset) return std::unexpected(kNotAnInteger);
  if (*offset < 0) return std::unexpected("ERR offset is out of range");
  if (words[3].empty()) return single_step(metadata_read(words[1]), replies::length);
  auto overwrite = request_for<store::AppendKeyRequest>(words[1]);
  overwrite.value = Bytes(words[3]);
  overwrite.offset = static_cast<std::uint64_t>(*offset);
  if (*overwrite.offset + words[3].size() > kArgumentBytesMax) return std::unexpected(kValueTooLong);
  return single_write(std::move(overwrite), replies::new_length);
}

Plan plan_lcs(Words words) {
  const auto options = read_lcs_options(words);
  if (!options) return std::unexpected(options.error());
  return KeyCommand{.steps = {value_read(words[1]), value_read(words[2])},
                    .reply = replies::lcs(*options),
                    .is_slow = true};
}

KeyCommand add_to_key(std::string_view key, std::int64_t delta) {
  auto increment = request_for<store::IncrementKeyRequest>(key);
  increment.delta = std::to_string(delta);
  return single_write(std::move(increment), replies::new_integer);
}

Plan plan_incr(Words words) {
  const auto by = words.size() == 2 ? 1 : read_integer(words[2]);
  if (!by) return std::unexpected(kNotAnInteger);
  if (!is_sequence_name(words[1])) return add_to_key(words[1], *by);
  machine::SequenceReserve reserve{std::string(words[1]), *by, machine::OnMissing::Create};
  if (*by > 0) return single_step(std::move(reserve), replies::last_reserved);
  KeyCommand command = add_to_key(words[1], *by);
  command.error_for_sequence =
      "ERR " + machine::validate(machine::Request{{}, std::move(reserve)}).error().detail;
  return command;
}

Plan plan_decr(Words words) {
  const auto by = words.size() == 2 ? 1 : read_canonical_integer(words[2]);
  if (!by) return std::unexpected(kNotAnInteger);
  if (*by == INT64_MIN) return std::unexpected("ERR decrement would overflow");
  KeyCommand command = add_to_key(words[1], -*by);
  command.error_for_sequence =
      "WRONGTYPE sequences cannot be decremented: create the counter with SET or INCRBY name 0 instead of "
      "INCR, or run pawld with --resp-incr-keys yes";
  return command;
}

Plan plan_incrbyfloat(Words words) {
  if (!store::add_decimals("0", words[2])) return std::unexpected("ERR value is not a valid float");
  auto increment = request_for<store::IncrementKeyRequest>(words[1]);
  increment.delta = words[2];
  increment.fractional = true;
  return single_write(std::move(increment), replies::new_decimal);
}

template <TimeForm kForm>
Plan plan_expire(Words words) {
  const auto options = read_expire_options(words);
  if (!options) return std::unexpected(options.error());
  const auto expiry = read_expiry(words, 2, kForm, NonPositive::ExpireNow);
  if (!expiry) return std::unexpected(expiry.error());
  auto extend = extension(words[1], *expiry);
  extend.if_no_ttl = options->if_no_ttl;
  extend.if_ttl = options->if_ttl;
  extend.if_longer = options->if_longer;
  extend.if_shorter = options->if_shorter;
  return single_write(std::move(extend), replies::applied_count);
}

Plan plan_persist(Words words) { return single_write(extension(words[1], {}), replies::applied_count); }

template <TimeForm kForm>
Plan plan_ttl(Words words) {
  return single_step(metadata_read(words[1]), replies::expiry(kForm));
}

/// Where a command takes GUARD and KEY.
enum class Wrappers : std::uint8_t {
  None,
  AfterArguments,
  AfterOptions,
  AfterPairsAndOptions,
  GuardAfterNames
};

struct Planner {
  std::string_view name;
  Plan (*plan)(Words words);
  Wrappers wrappers = Wrappers::None;
};

constexpr std::array kPlanners = std::to_array<Planner>({
    {"set", plan_set, Wrappers::AfterOptions},
    {"get", plan_each<value_read, replies::value>},
    {"setnx", plan_setnx, Wrappers::AfterArguments},
    {"setex", plan_setex<TimeForm::Seconds>, Wrappers::AfterArguments},
    {"psetex", plan_setex<TimeForm::Milliseconds>, Wrappers::AfterArguments},
    {"getset", plan_getset, Wrappers::AfterArguments},
    {"getdel", plan_getdel, Wrappers::AfterArguments},
    {"getex", plan_getex, Wrappers::AfterOptions},
    {"getrange", plan_getrange},
    {"substr", plan_getrange},
    {"setrange", plan_setrange, Wrappers::AfterArguments},
    {"append", plan_append, Wrappers::AfterArguments},
    {"strlen", plan_each<metadata_read, replies::length>},
    {"lcs", plan_lcs},
    {"mset", plan_mset},
    {"msetnx", plan_msetnx},
    {"msetex", plan_msetex, Wrappers::AfterPairsAndOptions},
    {"mget", plan_each<value_read, replies::values>},
    {"incr", plan_incr, Wrappers::AfterArguments},
    {"incrby", plan_incr, Wrappers::AfterArguments},
    {"decr", plan_decr, Wrappers::AfterArguments},
    {"decrby", plan_decr, Wrappers::AfterArguments},
    {"incrbyfloat", plan_incrbyfloat, Wrappers::AfterArguments},
    {"del", plan_each<key_deletion, replies::applied_count>, Wrappers::GuardAfterNames},
    {"delex", plan_delex, Wrappers::AfterOptions},
    {"unlink", plan_each<key_deletion, replies::applied_count>, Wrappers::GuardAfterNames},
    {"exists", plan_each<metadata_read, replies::existing_count>},
    {"touch", plan_each<metadata_read, replies::existing_count>},
    {"type", plan_each<metadata_read, replies::type>},
    {"expire", plan_expire<TimeForm::Seconds>, Wrappers::AfterOptions},
    {"pexpire", plan_expire<TimeForm::Milliseconds>, Wrappers::AfterOptions},
    {"expireat", plan_expire<TimeForm::UnixSeconds>, Wrappers::AfterOptions},
    {"pexpireat", plan_expire<TimeForm::UnixMilliseconds>, Wrappers::AfterOptions},
    {"persist", plan_persist, Wrappers::AfterArguments},
    {"ttl", plan_ttl<TimeForm::Seconds>},
    {"pttl", plan_ttl<TimeForm::Milliseconds>},
    {"expiretime", plan_ttl<TimeForm::UnixSeconds>},
    {"pexpiretime", plan_ttl<TimeForm::UnixMilliseconds>},
});

/// The number of words before GUARD and KEY.
std::size_t count_unwrapped(Words words, const CommandFacts& facts, Wrappers wrappers) {
  if (wrappers == Wrappers::None) return words.size();
  if (wrappers == Wrappers::GuardAfterNames)
    return words.size() > 4 && is_word(words[words.size() - 3], "GUARD") ? words.size() - 3 : words.size();
  auto count = static_cast<std::size_t>(-facts.arity);
  if (wrappers == Wrappers::AfterArguments) return count;
  if (wrappers == Wrappers::AfterPairsAndOptions) count = end_of_pairs(words).value_or(words.size());
  // The value after IFEQ may be any word.
  while (count < words.size() && !is_word(words[count], "GUARD") && !is_word(words[count], "KEY"))
    count += is_value_test(words[count]) ? 2 : 1;
  return std::min(count, words.size());
}

bool read_wrappers(Words words, KeyCommand& command) {
  while (!words.empty()) {
    if (is_word(words[0], "KEY") && words.size() >= 2 && !command.idempotency_key) {
      command.idempotency_key = words[1];
      words = words.subspan(2);
      continue;
    }
    if (!is_word(words[0], "GUARD") || words.size() < 3 || command.guard) return false;
    const auto token = read_integer(words[2]);
    if (!token || *token < 1) return false;
    command.guard = machine::Guard{std::string(words[1]), static_cast<std::uint64_t>(*token)};
    words = words.subspan(3);
  }
  return true;
}

}  // namespace

bool is_key_command(std::string_view name) {
  return std::ranges::find(kPlanners, name, &Planner::name) != kPlanners.end();
}

Plan read_key_command(const CommandFacts& facts, Words words, const KeySettings& settings) {
  const Planner& planner = *std::ranges::find(kPlanners, facts.name, &Planner::name);
  const std::size_t count = count_unwrapped(words, facts, planner.wrappers);
  KeyCommand wrappers;
  if (!read_wrappers(words.subspan(count), wrappers))
    return std::unexpected(planner.wrappers == Wrappers::AfterArguments ? wrong_arity(facts)
                                                                        : wrong_words(facts));
  Plan command = planner.plan(words.first(count));
  if (!command) return command;
  if (auto* reserve = std::get_if<machine::SequenceReserve>(&command->steps.front())) {
    reserve->on_missing = settings.on_missing;
    if (!settings.database.is_default()) {
      command = add_to_key(words[1], reserve->count);
    } else if (settings.incr_creates_key) {
      // The reserve then finds a key to add to, unless the name is a sequence already.
      command->steps.insert(command->steps.begin(), key_write(words[1], Bytes("0"), {.if_absent = true}));
    }
  }
  command->idempotency_key = std::move(wrappers.idempotency_key);
  command->guard = std::move(wrappers.guard);
  return in_database(*std::move(command), settings.database);
}

void add_key_error(std::string& out, const Error& error, std::string_view error_for_sequence) {
  switch (error.reason) {
    case ErrorReason::NotAnInteger: return add_error(out, "ERR value is not an integer or out of range");
    case ErrorReason::NotADecimal: return add_error(out, "ERR value is not a valid float");
    case ErrorReason::Overflow: return add_error(out, "ERR increment or decrement would overflow");
    case ErrorReason::ValueTooLong: return add_error(out, kValueTooLong);
    default: break;
  }
  if (error.code == ErrorCode::WrongType && !error_for_sequence.empty())
    return add_error(out, error_for_sequence);
  add_error(out, error);
}

machine::StoreOperation value_read(std::string_view key) {
  return store::operation({request_for<store::GetKeyRequest>(key)});
}

machine::StoreOperation metadata_read(std::string_view key) {
  auto get = request_for<store::GetKeyRequest>(key);
  get.omit_value = true;
  return store::operation({std::move(get)});
}

bool is_sequence_name(std::string_view name) {
  static constexpr machine::RequestLimits kLimits;
  return machine::validate_name(name, kLimits).has_value();
}

}  // namespace pawl::real::resp
