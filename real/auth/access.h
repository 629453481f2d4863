#pragma once
// A node's current policy, and who its callers are under that policy. Thread-safe. Without a PolicyFeed,
// access control is off.

#include <atomic>
#include <expected>
#include <functional>
#include <mutex>

#include "real/auth/audit.h"
#include "real/auth/decision.h"
#include "real/auth/passwords.h"

namespace pawl::real::auth {

/// The user is null while access control is off.
using Identity = std::expected<UserPtr, Error>;
using Identified = std::function<void(const Identity&)>;

struct Credentials {
  /// Empty with a token alone.
  std::string user{};
  /// A password or a token. It takes precedence over the certificate.
  std::optional<std::string> secret{};
  std::string certificate_name{};
};

/// Reads an `authorization` header. A malformed one gives credentials that match nobody.
Credentials read_credentials(std::string_view authorization, std::string certificate_name);

/// The credentials of one call, stream or connection, and what Access has found out about them.
class Login {
 public:
  explicit Login(Credentials credentials) : credentials_(std::move(credentials)) {}
  /// Whether earlier requests still wait, which a new one must not overtake.
  bool is_busy() const { return is_busy_; }

 private:
  friend class Access;

  const Credentials credentials_;
  std::atomic<bool> is_busy_ = false;
  // Guarded by the mutex of Access.
  std::string verified_hash_;
  UserPtr user_;
  std::uint64_t user_revision_ = 0;
  std::vector<Identified> waiting_;
};
using LoginPtr = std::shared_ptr<Login>;

/// Which requests wait while the policy is not known to be current. The others are refused at once.
enum class Holding : std::uint8_t { None, Forwarded, All };

Error policy_not_current();

class Access {
 public:
  /// Call before the first publish(). While access control is off, callers then need a client certificate.
  void require_certificates() { requires_certificates_ = true; }
  bool requires_certificates() const { return requires_certificates_; }
  /// Every caller is known to have every right.
  bool is_open() const { return is_open_; }
  /// By the local policy, even if that is outdated.
  bool needs_login() const { return requires_certificates_ || is_enabled_; }
  bool is_current() const;
  /// Changes whenever the policy does, or is confirmed or doubted anew.
  std::uint64_t generation() const { return generation_; }
  std::shared_ptr<const Policy> policy() const;

  /// Waits briefly for a current policy, and authenticates if that is enabled. The callbacks of one login
  /// run in order, on any thread.
  void identify(const LoginPtr& login, Identified done);
  /// Checks the credentials against the local policy, even if that is disabled or outdated.
  void authenticate(const LoginPtr& login, const Identified& done);
  /// As identify() with the local policy, even if that is outdated.
  void identify_locally(const LoginPtr& login, const Identified& done);
  /// As identify() with the local policy, for a login whose password, if any, has been verified.
  Identity recall(Login& login) const;
  /// Decides, logs a denial, and scopes the idempotency key.
  Denial authorize(const Identity& identity, node::Ask& ask, std::string_view address);

  /// Runs `resume` when the policy is current or the wait has timed out. False if requests do not wait now.
  bool hold(std::function<void()> resume);
  Holding holding() const { return holding_; }
  /// Ends all waits, and allows no more.
  void retire();

  Audit& audit() { return audit_; }
  Passwords& passwords() { return passwords_; }
  /// Call before the first publish(). `changed` runs after each change of the generation.
  void on_change(std::function<void()> changed) { changed_ = std::move(changed); }

  // For PolicyFeed.
  void publish(std::shared_ptr<const Policy> policy, Instant valid_until);
  void extend(Instant valid_until) { valid_until_ = valid_until; }
  void set_holding(Holding holding) { holding_ = holding; }
  void release_held(Instant held_before);
  void set_recovery_token(std::string_view token);

 private:
  /// Requires the mutex. Null if the credentials are wrong or need Argon2.
  UserPtr find_user(Login& login) const;
  UserPtr match(const Login& login) const;
  /// The caller's identity while access control is off.
  Identity without_policy(const Login& login) const;
  void resolve(const LoginPtr& login);
  void answer_waiting(const LoginPtr& login, const Identity& identity);

  std::atomic<bool> requires_certificates_ = false;
  std::atomic<bool> is_enabled_ = false;
  std::atomic<bool> is_open_ = true;
  std::atomic<Instant> valid_until_ = kNever;
  std::atomic<std::uint64_t> generation_ = 1;
  std::atomic<Holding> holding_ = Holding::None;
  std::function<void()> changed_;
  Audit audit_;

  mutable std::mutex mutex_;
  std::shared_ptr<const Policy> policy_ = std::make_shared<const Policy>();
  std::deque<std::pair<Instant, std::function<void()>>> held_;
  bool is_retired_ = false;
  std::string recovery_hash_;

  /// Last, because its thread uses the other members.
  Passwords passwords_;
};

}  // namespace pawl::real::auth
