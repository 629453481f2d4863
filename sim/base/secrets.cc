#include "sim/base/secrets.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <optional>

namespace pawl::sim {
namespace {

/// A shorter value is too likely to mean something else in another place.
constexpr std::size_t kRecurringSizeMin = 8;
constexpr std::size_t kSecretCountMax = 100'000;

/// `list` has a space before and after each word.
bool is_listed(std::string_view word, std::string_view list) {
  return list.contains(fmt::format(" {} ", word));
}

bool is_name_character(unsigned char letter) {
  return std::isalnum(letter) != 0 || letter == '_' || letter == '-';
}

/// Splits at separators, and where a capital follows a small letter. The words are in small letters.
std::vector<std::string> words_of_name(std::string_view name) {
  std::vector<std::string> words;
  unsigned char previous = ' ';
  for (const char each : name) {
    const auto letter = static_cast<unsigned char>(each);
    if (std::isalpha(letter) != 0) {
      if (std::isalpha(previous) == 0 || (std::islower(previous) != 0 && std::isupper(letter) != 0))
        words.emplace_back();
      words.back() += static_cast<char>(std::tolower(letter));
    }
    previous = letter;
  }
  return words;
}

struct CredentialField {
  std::size_t begin = 0;
  std::size_t end = 0;
};

/// Finds the password of a URL whose authority begins here.
std::optional<CredentialField> password_of_url(std::string_view text, std::size_t begin) {
  const std::string_view authority = text.substr(begin, text.find_first_of("/ \"'\n", begin) - begin);
  const std::size_t at = authority.rfind('@');
  const std::size_t colon = authority.find(':');
  if (at == std::string_view::npos || colon >= at) return std::nullopt;
  return CredentialField{begin + colon + 1, begin + at};
}

/// Finds the value that follows the name between `begin` and `end`. The forms are name=value, "name":
/// "value", (name: value) as the trace shows a header, and SQL's PASSWORD 'value' and IDENTIFIED BY 'value'.
std::optional<CredentialField> value_after_name(std::string_view text, std::size_t begin, std::size_t end) {
  const std::string_view name = text.substr(begin, end - begin);
  const std::string_view rest = text.substr(end);
  const auto until = [&](std::size_t skipped, std::string_view ends) {
    return CredentialField{end + skipped, std::min(text.find_first_of(ends, end + skipped), text.size())};
  };
  if (rest.starts_with("://")) return password_of_url(text, end + 3);
  if (rest.starts_with(" BY '") || rest.starts_with(" by '"))
    return is_listed(name, " IDENTIFIED identified ") ? std::optional(until(5, "'")) : std::nullopt;
  if (rest.starts_with(" '"))
    return is_listed(name, " PASSWORD password ") ? std::optional(until(2, "'")) : std::nullopt;
  std::optional<CredentialField> field;
  if (rest.starts_with("=\"") || rest.starts_with("='"))
    field = until(2, rest.substr(1, 1));
  else if (rest.starts_with('='))
    field = until(1, "&; )]\"'\\\n");
  else if (rest.starts_with("\":\"") || rest.starts_with("\": \""))
    field = until(rest.find('"', 1) + 1, "\"");
  else if (rest.starts_with(": ") && begin > 0 && text[begin - 1] == '(')
    field = until(2, ")");
  if (!field || !is_secret_name(name)) return std::nullopt;
  // A token that is a number orders the holders of a lock.
  const std::string_view value = text.substr(field->begin, field->end - field->begin);
  const bool is_number = value.find_first_not_of("0123456789,.") == std::string_view::npos;
  return is_number && words_of_name(name).back() == "token" ? std::nullopt : field;
}

std::vector<CredentialField> credential_fields(std::string_view text) {
  std::vector<CredentialField> fields;
  for (std::size_t begin = 0, end = 0; begin < text.size(); begin = std::max(end, begin + 1)) {
    end = static_cast<std::size_t>(std::ranges::find_if_not(text.substr(begin), is_name_character) -
                                   text.begin());
    const auto field = end > begin ? value_after_name(text, begin, end) : std::nullopt;
    if (!field || field->end == field->begin) continue;
    end = field->end;
    if (!text.substr(field->begin).starts_with(kSecretMask)) fields.push_back(*field);
  }
  return fields;
}

}  // namespace

bool is_secret_name(std::string_view name) {
  const std::vector<std::string> words = words_of_name(name);
  if (words.empty()) return false;
  const std::string& last = words.back();
  const std::string before = words.size() > 1 ? words[words.size() - 2] : "none";
  if (last == "token" || last == "tokens")
    return !is_listed(before, " fencing fence lock page next continuation idempotency cluster max ");
  if (last == "key" || last == "keys")
    return is_listed(
        before,
        " api access secret private subscription auth app application license master signing encryption "
        "functions admin client consumer account ");
  if (last == "pwd") return before != "none" && before != "old";
  if (last == "base") return words.size() > 2 && words[words.size() - 3] == "secret";
  return last.ends_with("password") ||
         is_listed(last,
                   " passwd pass passphrase requirepass masterauth secret apikey credential credentials auth "
                   "authorization cookie signature sig jwt sessionid ");
}

Secrets::Secrets(const std::vector<std::string>& values) {
  for (std::size_t at = 0; at < values.size(); ++at)
    if (!values[at].empty()) values_.emplace(values[at], at + 1);
}

void Secrets::add_value(std::string_view value) {
  if (value.size() >= kRecurringSizeMin && values_.size() < kSecretCountMax)
    values_.emplace(value, values_.size() + 1);
}

void Secrets::add_variable(std::string_view setting) {
  const std::string_view name = setting.substr(0, setting.find('='));
  const std::string_view value = setting.substr(std::min(name.size() + 1, setting.size()));
  const std::vector<std::string> words = words_of_name(name);
  if (is_secret_name(name)) return add_value(value);
  if (!words.empty() && (words.back().ends_with("user") || words.back() == "username")) add_name(value);
  add_fields(value);
}

void Secrets::add_fields(std::string_view text) {
  for (const auto& [begin, end] : credential_fields(text)) {
    add_value(text.substr(begin, end - begin));
    // The user of a URL stands before its password.
    if (const std::size_t slash = text.rfind('/', begin); text.substr(end).starts_with('@') && slash < begin)
      add_name(text.substr(slash + 1, begin - slash - 2));
  }
}

std::pair<std::string, std::size_t> Secrets::value_at(std::string_view text) const {
  std::pair<std::string, std::size_t> found;
  const std::string_view start = text.substr(0, kRecurringSizeMin);
  if (start.size() < kRecurringSizeMin) return found;
  for (auto it = values_.lower_bound(start); it != values_.end() && it->first.starts_with(start); ++it) {
    const auto size = static_cast<std::size_t>(std::ranges::mismatch(text, it->first).in1 - text.begin());
    // An excerpt can end within a value.
    const bool is_match = size == it->first.size() || text.substr(size).starts_with("...");
    if (is_match && size > found.second && !names_.contains(it->first))
      found = {fmt::format("{}{}", kSecretMask, it->second), size};
  }
  return found;
}

std::string Secrets::mask_values(std::string_view text) const {
  std::string masked(values_.empty() ? text : "");
  for (std::size_t at = 0; !values_.empty() && at < text.size();) {
    const auto [replacement, size] = value_at(text.substr(at));
    masked += size == 0 ? text.substr(at, 1) : replacement;
    at += std::max<std::size_t>(size, 1);
  }
  return masked;
}

std::string Secrets::mask(std::string_view text) const {
  const std::string masked = mask_values(text);
  std::string result;
  std::size_t copied = 0;
  for (const auto& [begin, end] : credential_fields(masked)) {
    result.append(masked, copied, begin - copied).append(kSecretMask);
    copied = end;
  }
  return result.append(masked, copied);
}

std::vector<std::string> Secrets::values() const {
  std::vector<std::string> ordered(values_.size());
  for (const auto& [value, number] : values_) ordered[number - 1] = names_.contains(value) ? "" : value;
  return ordered;
}

}  // namespace pawl::sim
