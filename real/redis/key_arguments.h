#pragma once
// Numbers and options of the key commands, with the syntax and error messages of Redis. Pure.

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace pawl::real::resp {

using Words = std::span<const std::string_view>;

inline constexpr const char* kSyntaxError = "ERR syntax error";
inline constexpr const char* kNotAnInteger = "ERR value is not an integer or out of range";

/// Unlike read_integer(), refuses leading zeros and "-0".
std::optional<std::int64_t> read_canonical_integer(std::string_view text);

enum class TimeForm : std::uint8_t { Seconds, Milliseconds, UnixSeconds, UnixMilliseconds };

constexpr bool is_unix_time(TimeForm form) {
  return form == TimeForm::UnixSeconds || form == TimeForm::UnixMilliseconds;
}
constexpr std::int64_t unit_ms(TimeForm form) {
  return form == TimeForm::Seconds || form == TimeForm::UnixSeconds ? 1000 : 1;
}

/// At most one field is not 0.
struct Expiry {
  std::uint64_t ttl_ms = 0;
  std::uint64_t at_ms = 0;
};

enum class NonPositive : std::uint8_t { Refuse, ExpireNow };

/// Reads `words[at]`.
std::expected<Expiry, std::string> read_expiry(Words words, std::size_t at, TimeForm form, NonPositive rule);

/// IFEQ or IFNE.
struct ValueTest {
  std::string_view value;
  bool must_differ = false;
};
/// Whether the option is followed by a value or digest to compare with.
bool is_value_test(std::string_view word);
/// None if the option is not a value test.
std::expected<std::optional<ValueTest>, std::string> read_value_test(std::string_view option,
                                                                     std::string_view value);

/// The options of SET, MSETEX and GETEX.
struct ValueOptions {
  bool if_absent = false;
  bool if_present = false;
  bool get = false;
  bool keep_ttl = false;
  bool persist = false;
  Expiry expiry{};
  /// Only for SET. It points into the command's words.
  std::optional<ValueTest> test{};
};
std::expected<ValueOptions, std::string> read_set_options(Words words);
std::expected<ValueOptions, std::string> read_getex_options(Words words);
/// The options begin at `words[at]`.
std::expected<ValueOptions, std::string> read_msetex_options(Words words, std::size_t at);

/// NX, XX, GT and LT of the EXPIRE family.
struct ExpireOptions {
  bool if_no_ttl = false;
  bool if_ttl = false;
  bool if_longer = false;
  bool if_shorter = false;
};
std::expected<ExpireOptions, std::string> read_expire_options(Words words);

}  // namespace pawl::real::resp
