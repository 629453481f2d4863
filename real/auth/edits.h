#pragma once
// Changes to the policy's records. After an error, discard the editor.

#include "real/auth/decision.h"

namespace pawl::real::auth {

class Editor {
 public:
  explicit Editor(const Policy& policy) : policy_(policy), records_(policy.records) {}

  void set_enabled(bool is_enabled);
  void add_user(const std::string& user);
  void delete_user(const std::string& user);
  /// An empty hash removes the password.
  void set_password(const std::string& user, const std::string& hash);
  void grant_role(const std::string& user, const std::string& role);
  void revoke_role(const std::string& user, const std::string& role);
  /// Returns the token.
  std::string add_token(const std::string& user, const std::string& label);
  void delete_token(const std::string& user, const std::string& label);
  void add_role(const std::string& role);
  void delete_role(const std::string& role);
  /// `rights` are separated by commas.
  void set_rights(const std::string& role, const std::string& rights, const std::string& space,
                  const std::string& prefix, bool are_granted);

  /// The writes that make the change, or the first error. Refuses to leave no administrator who can log in;
  /// only the caller's certificate is known to exist.
  std::expected<std::vector<machine::Step>, Error> finish(const std::string& certificate_name) const;

 private:
  void require(bool holds, ErrorCode code, std::string detail);
  void require_name(const std::string& name);
  // The prefix of the records of a user or role, which must exist.
  std::string user_path(const std::string& user);
  std::string role_path(const std::string& role);
  void erase_prefix(const std::string& prefix);

  const Policy& policy_;
  Records records_;
  std::optional<Error> error_;
};

/// Writes `steps` if the policy has not changed since `timestamp`.
machine::Request policy_change(std::vector<machine::Step> steps, std::uint64_t timestamp);

/// Gives a cluster that has never had a policy an administrator of this name, and turns access control on.
std::expected<machine::Request, Error> first_policy(const std::string& admin);

}  // namespace pawl::real::auth
