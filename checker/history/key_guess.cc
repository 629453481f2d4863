#include "checker/history/key_guess.h"

#include <algorithm>
#include <utility>

namespace pawl::checker {
namespace {

constexpr std::size_t kKeyValuesKept = 1024;
// In lower case, and without hyphens and underscores.
constexpr std::string_view kLikelyKeyNames[] = {
    "k",   "key",      "keys", "keyid",   "keyname", "obj",  "object",   "objectid", "reg",
    "var", "register", "lock", "counter", "queue",   "cell", "variable", "resource", "sequence"};
// These may also be unique to an operation, and are keys only if their values repeat.
constexpr std::string_view kPossibleKeyNames[] = {"id",  "name",   "path", "item",
                                                  "row", "entity", "doc",  "slot"};

std::string plain_field_name(std::string_view name) {
  std::string plain;
  for (const char c : name)
    if (c != '-' && c != '_') plain += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return plain;
}

}  // namespace

Field KeyGuess::field_of(std::string_view name) {
  const std::string plain = plain_field_name(name);
  const bool is_likely = std::ranges::count(kLikelyKeyNames, plain) > 0;
  if (!is_likely && std::ranges::count(kPossibleKeyNames, plain) == 0) return Field::Other;
  const Field field = is_likely ? Field::LikelyKey : Field::PossibleKey;
  std::string& followed = candidate(field).name;
  if (followed.empty()) followed = name;
  return followed == name ? field : Field::Other;
}

void KeyGuess::end_event(bool counts) {
  for (Candidate& each : candidates_) {
    const std::string_view text = std::exchange(each.text, {});
    if (!counts || text.empty()) continue;
    if (each.values.contains(text))
      each.has_repeated = true;
    else if (each.values.size() < kKeyValuesKept)
      each.values.emplace(text);
  }
}

std::string_view KeyGuess::found() const {
  const auto& [likely, possible] = candidates_;
  if (likely.values.size() > 1) return likely.name;
  return possible.values.size() > 1 && possible.has_repeated ? possible.name : std::string_view();
}

}  // namespace pawl::checker
