#include "real/auth/secrets.h"

#include <absl/strings/escaping.h>
#include <argon2.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <array>

#include "core/base/check.h"

namespace pawl::real::auth {

std::string random_secret() {
  std::array<unsigned char, 24> bytes{};
  const int status = RAND_bytes(bytes.data(), static_cast<int>(bytes.size()));
  PAWL_CHECK(status == 1);
  return absl::BytesToHexString(std::string(bytes.begin(), bytes.end()));
}

std::string sha256_hex(std::string_view text) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> bytes{};
  const auto* digest = SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), bytes.data());
  PAWL_CHECK(digest != nullptr);
  return absl::BytesToHexString(std::string(bytes.begin(), bytes.end()));
}

std::optional<std::string> hash_password(std::string_view password) {
  constexpr std::uint32_t kPasses = 2;
  constexpr std::uint32_t kMemoryKib = 19 * 1024;
  constexpr std::uint32_t kLanes = 1;
  constexpr std::size_t kHashBytes = 32;
  const std::string salt = random_secret();
  std::array<char, 256> encoded{};
  if (argon2id_hash_encoded(kPasses, kMemoryKib, kLanes, password.data(), password.size(), salt.data(),
                            salt.size(), kHashBytes, encoded.data(), encoded.size()) != ARGON2_OK)
    return std::nullopt;
  return encoded.data();
}

std::optional<bool> verify_password(const std::string& hash, std::string_view password) {
  if (hash.empty()) return hash_password(password) ? std::optional(false) : std::nullopt;
  const int status = argon2id_verify(hash.c_str(), password.data(), password.size());
  if (status == ARGON2_MEMORY_ALLOCATION_ERROR) return std::nullopt;
  return status == ARGON2_OK;
}

}  // namespace pawl::real::auth
