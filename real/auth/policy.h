#pragma once
// Users and roles, derived from the keys of a reserved space. Each fact is a key of its own, so that every
// revocation is a deletion, which a full quota does not refuse:
//
//   enabled
//   roles/ROLE/
//   roles/ROLE/RIGHT/SPACE/PREFIX
//   users/USER/                     a random salt for the user's idempotency keys
//   users/USER/password             an Argon2id hash
//   users/USER/roles/ROLE
//   users/USER/tokens/LABEL         a SHA-256 hash

#include <algorithm>
#include <array>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::real::auth {

/// The number gives the name slot 0, so the space is in group 0, which every node replicates.
inline constexpr std::string_view kPolicySpace = "pawl.auth.12129";
inline constexpr std::string_view kAllSpaces = "*";
inline constexpr const char* kAdminRole = "admin";
inline constexpr const char* kEnabledRecord = "enabled";
/// No record has this key, so deleting it changes nothing.
inline constexpr const char* kAbsentRecord = "absent";

enum class Right : std::uint8_t { Read, Write, Allocate, Lock, Admin, Backup };
inline constexpr std::array<std::string_view, 6> kRightNames{"read", "write", "allocate",
                                                             "lock", "admin", "backup"};

inline std::string_view right_name(Right right) { return kRightNames[static_cast<std::size_t>(right)]; }
std::optional<Right> parse_right(std::string_view name);

struct Grant {
  Right right = Right::Read;
  std::string space{};
  std::string prefix{};
  bool operator==(const Grant&) const = default;
};

/// What makes a user an administrator of the cluster.
inline Grant admin_grant() { return {Right::Admin, std::string(kAllSpaces)}; }

/// The grants of a user's roles, which share them with all other users.
class Grants {
 public:
  using OfRole = std::shared_ptr<const std::vector<Grant>>;

  Grants() = default;
  Grants(std::initializer_list<Grant> grants) : roles_{std::make_shared<const std::vector<Grant>>(grants)} {}
  void add(OfRole role) { roles_.push_back(std::move(role)); }

  bool any(const auto& fits) const {
    return std::ranges::any_of(roles_, [&](const OfRole& it) { return std::ranges::any_of(*it, fits); });
  }

 private:
  std::vector<OfRole> roles_;
};

struct User {
  std::string name{};
  std::string salt{};
  std::string password_hash{};
  std::vector<std::string> roles{};
  /// Hashes by label.
  std::map<std::string, std::string> tokens{};
  Grants grants{};

  bool is_admin() const;
};
using UserPtr = std::shared_ptr<const User>;

using Records = std::map<std::string, std::string>;

struct Policy {
  std::uint64_t revision = 0;
  Records records{};
  bool is_enabled = false;
  std::map<std::string, std::vector<Grant>> roles{};
  std::map<std::string, UserPtr> users{};
  std::map<std::string, UserPtr> users_by_token_hash{};
};

/// Unknown records grant nothing.
Policy derive_policy(Records records, std::uint64_t revision);

}  // namespace pawl::real::auth
