#include "real/net/wrong_port.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "core/base/check.h"

namespace pawl::real {
namespace {

nghttp2_nv field(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

}  // namespace

std::string wrong_port_message(std::string_view flag) {
  return "pawl: this is the port of " + std::string(flag);
}

bool WrongPort::is_http1(std::string_view first_bytes) {
  constexpr std::array kStarts{"GET /", "HEAD /", "POST /", "PUT /", "PATCH /", "DELETE /"};
  return std::ranges::any_of(kStarts, [&](const char* start) { return first_bytes.starts_with(start); });
}

bool WrongPort::is_http2(std::string_view first_bytes) { return first_bytes.starts_with("PRI * HTTP/2.0"); }

WrongPort::WrongPort(std::string_view flag, bool is_http2)
    : message_(wrong_port_message(flag)), session_(nullptr, nghttp2_session_del) {
  if (!is_http2) return;
  nghttp2_session_callbacks* callbacks = nullptr;
  PAWL_CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
  nghttp2_session_callbacks_set_on_frame_recv_callback(
      callbacks, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
        if (frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST)
          static_cast<WrongPort*>(self)->refuse_call(frame->hd.stream_id);
        return 0;
      });
  nghttp2_session* session = nullptr;
  PAWL_CHECK(nghttp2_session_server_new(&session, callbacks, this) == 0);
  nghttp2_session_callbacks_del(callbacks);
  session_.reset(session);
  // This bounds the memory of a client that never ends its calls.
  const nghttp2_settings_entry streams{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, 100};
  PAWL_CHECK(nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, &streams, 1) == 0);
}

void WrongPort::refuse_call(int stream) {
  constexpr std::string_view kUnimplemented = "12";
  const std::array fields{field(":status", "200"), field("content-type", "application/grpc"),
                          field("grpc-status", kUnimplemented), field("grpc-message", message_)};
  nghttp2_submit_response(session_.get(), stream, fields.data(), fields.size(), nullptr);
}

std::optional<std::string> WrongPort::receive(std::string_view bytes) {
  if (!session_) {
    if (std::exchange(has_responded_, true)) return "";
    return "HTTP/1.1 421 Misdirected Request\r\nConnection: close\r\nContent-Type: text/plain\r\n"
           "Content-Length: " +
           std::to_string(message_.size() + 1) + "\r\n\r\n" + message_ + '\n';
  }
  const auto* input = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (nghttp2_session_want_read(session_.get()) == 0 ||
      nghttp2_session_mem_recv(session_.get(), input, bytes.size()) < 0)
    return std::nullopt;
  std::string output;
  const std::uint8_t* part = nullptr;
  for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_.get(), &part)) > 0;)
    output.append(reinterpret_cast<const char*>(part), static_cast<std::size_t>(size));
  return output;
}

}  // namespace pawl::real
