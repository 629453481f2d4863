#pragma once
// The limits and settings of an nghttp2 server session. None is left to the library's default.

#include <nghttp2/nghttp2.h>

#include <cstddef>

#include "real/edges/http/settings.h"

namespace pawl::real::http {

/// The owner of a session must pause its input while the client leaves this many frames unread.
inline constexpr std::size_t kQueuedFramesMax = 4096;

/// The session has submitted its SETTINGS. Its owner acknowledges data itself, and bounds the work that
/// resets cause.
nghttp2_session* new_http2_server(const nghttp2_session_callbacks& callbacks, void* owner,
                                  const Settings& settings);

}  // namespace pawl::real::http
