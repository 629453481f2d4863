#include "real/edges/etcd/logins.h"

#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <openssl/evp.h>

#include "real/auth/secrets.h"
#include "real/base/clock.h"

namespace pawl::real::etcd {
namespace {

/// A token is etcd.EXPIRY.USER.NONCE.CIPHERTEXT. The key depends on all that precedes the ciphertext.
constexpr std::string_view kTokenPrefix = "etcd.";
constexpr std::int64_t kTokenSeconds = 24 * 3600;
constexpr std::size_t kCachedLoginsMax = 4096;
/// Hides the length of the password.
constexpr std::size_t kPaddingBytes = 64;

std::int64_t unix_seconds() { return read_wall().ns / seconds(1).ns; }

/// AES key wrap (RFC 3394), which also authenticates. Empty on failure.
std::string apply_cipher(const auth::User& user, std::string_view claims, const std::string& input,
                         bool encrypts) {
  const auto bytes = [](const std::string& text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  };
  const std::string key = absl::HexStringToBytes(auth::sha256_hex(fmt::format("{} {}", claims, user.salt)));
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(EVP_CIPHER_CTX_new(),
                                                                               EVP_CIPHER_CTX_free);
  std::vector<unsigned char> output(input.size() + EVP_MAX_BLOCK_LENGTH);
  int size = 0;
  if (!cipher || input.size() < kPaddingBytes ||
      EVP_CipherInit_ex(cipher.get(), EVP_aes_256_wrap(), nullptr, bytes(key), nullptr, encrypts ? 1 : 0) !=
          1 ||
      EVP_CipherUpdate(cipher.get(), output.data(), &size, bytes(input), static_cast<int>(input.size())) !=
          1 ||
      size < 0)
    return {};
  return {output.begin(), output.begin() + size};
}

std::string make_token(const auth::User& user, const std::string& password) {
  const std::string claims = fmt::format("{}{}.{}.{}", kTokenPrefix, unix_seconds() + kTokenSeconds,
                                         absl::WebSafeBase64Escape(user.name), auth::random_secret());
  std::string padded = password + '\1';
  padded.resize((padded.size() / kPaddingBytes + 1) * kPaddingBytes);
  return claims + '.' + absl::WebSafeBase64Escape(apply_cipher(user, claims, padded, true));
}

/// Null if the token is invalid or has expired.
auth::LoginPtr open_token(Backend& backend, const std::string& token) {
  const std::vector<absl::string_view> parts = absl::StrSplit(token, '.');
  std::int64_t expiry = 0;
  if (parts.size() != 5 || !absl::SimpleAtoi(parts[1], &expiry) || expiry < unix_seconds()) return nullptr;
  if (const auto cached = backend.logins.find(token); cached != backend.logins.end()) return cached->second;

  std::string name;
  std::string ciphertext;
  if (!absl::WebSafeBase64Unescape(parts[2], &name) || !absl::WebSafeBase64Unescape(parts[4], &ciphertext))
    return nullptr;
  const auto policy = backend.gateway.access().policy();
  const auto user = policy->users.find(name);
  if (user == policy->users.end()) return nullptr;
  const std::string padded =
      apply_cipher(*user->second, token.substr(0, token.rfind('.')), ciphertext, false);
  if (padded.empty()) return nullptr;
  if (backend.logins.size() >= kCachedLoginsMax) backend.logins.erase(backend.logins.begin());
  return backend.logins[token] = std::make_shared<auth::Login>(
             auth::Credentials{.user = name, .secret = padded.substr(0, padded.rfind('\1'))});
}

auth::LoginPtr login_for(Backend& backend, const Metadata& metadata) {
  std::string token = metadata.token;
  if (token.starts_with("Bearer ")) token.erase(0, token.find(' ') + 1);
  // Without access control only the certificate counts, which the cached login of a token lacks.
  if (token.starts_with(kTokenPrefix) && backend.gateway.access().policy()->is_enabled)
    if (auth::LoginPtr login = open_token(backend, token)) return login;
  if (!token.empty() && !token.contains(' ')) token.insert(0, "Bearer ");
  return std::make_shared<auth::Login>(auth::read_credentials(token, metadata.certificate_name));
}

Task<Status> await_policy(Context& context) {
  const Instant deadline = read_monotonic() + context.timeout;
  while (!context.backend.gateway.access().is_current()) {
    if (context.is_canceled() || context.backend.is_retired || read_monotonic() >= deadline)
      co_return kNoLeader;
    co_await Sleep(context.backend.loop, milliseconds(20));
  }
  co_return kOk;
}

Task<Status> resolve_login(Context& context) {
  auth::Access& access = context.backend.gateway.access();
  auth::Identity identity = access.recall(*context.login);
  if (!identity) {
    Completion<auth::Identity> completion(context.backend.loop);
    access.identify(context.login, completion.callback());
    identity = co_await completion.get();
  }
  if (!identity) {
    access.audit().denial(identity.error(),
                          context.call == nullptr ? "" : context.call->metadata().client_address);
    co_return status_of(identity.error());
  }
  context.user = *identity;
  co_return kOk;
}

}  // namespace

Task<Status> identify(Context& context) {
  if (context.backend.gateway.access().is_open()) {
    context.user = nullptr;
    co_return kOk;
  }
  if (Status status = co_await await_policy(context); !status.ok()) co_return status;
  const Metadata& metadata = context.call->metadata();
  if (!context.login) context.login = login_for(context.backend, metadata);
  const Status status = co_await resolve_login(context);
  if (status.code != Code::Unauthenticated || !metadata.token.empty()) co_return status;
  co_return metadata.certificate_name.empty() ? kNoUser : kPermissionDenied;
}

Task<Status> get_auth_status(Context& context, const pb::AuthStatusRequest& /*request*/,
                             pb::AuthStatusResponse& response) {
  if (Status status = co_await await_policy(context); !status.ok()) co_return status;
  response.set_enabled(context.backend.gateway.access().policy()->is_enabled);
  const store::GetSpaceRequest policy{.space = std::string(auth::kPolicySpace)};
  const machine::Outcome outcome = co_await context.run(policy);
  if (!outcome) co_return status_of(outcome);
  response.set_authrevision(reply_in<store::SpaceReply>(*outcome).revision);
  co_return co_await context.read_revision(*response.mutable_header());
}

Task<Status> authenticate(Context& context, const pb::AuthenticateRequest& request,
                          pb::AuthenticateResponse& response) {
  context.login = std::make_shared<auth::Login>(
      auth::Credentials{.user = request.name(),
                        .secret = request.password(),
                        .certificate_name = context.call->metadata().certificate_name});
  Status status = co_await await_policy(context);
  if (status.ok()) status = co_await resolve_login(context);
  if (status.code == Code::Unauthenticated) co_return kWrongPassword;
  if (!status.ok()) co_return status;
  if (!context.user) co_return kAuthDisabled;
  response.set_token(make_token(*context.user, request.password()));
  co_return co_await context.read_revision(*response.mutable_header());
}

}  // namespace pawl::real::etcd
