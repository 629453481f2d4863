#pragma once
// Making and hashing passwords and tokens.

#include <optional>
#include <string>
#include <string_view>

namespace pawl::real::auth {

inline constexpr std::size_t kPasswordBytesMin = 8;
inline constexpr std::size_t kPasswordBytesMax = 1024;

/// 192 random bits, in hexadecimal.
std::string random_secret();
std::string sha256_hex(std::string_view text);

// Both take tens of milliseconds, and return nothing if memory runs out.
std::optional<std::string> hash_password(std::string_view password);
/// An empty hash matches no password, and takes as long as any other.
std::optional<bool> verify_password(const std::string& hash, std::string_view password);

}  // namespace pawl::real::auth
