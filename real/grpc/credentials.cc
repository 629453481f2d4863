#include "real/grpc/credentials.h"

#include <absl/strings/escaping.h>

#include <cstdlib>
#include <utility>

#include "core/base/address.h"
#include "real/grpc/channel.h"

namespace pawl::real::api {
namespace {

/// Tokens are encoded too, because gRPC aborts on a header that is not printable.
std::string basic_authorization(const std::string& user, const std::string& secret) {
  return user.empty() && secret.empty() ? "" : "Basic " + absl::Base64Escape(user + ":" + secret);
}

std::string& process_authorization() {
  static std::string header =
      environment_text("PAWL_TOKEN").empty()
          ? basic_authorization(environment_text("PAWL_USER"), environment_text("PAWL_PASSWORD"))
          : basic_authorization("", environment_text("PAWL_TOKEN"));
  return header;
}

struct ChangingLogin {
  std::string user;
  SecretSource source;
};

ChangingLogin& changing_login() {
  static ChangingLogin login;
  return login;
}

bool& allows_cleartext() {
  static bool allows = environment_text("PAWL_INSECURE") == "1";
  return allows;
}

}  // namespace

void allow_cleartext() { allows_cleartext() = true; }
bool is_cleartext_allowed() { return allows_cleartext(); }

std::expected<void, std::string> check_cleartext(const std::vector<std::string>& addresses) {
  if (allows_cleartext()) return {};
  for (const std::string& address : addresses)
    if (const auto parsed = parse_address(address); !parsed || !is_loopback(*parsed))
      return std::unexpected("the password or token would go to " + address +
                             " in the clear: use TLS, or on a trusted network pass --insecure (or set "
                             "PAWL_INSECURE=1)");
  return {};
}

std::expected<void, std::string> check_login(const std::vector<std::string>& addresses) {
  if (process_authorization().empty() || channel_tls()) return {};
  return check_cleartext(addresses);
}

std::string environment_text(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

void set_credentials(const std::string& user, const std::string& secret) {
  process_authorization() = basic_authorization(user, secret);
}

void set_secret_source(std::string user, SecretSource source) {
  changing_login() = {std::move(user), std::move(source)};
}

std::optional<std::string> reread_authorization() {
  const ChangingLogin& login = changing_login();
  const auto secret = login.source ? login.source() : std::nullopt;
  return secret ? std::optional(basic_authorization(login.user, *secret)) : std::nullopt;
}

const std::string& authorization_header() { return process_authorization(); }

void add_credentials(grpc::ClientContext& context) {
  if (!process_authorization().empty()) context.AddMetadata(kAuthorizationHeader, process_authorization());
}

}  // namespace pawl::real::api
