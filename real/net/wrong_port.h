#pragma once
// Tells a gRPC or REST client that it has reached a port that speaks no HTTP, so that it fails at once
// instead of retrying until its deadline. Bytes in, bytes out.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct nghttp2_session;

namespace pawl::real {

/// The client libraries look for the start of this text. `flag` is the one that opens the port.
std::string wrong_port_message(std::string_view flag);

class WrongPort {
 public:
  /// Whether a connection that starts with these bytes speaks that version.
  static bool is_http1(std::string_view first_bytes);
  static bool is_http2(std::string_view first_bytes);

  WrongPort(std::string_view flag, bool is_http2);
  WrongPort(const WrongPort&) = delete;
  WrongPort& operator=(const WrongPort&) = delete;

  /// Takes all of the connection's bytes, from the first. Returns what to send, or nothing if the connection
  /// must be closed. Otherwise the client closes it, because a reset could destroy the response.
  std::optional<std::string> receive(std::string_view bytes);

 private:
  void refuse_call(int stream);

  std::string message_;
  /// Null for HTTP/1.
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> session_;
  bool has_responded_ = false;
};

}  // namespace pawl::real
