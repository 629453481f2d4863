#pragma once
// What programs print, as JSON values. The JSON library would round a number that fits no machine type, so
// such a wide number is held as a marked string: read text only with parse_object(), and write it only with
// the functions here.

#include <cstdint>
#include <expected>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::sim::external {

using Json = nlohmann::json;

/// The error says what is wrong with the text.
std::expected<Json, std::string> parse_object(std::string_view text);
std::string json_of(const Json& value);
/// The bytes of a member that is an object or an array. `object` must be valid.
std::string_view member_text(std::string_view object, std::string_view name);
/// A string without its quotes; any other value as JSON.
std::string text_of(const Json& value);
/// Of the elements of an array. Empty for null.
std::vector<std::string> texts_of(const Json& array);

/// Null if `object` has no such member or is no object.
const Json& member(const Json& object, std::string_view name);
/// Absent unless it is an integer that fits.
std::optional<std::int64_t> integer_of(const Json& value);
std::string edn_of(const Json& value);

}  // namespace pawl::sim::external
