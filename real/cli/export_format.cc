#include "real/cli/export_format.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "core/machine/sequences/sequence.h"
#include "core/machine/store/decimal.h"
#include "core/machine/store/operations.h"
#include "core/machine/validate.h"
#include "core/wire/utf8.h"

namespace pawl::real::cli {
namespace {

using LineObject = nlohmann::ordered_json;

constexpr std::int64_t kExportedTtlMsMax = 3'155'760'000'000;

void put_bytes(LineObject& object, const std::string& field, std::string_view bytes) {
  if (wire::to_utf8(bytes) == bytes)
    object[field] = bytes;
  else
    object[field + "_base64"] = absl::Base64Escape(std::string(bytes));
}

/// JavaScript and jq round larger numbers, but leave strings alone.
void put_integer(LineObject& object, const char* field, std::int64_t number) {
  constexpr std::int64_t kExactMax = std::int64_t{1} << 53U;
  if (number >= -kExactMax && number <= kExactMax)
    object[field] = number;
  else
    object[field] = std::to_string(number);
}

LineObject object_of(const ExportedKey& key) {
  LineObject object;
  if (!key.space.empty()) object["space"] = key.space;
  put_bytes(object, "key", key.key);
  put_bytes(object, "value", key.value.view());
  if (key.ttl_ms != 0) object["ttl_ms"] = key.ttl_ms;
  if (!key.session.empty()) put_bytes(object, "session", key.session);
  return object;
}

LineObject object_of(const ExportedSequence& sequence) {
  const machine::SequenceParameters& parameters = sequence.parameters;
  LineObject object;
  put_bytes(object, "sequence", sequence.name);
  put_integer(object, "current", sequence.current);
  put_integer(object, "initial", parameters.initial);
  put_integer(object, "increment", parameters.increment);
  if (parameters.min) put_integer(object, "min", *parameters.min);
  if (parameters.max) put_integer(object, "max", *parameters.max);
  if (parameters.cycle) object["cycle"] = true;
  if (parameters.follows_clock) object["clock"] = true;
  if (parameters.is_permanent) object["permanent"] = true;
  if (sequence.ttl_ms != 0) object["ttl_ms"] = sequence.ttl_ms;
  return object;
}

/// Takes the fields out of a line one by one, and keeps the first problem.
class LineFields {
 public:
  explicit LineFields(nlohmann::json object) : object_(std::move(object)) {}

  std::optional<std::string> bytes(const std::string& field) {
    std::optional<std::string> plain = text(field);
    const std::optional<std::string> encoded = text(field + "_base64");
    if (plain && encoded) fail(fmt::format("give {0} or {0}_base64, not both", field));
    if (encoded && !absl::Base64Unescape(*encoded, &plain.emplace())) fail(field + "_base64 is not base64");
    return plain;
  }

  std::optional<std::string> text(const std::string& field) {
    nlohmann::json value = take(field);
    if (value.is_string()) return std::move(value.get_ref<std::string&>());
    if (!value.is_discarded()) fail(field + " must be a string");
    return std::nullopt;
  }

  std::optional<std::int64_t> integer(const std::string& field) {
    const nlohmann::json value = take(field);
    const bool is_too_large = value.is_number_unsigned() && value.get<std::uint64_t>() > INT64_MAX;
    if (value.is_number_integer() && !is_too_large) return value.get<std::int64_t>();
    if (value.is_string())
      if (const auto number = store::parse_integer(value.get_ref<const std::string&>())) return number;
    if (!value.is_discarded())
      fail(field + " must be a signed 64-bit integer, as a number or a string of digits");
    return std::nullopt;
  }

  bool boolean(const std::string& field) {
    const nlohmann::json value = take(field);
    if (!value.is_boolean() && !value.is_discarded()) fail(field + " must be true or false");
    return value.is_boolean() && value.get<bool>();
  }

  std::uint64_t ttl_ms() {
    const std::optional<std::int64_t> ms = integer("ttl_ms");
    if (ms && (*ms < 1 || *ms > kExportedTtlMsMax)) fail("ttl_ms must be positive and at most 100 years");
    return static_cast<std::uint64_t>(ms.value_or(0));
  }

  void fail(std::string problem) {
    if (!problem_) problem_ = std::move(problem);
  }

  /// A field that is left over is a problem too.
  std::optional<std::string> problem() {
    if (!object_.empty()) fail(fmt::format("unexpected field '{}'", object_.begin().key().substr(0, 64)));
    return problem_;
  }

 private:
  /// Discarded if the field is absent.
  nlohmann::json take(const std::string& field) {
    const auto found = object_.find(field);
    if (found == object_.end()) return nlohmann::json::value_t::discarded;
    nlohmann::json value = std::move(*found);
    object_.erase(found);
    return value;
  }

  nlohmann::json object_;
  std::optional<std::string> problem_;
};

ExportedKey read_exported_key(std::string name, LineFields& fields) {
  const std::optional<std::string> value = fields.bytes("value");
  if (!value) fields.fail("the value is missing");
  ExportedKey key{.space = fields.text("space").value_or(""),
                  .key = std::move(name),
                  .value = Bytes(value.value_or("")),
                  .ttl_ms = fields.ttl_ms(),
                  .session = fields.bytes("session").value_or("")};
  const store::SetKeyRequest set{.space = key.space, .key = key.key, .value = key.value};
  if (const auto valid = machine::validate(machine::Request{{}, store::operation({set})}); !valid)
    fields.fail(valid.error().detail);
  return key;
}

ExportedSequence read_exported_sequence(std::string name, LineFields& fields) {
  const std::optional<std::int64_t> current = fields.integer("current");
  if (!current) fields.fail("the current value is missing");
  ExportedSequence sequence{.name = std::move(name),
                            .parameters = {.initial = fields.integer("initial").value_or(0),
                                           .increment = fields.integer("increment").value_or(1),
                                           .min = fields.integer("min"),
                                           .max = fields.integer("max"),
                                           .cycle = fields.boolean("cycle"),
                                           .follows_clock = fields.boolean("clock"),
                                           .is_permanent = fields.boolean("permanent")},
                            .current = current.value_or(0),
                            .ttl_ms = fields.ttl_ms()};
  const machine::SequenceCreate create{sequence.name, sequence.parameters};
  if (const auto valid = machine::validate(machine::Request{{}, create}); !valid)
    fields.fail(valid.error().detail);
  else if (!machine::can_stand_at(sequence.parameters, sequence.current))
    fields.fail("the current value is outside the sequence's bounds");
  else if (sequence.parameters.is_permanent && sequence.ttl_ms != 0)
    fields.fail("a permanent sequence has no time to live");
  return sequence;
}

}  // namespace

std::string export_line(const Exported& item) {
  return std::visit([](const auto& it) { return object_of(it); }, item).dump() + "\n";
}

std::expected<Exported, std::string> parse_export_line(std::string_view line) {
  // The parser would take a zero byte for the end of the input.
  nlohmann::json object =
      line.contains('\0') ? nlohmann::json() : nlohmann::json::parse(line, nullptr, false);
  if (!object.is_object()) return std::unexpected("expected one complete JSON object in UTF-8 on each line");
  LineFields fields(std::move(object));
  Exported item;
  if (auto key = fields.bytes("key"))
    item = read_exported_key(*std::move(key), fields);
  else if (auto name = fields.bytes("sequence"))
    item = read_exported_sequence(*std::move(name), fields);
  else
    fields.fail("expected the field key or sequence");
  if (auto problem = fields.problem()) return std::unexpected(*std::move(problem));
  return item;
}

}  // namespace pawl::real::cli
