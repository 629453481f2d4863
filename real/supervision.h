#pragma once
// How pawld talks to a service manager or a test fixture: the reload signal, readiness and the parent's end.

#include <boost/asio/signal_set.hpp>
#include <functional>
#include <map>
#include <string>

#include "real/base/log.h"

namespace pawl::real {

/// Keeps a SIGHUP pending until follow_hangups(). Call it before any thread starts.
void defer_hangups();

/// Calls `then` after each SIGHUP, including a deferred one.
void follow_hangups(boost::asio::signal_set& hangups, const std::function<void()>& then);

/// Tells systemd that startup is complete, if NOTIFY_SOCKET is set; see sd_notify(3).
void notify_started(const Log& log);

/// Writes them to standard output as one JSON object on one line.
void print_endpoints(const std::map<std::string, std::string>& endpoints);

/// Sends this process SIGTERM once its standard input has ended.
void stop_on_end_of_input();

}  // namespace pawl::real
