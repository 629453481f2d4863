#include "real/edges/http/http2_options.h"

#include <array>
#include <cstdint>

#include "core/base/check.h"

namespace pawl::real::http {
namespace {

constexpr std::int32_t kStreamWindowBytes = 1 << 20;
constexpr std::int32_t kConnectionWindowBytes = 8 << 20;
/// nghttp2 ends the connection at a larger header field. Clients that know this size fail only their call.
constexpr std::uint32_t kHeaderListBytes = 64U << 10U;

void set_limits(nghttp2_option* options) {
  // Exceeding any of these limits ends the connection with all its calls, so ordinary clients must not reach
  // them. By default that happens after 1,000 canceled calls.
  constexpr std::uint64_t kUnlimited = UINT32_MAX;
  nghttp2_option_set_stream_reset_rate_limit(options, kUnlimited, kUnlimited);
  // Input pauses before this many pings or settings wait for their acknowledgement.
  nghttp2_option_set_max_outbound_ack(options, 2 * kQueuedFramesMax);
  // Headers of up to half a megabyte get 431.
  nghttp2_option_set_max_continuations(options, 32);
  // Fewer than ten settings are defined.
  nghttp2_option_set_max_settings(options, 32);

  // Responses have few distinct headers, and these stay under 3 KiB.
  nghttp2_option_set_max_deflate_dynamic_table_size(options, 4096);
  nghttp2_option_set_max_send_header_block_length(options, 16U << 10U);
}

void set_behavior(nghttp2_option* options) {
  nghttp2_option_set_no_closed_streams(options, 1);
  nghttp2_option_set_no_auto_window_update(options, 1);
  nghttp2_option_set_no_auto_ping_ack(options, 0);
  nghttp2_option_set_no_recv_client_magic(options, 0);
  // Some of etcd's clients send a URL or a list of endpoints as :authority, which nghttp2 would refuse. Its
  // other checks of headers matter only to a proxy.
  nghttp2_option_set_no_http_messaging(options, 1);
}

}  // namespace

nghttp2_session* new_http2_server(const nghttp2_session_callbacks& callbacks, void* owner,
                                  const Settings& settings) {
  nghttp2_option* options = nullptr;
  nghttp2_option_new(&options);
  PAWL_CHECK(options != nullptr);
  set_limits(options);
  set_behavior(options);
  nghttp2_session* session = nullptr;
  nghttp2_session_server_new2(&session, &callbacks, owner, options);
  nghttp2_option_del(options);
  PAWL_CHECK(session != nullptr);

  const auto entries = std::to_array<nghttp2_settings_entry>({
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, settings.streams_max},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kStreamWindowBytes},
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, kHeaderListBytes},
  });
  const bool is_submitted =
      nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, entries.data(), entries.size()) == 0 &&
      nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, kConnectionWindowBytes) == 0;
  PAWL_CHECK(is_submitted);
  return session;
}

}  // namespace pawl::real::http
