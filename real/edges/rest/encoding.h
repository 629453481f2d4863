#pragma once
// Translates between the JSON that clients read and write, and protobuf's JSON mapping.

#include <google/protobuf/descriptor.h>

#include <cstdint>
#include <expected>
#include <string>

namespace pawl::real::rest {

/// Of keys, values and other bytes. With Text, a member NAME_base64 stands for bytes that are not UTF-8.
enum class Encoding : std::uint8_t { Base64, Text };

/// Also turns a number into a string where the field is one. Fails if `json` is not standard JSON.
std::expected<std::string, std::string> to_protobuf_json(const std::string& json,
                                                         const google::protobuf::Descriptor& type,
                                                         Encoding encoding);

/// `json` was printed by protobuf.
std::string from_protobuf_json(std::string json, const google::protobuf::Descriptor& type, Encoding encoding);

}  // namespace pawl::real::rest
