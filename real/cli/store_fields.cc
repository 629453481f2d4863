#include "real/cli/store_fields.h"

#include <absl/strings/escaping.h>
#include <absl/time/time.h>
#include <fmt/format.h>
#include <google/protobuf/text_format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "real/base/unix_seconds.h"

namespace pawl::real::cli {
namespace {

/// For a field without a limit of its own: the size of a gRPC message.
constexpr std::uint64_t kFieldBytesMax = std::uint64_t{4} << 20U;

std::unexpected<std::string> expected_form(std::string_view what, std::string_view text,
                                           std::string_view form) {
  return std::unexpected(fmt::format("{} is '{}': expected {}", what, text, form));
}

/// Zero is refused, because in a request it means that no time is given.
std::expected<std::int64_t, std::string> parse_time(std::string_view what, const std::string& text,
                                                    Duration unit) {
  const std::int64_t count = parse_rfc3339(text, unit).value_or(parse_number(what, text).value_or(0));
  const bool is_expiry = unit == milliseconds(1);
  if ((is_expiry ? looks_like_seconds : timestamp_looks_like_seconds)(static_cast<std::uint64_t>(count)))
    return expected_form(what, text,
                         fmt::format("{} since 1970, not seconds, or a time as in 2030-01-31T12:00:00Z",
                                     is_expiry ? "milliseconds" : "microseconds"));
  if (count > 0) return count;
  return expected_form(what, text, "a time after 1970, as a number or as in 2030-01-31T12:00:00Z");
}

std::expected<std::int64_t, std::string> parse_duration_ms(std::string_view what, const std::string& text) {
  const std::optional<Duration> duration = parse_duration(text);
  if (duration > Duration{}) return whole_milliseconds(*duration);
  return expected_form(what, text, "a positive duration with a unit, as in 500ms, 10s, 1h30m or 7d");
}

std::expected<std::int64_t, std::string> parse_integer(const StoreFlag& flag, const std::string& text) {
  if (flag.notation == Notation::Duration) return parse_duration_ms(flag.name, text);
  if (flag.notation == Notation::UnixMilliseconds) return parse_time(flag.name, text, milliseconds(1));
  if (flag.field->options().GetExtension(v1::rules).timestamp()) return parse_timestamp(flag.name, text);
  const auto type = flag.field->cpp_type();
  const auto number = parse_number(flag.name, text);
  if (type == pb::FieldDescriptor::CPPTYPE_INT64) return number;
  const std::int64_t most = type == pb::FieldDescriptor::CPPTYPE_UINT32 ? UINT32_MAX : INT64_MAX;
  if (number && *number >= 0 && *number <= most) return number;
  return expected_form(flag.name, text, fmt::format("an integer from 0 to {}", most));
}

/// Reads at most `limit` bytes, so that an endless input ends too.
std::expected<std::string, std::string> read_input(const std::string& path, std::size_t limit,
                                                   StandardInput input) {
  const bool is_stdin = path == "-";
  if (is_stdin && input == StandardInput::Commands)
    return std::unexpected("the shell reads its commands from standard input: name a file instead of -");
  if (is_stdin && std::feof(stdin) != 0)
    return std::unexpected("only one argument can come from standard input");
  std::string bytes(limit, '\0');
  std::FILE* file = is_stdin ? stdin : std::fopen(path.c_str(), "rb");
  if (file != nullptr) bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file));
  const int error = file == nullptr || std::ferror(file) != 0 ? errno : 0;
  if (file != nullptr && !is_stdin) std::fclose(file);
  if (error != 0) return std::unexpected(fmt::format("cannot read {}: {}", path, std::strerror(error)));
  return bytes;
}

std::expected<std::string, std::string> parse_bytes(const StoreFlag& flag, const std::string& text,
                                                    StandardInput input) {
  const std::uint64_t declared = flag.field->options().GetExtension(v1::rules).max();
  const std::uint64_t most = declared == 0 ? kFieldBytesMax : declared;
  std::expected<std::string, std::string> bytes = text;
  if (flag.notation == Notation::Base64 && !absl::Base64Unescape(text, &*bytes))
    return expected_form(flag.name, text, "base64");
  if (flag.notation == Notation::File) bytes = read_input(text, most + 1, input);
  if (bytes && bytes->size() > most)
    return std::unexpected(
        fmt::format("the {} is longer than {} bytes", dashed_name(flag.field->name()), most));
  return bytes;
}

/// LOCK:TOKEN, or LOCK alone for its current holder.
v1::Guard parse_session(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  const std::int64_t token =
      colon == std::string::npos ? -1 : parse_number("", text.substr(colon + 1)).value_or(-1);
  v1::Guard guard;
  guard.set_lock(token < 0 ? text : text.substr(0, colon));
  if (token > 0) guard.set_token(static_cast<std::uint64_t>(token));
  return guard;
}

}  // namespace

std::expected<void, std::string> assign_field(const StoreFlag& flag, const std::string& text,
                                              StandardInput input, pb::Message& request) {
  const pb::FieldDescriptor* field = flag.field;
  const pb::Reflection& reflection = *request.GetReflection();
  if (field->type() != pb::FieldDescriptor::TYPE_BYTES)
    if (auto valid = require_utf8(text); !valid) return valid;
  if (field->message_type() == v1::Guard::descriptor()) {
    reflection.MutableMessage(&request, field)->CopyFrom(parse_session(text));
    return {};
  }
  std::string literal = text;
  switch (field->cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_STRING: {
      auto bytes = parse_bytes(flag, text, input);
      if (!bytes) return std::unexpected(bytes.error());
      if (field->is_repeated()) {
        reflection.AddString(&request, field, *std::move(bytes));
      } else {
        reflection.SetString(&request, field, *std::move(bytes));
      }
      return {};
    }
    case pb::FieldDescriptor::CPPTYPE_INT64:
    case pb::FieldDescriptor::CPPTYPE_UINT32:
    case pb::FieldDescriptor::CPPTYPE_UINT64: {
      const auto number = parse_integer(flag, text);
      if (!number) return std::unexpected(number.error());
      literal = std::to_string(*number);
      break;
    }
    case pb::FieldDescriptor::CPPTYPE_BOOL:
      if (text != "true" && text != "false") return expected_form(flag.name, text, "true or false");
      break;
    default: break;
  }
  if (pb::TextFormat::ParseFieldValueFromString(literal, field, &request)) return {};
  return expected_form(flag.name, text, fmt::format("protobuf text of type {}", field->type_name()));
}

std::expected<std::int64_t, std::string> parse_timestamp(std::string_view what, const std::string& text) {
  return parse_time(what, text, microseconds(1));
}

}  // namespace pawl::real::cli
