#include "real/grpc/credentials.h"

#include <absl/strings/escaping.h>

#include <cstdlib>
#include <utility>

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

}  // namespace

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
