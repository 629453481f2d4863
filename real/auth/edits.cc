#include "real/auth/edits.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/machine/store/operations.h"
#include "real/auth/secrets.h"

namespace pawl::real::auth {
namespace {

/// Every node derives the whole policy on its loop after each change.
constexpr std::size_t kRecordsMax = 10000;
constexpr std::size_t kGrantPrefixBytesMax = 1024;
constexpr std::size_t kIdentifierBytesMax = 128;

bool is_identifier(std::string_view name, std::string_view punctuation) {
  return name.size() <= kIdentifierBytesMax && std::ranges::all_of(name, [&](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) || punctuation.contains(c);
         });
}

bool locks_everybody_out(const Policy& policy, const std::string& certificate_name) {
  return policy.is_enabled && std::ranges::none_of(policy.users, [&](const auto& entry) {
           const User& user = *entry.second;
           return user.is_admin() &&
                  (!user.password_hash.empty() || !user.tokens.empty() || user.name == certificate_name);
         });
}

}  // namespace

void Editor::require(bool holds, ErrorCode code, std::string detail) {
  if (!holds && !error_) error_ = {code, std::move(detail)};
}

void Editor::require_name(const std::string& name) {
  require(!name.empty() && is_identifier(name, "_.@-"), ErrorCode::InvalidArgument,
          "the name of a user, role or token must be 1 to 128 letters, digits or characters from _.@-");
}

std::string Editor::user_path(const std::string& user) {
  require_name(user);
  std::string path = "users/" + user + "/";
  require(records_.contains(path), ErrorCode::NotFound, "there is no user " + user);
  return path;
}

std::string Editor::role_path(const std::string& role) {
  require_name(role);
  require(role != kAdminRole, ErrorCode::InvalidArgument, "the role admin is built in and cannot be changed");
  require(policy_.roles.contains(role), ErrorCode::NotFound, "there is no role " + role);
  return "roles/" + role + "/";
}

void Editor::erase_prefix(const std::string& prefix) {
  std::erase_if(records_, [&](const auto& record) { return record.first.starts_with(prefix); });
}

void Editor::set_enabled(bool is_enabled) {
  records_.erase(kEnabledRecord);
  if (is_enabled) records_.try_emplace(kEnabledRecord);
}

void Editor::add_user(const std::string& user) {
  require_name(user);
  require(records_.emplace("users/" + user + "/", random_secret()).second, ErrorCode::AlreadyExists,
          "the user " + user + " already exists");
}

void Editor::delete_user(const std::string& user) { erase_prefix(user_path(user)); }

void Editor::set_password(const std::string& user, const std::string& hash) {
  const std::string key = user_path(user) + "password";
  records_.erase(key);
  if (!hash.empty()) records_.emplace(key, hash);
}

void Editor::grant_role(const std::string& user, const std::string& role) {
  require_name(role);
  require(policy_.roles.contains(role), ErrorCode::NotFound, "there is no role " + role);
  records_.try_emplace(user_path(user) + "roles/" + role);
}

void Editor::revoke_role(const std::string& user, const std::string& role) {
  require_name(role);
  require(records_.erase(user_path(user) + "roles/" + role) > 0, ErrorCode::NotFound,
          fmt::format("the user {} does not have the role {}", user, role));
}

std::string Editor::add_token(const std::string& user, const std::string& label) {
  require_name(label);
  std::string token = "pawl_" + random_secret();
  require(records_.emplace(user_path(user) + "tokens/" + label, sha256_hex(token)).second,
          ErrorCode::AlreadyExists, "the user already has a token with this label");
  return token;
}

void Editor::delete_token(const std::string& user, const std::string& label) {
  require(records_.erase(user_path(user) + "tokens/" + label) > 0, ErrorCode::NotFound,
          "the user has no token with this label");
}

void Editor::add_role(const std::string& role) {
  require_name(role);
  require(!policy_.roles.contains(role), ErrorCode::AlreadyExists, "the role " + role + " already exists");
  records_.try_emplace("roles/" + role + "/");
}

void Editor::delete_role(const std::string& role) {
  erase_prefix(role_path(role));
  for (const auto& [name, user] : policy_.users) records_.erase(fmt::format("users/{}/roles/{}", name, role));
}

void Editor::set_rights(const std::string& role, const std::string& rights, const std::string& space,
                        const std::string& prefix, bool are_granted) {
  const std::string path = role_path(role);
  require(space == kAllSpaces || (is_identifier(space, "_.:-") && space != kPolicySpace),
          ErrorCode::InvalidArgument, "the space must be a valid space name, or * for all spaces");
  require(prefix.size() <= kGrantPrefixBytesMax, ErrorCode::InvalidArgument, "the prefix exceeds 1024 bytes");
  for (const auto word : absl::StrSplit(rights, ',')) {
    const std::string right(word);
    require(parse_right(right).has_value(), ErrorCode::InvalidArgument,
            "the rights are read, write, allocate, lock, admin and backup, separated by commas");
    require(parse_right(right) != Right::Backup || (space == kAllSpaces && prefix.empty()),
            ErrorCode::InvalidArgument,
            "a backup holds all data, so the backup right needs the empty prefix and the space *");
    if (error_) return;
    const std::string key = fmt::format("{}{}/{}/{}", path, right, space, prefix);
    if (are_granted) {
      records_.try_emplace(key);
    } else {
      require(records_.erase(key) > 0, ErrorCode::NotFound,
              fmt::format("the role {} has no {} right on exactly this space and prefix", role, right));
    }
  }
}

std::expected<std::vector<machine::Step>, Error> Editor::finish(const std::string& certificate_name) const {
  if (error_) return std::unexpected(*error_);
  if (records_.size() > kRecordsMax)
    return std::unexpected(
        Error{ErrorCode::Exhausted, "at most 10000 users, passwords, tokens, roles and grants can exist"});
  if (locks_everybody_out(derive_policy(records_, 0), certificate_name))
    return std::unexpected(
        Error{ErrorCode::InvalidArgument, "this would leave no administrator who can log in"});
  const std::string space(kPolicySpace);
  std::vector<machine::Step> steps;
  for (const auto& [key, value] : policy_.records)
    if (!records_.contains(key))
      steps.emplace_back(store::operation({store::DeleteKeyRequest{.space = space, .key = key}}));
  for (const auto& [key, value] : records_) {
    const auto old = policy_.records.find(key);
    if (old == policy_.records.end() || old->second != value)
      steps.emplace_back(
          store::operation({store::SetKeyRequest{.space = space, .key = key, .value = Bytes(value)}}));
  }
  return steps;
}

machine::Request policy_change(std::vector<machine::Step> steps, std::uint64_t timestamp) {
  const store::KeyCompare unchanged{.space = std::string(kPolicySpace),
                                    .start = std::string(1, '\0'),
                                    .target = store::Target::UnchangedSince,
                                    .number = static_cast<std::int64_t>(timestamp)};
  return {{}, machine::Transaction{{store::condition(unchanged)}, std::move(steps)}};
}

std::expected<machine::Request, Error> first_policy(const std::string& admin) {
  const Policy empty = derive_policy({}, 0);
  Editor editor(empty);
  editor.add_user(admin);
  editor.grant_role(admin, kAdminRole);
  editor.set_enabled(true);
  auto steps = editor.finish(admin);
  if (!steps) return std::unexpected(steps.error());
  return policy_change(*std::move(steps), 1);
}

}  // namespace pawl::real::auth
