#pragma once
// How pawld talks to a service manager: the reload signal and the readiness notice.

#include <boost/asio/signal_set.hpp>
#include <functional>

#include "real/base/log.h"

namespace pawl::real {

/// Keeps a SIGHUP pending until follow_hangups(). Call it before any thread starts.
void defer_hangups();

/// Calls `then` after each SIGHUP, including a deferred one.
void follow_hangups(boost::asio::signal_set& hangups, const std::function<void()>& then);

/// Tells systemd that startup is complete, if NOTIFY_SOCKET is set; see sd_notify(3).
void notify_started(const Log& log);

}  // namespace pawl::real
