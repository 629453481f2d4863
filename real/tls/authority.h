#pragma once
// Creates certificates with ECDSA P-256 keys.

#include <expected>
#include <string>
#include <vector>

namespace pawl::real::tls {

/// A certificate and its private key, as PEM.
struct KeyPair {
  std::string cert;
  std::string key;
};

/// Whether it is an IP address or a DNS name, which may start with "*.".
bool is_certificate_host(const std::string& host);

std::expected<KeyPair, std::string> create_authority(int days);

/// A node certificate for `hosts`, or a client certificate if there are none. It does not outlive the CA.
std::expected<KeyPair, std::string> issue_certificate(const KeyPair& authority, const std::string& name,
                                                      const std::vector<std::string>& hosts, int days);

}  // namespace pawl::real::tls
