#include "real/auth/access.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>

#include <utility>

#include "real/auth/secrets.h"
#include "real/base/clock.h"

namespace pawl::real::auth {
namespace {

UserPtr user_at(const std::map<std::string, UserPtr>& users, const std::string& key) {
  const auto found = users.find(key);
  return found == users.end() ? nullptr : found->second;
}

/// Does not quote the user name, which may be a misplaced password.
Identity rejection(const Credentials& credentials) {
  const char* reason = "authentication required: send a password, a token or a client certificate";
  if (!credentials.certificate_name.empty()) reason = "no user has the name in the client certificate";
  if (credentials.secret) reason = "the user name, password or token is wrong, or was revoked";
  return std::unexpected(Error{ErrorCode::Unauthenticated, reason});
}

}  // namespace

Credentials read_credentials(std::string_view authorization, std::string certificate_name) {
  Credentials given{.certificate_name = std::move(certificate_name)};
  if (authorization.empty()) return given;
  const std::string scheme =
      absl::AsciiStrToLower(std::string(authorization.substr(0, authorization.find(' '))));
  std::string value(authorization.substr(scheme.size()));
  absl::StripAsciiWhitespace(&value);
  given.secret = scheme == "bearer" ? value : "";
  if (std::string pair; scheme == "basic" && absl::Base64Unescape(value, &pair) && pair.contains(':')) {
    given.user = pair.substr(0, pair.find(':'));
    given.secret = pair.substr(pair.find(':') + 1);
  }
  return given;
}

Error policy_not_current() {
  return {ErrorCode::NotLeader,
          "no leader is known, or this node is still bootstrapping, joining or catching up; retry, or try "
          "another node"};
}

bool Access::is_current() const {
  const Instant until = valid_until_;
  return until == kNever || read_monotonic() < until;
}

std::shared_ptr<const Policy> Access::policy() const {
  const std::lock_guard lock(mutex_);
  return policy_;
}

UserPtr Access::match(const Login& login) const {
  const Credentials& given = login.credentials_;
  if (!given.secret) return user_at(policy_->users, given.certificate_name);
  UserPtr named = user_at(policy_->users, given.user);
  if (named && !login.verified_hash_.empty() && named->password_hash == login.verified_hash_) return named;
  if (given.secret->size() > kPasswordBytesMax) return nullptr;
  const std::string hash = sha256_hex(*given.secret);
  if (hash == recovery_hash_)
    return std::make_shared<const User>(User{.name = "(recovery)", .salt = hash, .grants = {admin_grant()}});
  // Redis clients that have only a password send it as the user "default".
  const UserPtr owner = user_at(policy_->users_by_token_hash, hash);
  return given.user.empty() || given.user == "default" || owner == named ? owner : nullptr;
}

UserPtr Access::find_user(Login& login) const {
  if (std::exchange(login.user_revision_, policy_->revision) != policy_->revision || !login.user_)
    login.user_ = match(login);
  return login.user_;
}

Identity Access::without_policy(const Login& login) const {
  if (!requires_certificates_ || !login.credentials_.certificate_name.empty()) return nullptr;
  return std::unexpected(
      Error{ErrorCode::Unauthenticated,
            "access control is off, so this node requires a client certificate of its CA"});
}

void Access::identify_locally(const LoginPtr& login, const Identified& done) {
  policy()->is_enabled ? authenticate(login, done) : done(without_policy(*login));
}

Identity Access::recall(Login& login) const {
  const std::lock_guard lock(mutex_);
  if (!policy_->is_enabled) return without_policy(login);
  if (UserPtr user = find_user(login)) return user;
  return rejection(login.credentials_);
}

void Access::authenticate(const LoginPtr& login, const Identified& done) {
  const Credentials& given = login->credentials_;
  std::unique_lock lock(mutex_);
  const UserPtr known = find_user(*login);
  const UserPtr named = known ? known : user_at(policy_->users, given.user);
  lock.unlock();
  if (known) return done(known);
  if (!given.secret || given.user.empty()) return done(rejection(given));

  const std::string hash = named ? named->password_hash : "";
  const auto conclude = [this, login, hash, done](Passwords::Verdict verdict) {
    if (verdict == Passwords::Verdict::Throttled)
      return done(std::unexpected(Error{ErrorCode::Overloaded, "too many password attempts; retry later"}));
    if (verdict == Passwords::Verdict::Wrong) return done(rejection(login->credentials_));
    std::unique_lock relock(mutex_);
    login->verified_hash_ = hash;
    // The password may have changed meanwhile.
    const UserPtr user = find_user(*login);
    relock.unlock();
    done(user ? Identity(user) : rejection(login->credentials_));
  };
  if (const auto verdict = passwords_.verify(named ? named->name : "", hash, *given.secret, conclude))
    conclude(*verdict);
}

void Access::identify(const LoginPtr& login, Identified done) {
  std::unique_lock lock(mutex_);
  if (!login->is_busy_ && is_current()) {
    const Identity identity = policy_->is_enabled ? find_user(*login) : without_policy(*login);
    if (!policy_->is_enabled || *identity) {
      lock.unlock();
      return done(identity);
    }
  }
  login->waiting_.push_back(std::move(done));
  if (login->is_busy_.exchange(true)) return;
  lock.unlock();
  if (!hold([this, login] { resolve(login); })) resolve(login);
}

void Access::resolve(const LoginPtr& login) {
  if (!is_current()) return answer_waiting(login, std::unexpected(policy_not_current()));
  identify_locally(login, [this, login](const Identity& identity) { answer_waiting(login, identity); });
}

void Access::answer_waiting(const LoginPtr& login, const Identity& identity) {
  while (true) {
    std::unique_lock lock(mutex_);
    const std::vector<Identified> batch = std::exchange(login->waiting_, {});
    login->is_busy_ = !batch.empty();
    lock.unlock();
    if (batch.empty()) return;
    // A stream can keep this loop going, so a success is not reused.
    Identity latest = identity ? recall(*login) : identity;
    if (!is_current()) latest = std::unexpected(policy_not_current());
    for (const Identified& done : batch) done(latest);
  }
}

Denial Access::authorize(const Identity& identity, node::Ask& ask, std::string_view address) {
  Denial denial = identity ? decide(identity->get(), ask) : identity.error();
  if (denial) {
    audit_.denial(*denial, address);
  } else if (auto* request = std::get_if<machine::Request>(&ask); request != nullptr && *identity) {
    scope_idempotency_key(**identity, *request);
  }
  return denial;
}

bool Access::hold(std::function<void()> resume) {
  const std::lock_guard lock(mutex_);
  if (is_current() || is_retired_ || holding_ == Holding::None) return false;
  held_.emplace_back(read_monotonic(), std::move(resume));
  return true;
}

void Access::release_held(Instant held_before) {
  std::vector<std::function<void()>> due;
  {
    const std::lock_guard lock(mutex_);
    for (; !held_.empty() && held_.front().first < held_before; held_.pop_front())
      due.push_back(std::move(held_.front().second));
  }
  for (const auto& resume : due) resume();
}

void Access::retire() {
  {
    const std::lock_guard lock(mutex_);
    is_retired_ = true;
  }
  release_held(kNever);
}

void Access::publish(std::shared_ptr<const Policy> policy, Instant valid_until) {
  {
    const std::lock_guard lock(mutex_);
    policy_ = std::move(policy);
    valid_until_ = valid_until;
    is_enabled_ = policy_->is_enabled;
    is_open_ = !needs_login() && valid_until == kNever;
    ++generation_;
  }
  if (changed_) changed_();
}

void Access::set_recovery_token(std::string_view token) {
  const std::lock_guard lock(mutex_);
  recovery_hash_ = sha256_hex(token);
}

}  // namespace pawl::real::auth
