#pragma once
// Redis's string, expiry and generic key commands as a table: arguments become steps, and a function turns
// the steps' answers into the reply. Pure: no connection, node or clock.

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/machine/operation.h"
#include "real/redis/commands.h"
#include "real/redis/database.h"
#include "real/redis/reply.h"

namespace pawl::real::resp {

struct StepResults {
  /// One for each step; empty if a condition did not hold.
  std::span<const machine::StepAnswer> answers;
  Protocol protocol = Protocol::Resp2;
  /// Unix time, for EXPIRETIME.
  std::int64_t now_ms = 0;
};

/// Appends one RESP value.
using ReplyWriter = std::function<void(std::string& out, const StepResults& results)>;

/// A test that a step cannot make by itself: one on several keys, or that a value differs.
struct Precondition {
  /// Each compares a key's value, or its version with 0, or says that a name is no sequence.
  std::vector<machine::Condition> conditions{};
  /// The steps run unless all conditions hold, instead of if they do.
  bool is_negated = false;
};

struct KeyCommand {
  /// Never empty. They must run atomically.
  std::vector<machine::Step> steps{};
  ReplyWriter reply{};
  Precondition precondition{};
  std::optional<std::string> idempotency_key{};
  std::optional<machine::Guard> guard{};
  /// Replaces the error that the name is a sequence.
  std::string error_for_sequence{};
  /// `reply` can take milliseconds.
  bool is_slow = false;
};

/// `name` is a name from the command table.
bool is_key_command(std::string_view name);

struct KeySettings {
  /// For INCR in database 0.
  machine::OnMissing on_missing = machine::OnMissing::Refuse;
  bool incr_creates_key = false;
  Database database{};
};

/// `words` begin with the command's name, `facts` takes that many, and is_key_command(facts.name) holds.
/// The error is the text of an error reply.
std::expected<KeyCommand, std::string> read_key_command(const CommandFacts& facts,
                                                        std::span<const std::string_view> words,
                                                        const KeySettings& settings);

/// Appends the error of a refused step, in the words of Redis where Redis has that error.
void add_key_error(std::string& out, const Error& error, std::string_view error_for_sequence = {});

/// Reads a key or sequence.
machine::StoreOperation value_read(std::string_view key);
/// Reads a key or sequence without its value.
machine::StoreOperation metadata_read(std::string_view key);

/// Keys can also be longer than sequence names, and hold control characters.
bool is_sequence_name(std::string_view name);

}  // namespace pawl::real::resp
