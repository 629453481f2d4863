#include "real/redis/key_arguments.h"

#include <initializer_list>
#include <utility>

#include "real/redis/commands.h"

namespace pawl::real::resp {
namespace {

template <class Options>
using FlagWords = std::initializer_list<std::pair<std::string_view, bool Options::*>>;

template <class Options>
bool set_flag(Options& options, std::string_view word, FlagWords<Options> flags) {
  for (const auto& [name, flag] : flags) {
    if (!is_word(word, name)) continue;
    options.*flag = true;
    return true;
  }
  return false;
}

std::optional<TimeForm> time_form_of(std::string_view word) {
  if (is_word(word, "EX")) return TimeForm::Seconds;
  if (is_word(word, "PX")) return TimeForm::Milliseconds;
  if (is_word(word, "EXAT")) return TimeForm::UnixSeconds;
  if (is_word(word, "PXAT")) return TimeForm::UnixMilliseconds;
  return std::nullopt;
}

/// An option may be repeated; the last time counts.
std::expected<ValueOptions, std::string> read_value_options(Words words, std::size_t at,
                                                            FlagWords<ValueOptions> flags) {
  ValueOptions options;
  std::optional<TimeForm> form;
  std::size_t time_at = 0;
  for (; at < words.size(); ++at) {
    if (set_flag(options, words[at], flags)) continue;
    if (at + 1 < words.size() && is_word(words[0], "SET") && is_value_test(words[at])) {
      const auto test = read_value_test(words[at], words[at + 1]);
      if (!test) return std::unexpected(test.error());
      if (options.test && options.test->must_differ != (*test)->must_differ)
        return std::unexpected(kSyntaxError);
      options.test = *test;
      ++at;
      continue;
    }
    const auto given = time_form_of(words[at]);
    if (!given || (form && form != given) || at + 1 == words.size()) return std::unexpected(kSyntaxError);
    form = given;
    time_at = ++at;
  }
  if (int{options.if_absent} + int{options.if_present} + int{options.test.has_value()} > 1)
    return std::unexpected(kSyntaxError);
  if (!form) return options;
  if (options.keep_ttl || options.persist) return std::unexpected(kSyntaxError);
  const auto expiry = read_expiry(words, time_at, *form, NonPositive::Refuse);
  if (!expiry) return std::unexpected(expiry.error());
  options.expiry = *expiry;
  return options;
}

}  // namespace

std::optional<std::int64_t> read_canonical_integer(std::string_view text) {
  if (text != "0" && (text.starts_with('0') || text.starts_with("-0"))) return std::nullopt;
  return read_integer(text);
}

std::expected<Expiry, std::string> read_expiry(Words words, std::size_t at, TimeForm form, NonPositive rule) {
  constexpr std::int64_t kCenturyMs = 3'155'760'000'000;
  const auto number = read_canonical_integer(words[at]);
  if (!number) return std::unexpected(kNotAnInteger);
  std::int64_t ms = 0;
  const bool is_too_far =
      __builtin_mul_overflow(*number, unit_ms(form), &ms) || (!is_unix_time(form) && ms > kCenturyMs);
  if (is_too_far || (ms <= 0 && rule == NonPositive::Refuse))
    return std::unexpected("ERR invalid expire time in '" + lower(words[0]) + "' command");
  if (ms <= 0) return Expiry{.at_ms = 1};
  const auto time = static_cast<std::uint64_t>(ms);
  return is_unix_time(form) ? Expiry{.at_ms = time} : Expiry{.ttl_ms = time};
}

bool is_value_test(std::string_view word) {
  return is_word(word, "IFEQ") || is_word(word, "IFNE") || is_word(word, "IFDEQ") || is_word(word, "IFDNE");
}

std::expected<std::optional<ValueTest>, std::string> read_value_test(std::string_view option,
                                                                     std::string_view value) {
  if (is_word(option, "IFEQ") || is_word(option, "IFNE")) return ValueTest{value, is_word(option, "IFNE")};
  if (!is_value_test(option)) return std::nullopt;
  return std::unexpected("ERR digests are not supported: compare the value with IFEQ or IFNE");
}

std::expected<ValueOptions, std::string> read_set_options(Words words) {
  return read_value_options(words, 3,
                            {{"NX", &ValueOptions::if_absent},
                             {"XX", &ValueOptions::if_present},
                             {"GET", &ValueOptions::get},
                             {"KEEPTTL", &ValueOptions::keep_ttl}});
}

std::expected<ValueOptions, std::string> read_getex_options(Words words) {
  return read_value_options(words, 2, {{"PERSIST", &ValueOptions::persist}});
}

std::expected<ValueOptions, std::string> read_msetex_options(Words words, std::size_t at) {
  return read_value_options(words, at,
                            {{"NX", &ValueOptions::if_absent},
                             {"XX", &ValueOptions::if_present},
                             {"KEEPTTL", &ValueOptions::keep_ttl}});
}

std::expected<ExpireOptions, std::string> read_expire_options(Words words) {
  const FlagWords<ExpireOptions> flags{{"NX", &ExpireOptions::if_no_ttl},
                                       {"XX", &ExpireOptions::if_ttl},
                                       {"GT", &ExpireOptions::if_longer},
                                       {"LT", &ExpireOptions::if_shorter}};
  ExpireOptions options;
  for (const std::string_view word : words.subspan(3))
    if (!set_flag(options, word, flags))
      return std::unexpected("ERR Unsupported option " + std::string(word.substr(0, 64)));
  if (options.if_no_ttl && (options.if_ttl || options.if_longer || options.if_shorter))
    return std::unexpected("ERR NX and XX, GT or LT options at the same time are not compatible");
  if (options.if_longer && options.if_shorter)
    return std::unexpected("ERR GT and LT options at the same time are not compatible");
  return options;
}

}  // namespace pawl::real::resp
