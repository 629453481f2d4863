#pragma once
// The password or token that a client process sends with its calls.

#include <grpcpp/client_context.h>

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace pawl::real::api {

inline constexpr const char* kAuthorizationHeader = "authorization";

/// `user` is empty with a token. Call before any thread makes calls. The default comes from PAWL_TOKEN, or
/// else from PAWL_USER and PAWL_PASSWORD.
void set_credentials(const std::string& user, const std::string& secret);
/// Returns the password or token as it is now, or nothing if that cannot be read. Called on any thread.
using SecretSource = std::function<std::optional<std::string>()>;
/// Lets reread_authorization() follow a change of the secret. Call before any thread makes calls.
void set_secret_source(std::string user, SecretSource source);
/// The header for the source's current secret. Nothing without a source, or if it has no secret.
std::optional<std::string> reread_authorization();
/// Empty without a login.
const std::string& authorization_header();
void add_credentials(grpc::ClientContext& context);

/// Stands for --insecure, as PAWL_INSECURE=1 does. Call before any thread makes calls.
void allow_cleartext();
bool is_cleartext_allowed();
/// Refuses a "host:port" beyond loopback as the destination of a secret without TLS, unless that is allowed.
std::expected<void, std::string> check_cleartext(const std::vector<std::string>& addresses);
/// Refuses an address to which the login of the process would travel in the clear.
std::expected<void, std::string> check_login(const std::vector<std::string>& addresses);

/// Empty if the variable is not set.
std::string environment_text(const char* name);

}  // namespace pawl::real::api
