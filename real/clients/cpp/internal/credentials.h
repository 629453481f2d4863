#pragma once
// A client's certificates and its password or token, as last read from their files.

#include <string>

#include "real/clients/cpp/options.h"
#include "real/clients/cpp/result.h"

namespace pawl::client {

struct Credentials {
  struct Pem {
    std::string ca;
    std::string cert;
    std::string key;
    bool operator==(const Pem&) const = default;
  };

  Pem pem;
  /// The header of that name; empty without a login.
  std::string authorization;
  bool operator==(const Credentials&) const = default;
};

/// Validates the options. A file that is missing or empty is an error.
ClientResult<Credentials> read_credentials(const ClientOptions& options);

/// Refuses a "host:port" to which a password or token would travel in the clear.
ClientResult<void> check_destination(const ClientOptions& options, const std::string& address);

}  // namespace pawl::client
