#pragma once
// Translates the JSON that clients write into protobuf's JSON mapping.

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace pawl::real::rest {

/// Of keys, values and other bytes. With Text, a member NAME_base64 stands for bytes that are not UTF-8.
enum class Encoding : std::uint8_t { Base64, Text };
inline constexpr std::string_view kBase64Suffix = "_base64";

/// Also turns a number into a string where the field is one. Fails if `json` is not standard JSON.
std::expected<std::string, std::string> to_protobuf_json(const std::string& json,
                                                         const google::protobuf::Descriptor& type,
                                                         Encoding encoding);

/// The first field that holds a key, a prefix or a bound of a range that is not text, or null.
const google::protobuf::FieldDescriptor* find_binary_key(const google::protobuf::Message& message);

}  // namespace pawl::real::rest
