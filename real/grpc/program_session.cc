#include "real/grpc/program_session.h"

#include <utility>

#include "real/grpc/channel.h"
#include "real/grpc/credentials.h"
#include "real/grpc/plain_mutexes.h"

namespace pawl::real::api {

std::shared_ptr<client::Endpoints> make_endpoints(const std::vector<std::string>& addresses,
                                                  Duration connect_timeout) {
  use_plain_mutexes();
  ClientOptions options{
      .endpoints = addresses, .ordered_endpoints = true, .log = [](ClientLogLevel, const std::string&) {}};
  options.insecure = is_cleartext_allowed();
  client::Credentials credentials{.pem = {}, .authorization = authorization_header()};
  if (const auto context = channel_tls()) {
    options.tls.emplace();
    credentials.pem = {.ca = context->ca_pem, .cert = context->cert_pem, .key = context->key_pem};
  }
  const auto read_again = [pem = credentials.pem]() -> std::optional<client::Credentials> {
    auto header = reread_authorization();
    if (!header) return std::nullopt;
    return client::Credentials{.pem = pem, .authorization = *std::move(header)};
  };
  return std::make_shared<client::Endpoints>(
      options, client::Endpoints::Settings{.credentials = std::move(credentials),
                                           .read_again = read_again,
                                           .connect_timeout = connect_timeout});
}

Session::Session(const Settings& settings)
    : client::Session(make_endpoints(settings.endpoints), client::Routing::Leader, settings.attempt_timeout) {
}

}  // namespace pawl::real::api
