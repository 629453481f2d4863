#pragma once
// The workloads' calls and their answers, as Maelstrom's messages: lines of JSON with `src`, `dest` and
// `body`. Nodes get them as they are, and clients/ translates them for client programs.

#include <cstdint>
#include <expected>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace pawl::sim::external {

struct Message {
  std::string source;
  std::string destination;
  /// A JSON object, byte for byte as its sender wrote it.
  std::string body;
  // Copied from the body.
  std::string type;
  std::optional<std::int64_t> msg_id{};
  std::optional<std::int64_t> in_reply_to{};
  /// Messages are numbered in the order in which they are sent.
  std::uint64_t id = 0;
};

/// Maelstrom's error codes.
enum ErrorCode : std::uint8_t {
  kNodeNotFound = 1,
  kNotSupported = 10,
  kTemporarilyUnavailable = 11,
  kMalformedRequest = 12,
  kAborted = 14,
  kKeyDoesNotExist = 20,
  kKeyAlreadyExists = 21,
  kPreconditionFailed = 22,
  kTransactionConflict = 30,
};

Message make_message(std::string source, std::string destination, const nlohmann::json& body);
nlohmann::json body_of(const Message& message);
nlohmann::json error_body(int code, const std::string& text);
/// The error says what is wrong with the line.
std::expected<Message, std::string> parse_message(std::string_view line);
/// With its line feed.
std::string line_of(const Message& message);
/// The type and then the body, as one printable line.
std::string describe(const Message& message);

/// Nodes count from n0.
std::string node_name(std::uint32_t index);

}  // namespace pawl::sim::external
