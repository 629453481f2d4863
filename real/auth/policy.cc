#include "real/auth/policy.h"

#include <algorithm>
#include <utility>

namespace pawl::real::auth {
namespace {

std::string take_segment(std::string_view& path) {
  std::string segment(path.substr(0, path.find('/')));
  path.remove_prefix(std::min(segment.size() + 1, path.size()));
  return segment;
}

void read_role_record(std::string_view path, std::vector<Grant>& grants) {
  const auto right = parse_right(take_segment(path));
  std::string space = take_segment(path);
  if (right) grants.push_back({*right, std::move(space), std::string(path)});
}

void read_user_record(std::string_view path, const std::string& value, User& user) {
  const std::string kind = take_segment(path);
  if (kind.empty()) user.salt = value;
  if (kind == "password") user.password_hash = value;
  if (kind == "roles") user.roles.emplace_back(path);
  if (kind == "tokens") user.tokens.emplace(path, value);
}

}  // namespace

std::optional<Right> parse_right(std::string_view name) {
  for (std::size_t i = 0; i < kRightNames.size(); ++i)
    if (kRightNames[i] == name) return static_cast<Right>(i);
  return std::nullopt;
}

bool User::is_admin() const {
  return grants.any([admin = admin_grant()](const Grant& it) { return it == admin; });
}

Policy derive_policy(Records records, std::uint64_t revision) {
  Policy policy{.revision = revision, .records = std::move(records)};
  policy.is_enabled = policy.records.contains(kEnabledRecord);
  policy.roles[kAdminRole] = {admin_grant()};
  std::map<std::string, User> users;
  for (const auto& [key, value] : policy.records) {
    std::string_view path = key;
    const std::string table = take_segment(path);
    const std::string name = take_segment(path);
    if (table == "roles") read_role_record(path, policy.roles[name]);
    if (table == "users") read_user_record(path, value, users[name]);
  }
  std::map<std::string, Grants::OfRole> shared_grants;
  for (const auto& [role, grants] : policy.roles)
    shared_grants.emplace(role, std::make_shared<const std::vector<Grant>>(grants));
  for (auto& [name, user] : users) {
    user.name = name;
    for (const std::string& role : user.roles)
      if (const auto found = shared_grants.find(role); found != shared_grants.end())
        user.grants.add(found->second);
    const auto shared = std::make_shared<const User>(std::move(user));
    policy.users.emplace(name, shared);
    for (const auto& [label, hash] : shared->tokens) policy.users_by_token_hash.emplace(hash, shared);
  }
  return policy;
}

}  // namespace pawl::real::auth
