#pragma once
// The TLS settings of a node or a client.

#include <cstdint>
#include <string>

namespace pawl::real::tls {

/// Paths of PEM files. A client may have only `ca`.
struct Files {
  std::string cert;
  std::string key;
  std::string ca;
  bool operator==(const Files&) const = default;
};

/// Nodes in adjacent modes work together, and so do Allow and a node without TLS.
enum class Mode : std::uint8_t {
  Allow,    ///< accepts TLS and plain text; connects in plain text
  Prefer,   ///< accepts both; connects with TLS
  Require,  ///< TLS only
};

struct Options {
  Files files;
  Mode mode = Mode::Require;
  bool requires_client_certificate = false;
  bool operator==(const Options&) const = default;
};

/// From the verified certificate of the other side; empty without one.
struct Identity {
  std::string common_name;
  bool is_node = false;
  /// "IP:PORT", also without a certificate. Only the HTTP ports set it.
  std::string address{};
};

class Credentials;

}  // namespace pawl::real::tls
