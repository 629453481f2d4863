#include "sim/programs/host/hint.h"

#include "sim/programs/base/json.h"

namespace pawl::sim::external {

std::expected<Hint, std::string> parse_hint(std::string_view line) {
  constexpr std::string_view kPrefix = "pawl: {";
  Hint hint;
  if (!line.starts_with(kPrefix)) return hint;
  const auto value = parse_object(line.substr(kPrefix.size() - 1));
  if (!value) return std::unexpected(value.error());
  for (const auto& item : value->items()) {
    const Json& field = item.value();
    if (item.key() == "leader" && field.is_boolean())
      hint.is_leader = field.get<bool>();
    else if (item.key() == "term" && field.is_number_unsigned())
      hint.term = field.get<std::uint64_t>();
    else if (item.key() == "state")
      hint.state = text_of(field);
    else if (item.key() == "violation")
      hint.violation = text_of(field);
    else if (item.key() == "property")
      hint.property = text_of(field);
    else
      return std::unexpected(
          "may have only leader (a boolean), term (a natural number), state, property and violation");
  }
  return hint;
}

}  // namespace pawl::sim::external
