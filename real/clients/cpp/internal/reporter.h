#pragma once
// Tells the application about its connection, through its log and its hook. Thread-safe.

#include <deque>
#include <mutex>
#include <optional>
#include <string>

#include "real/clients/cpp/options.h"

namespace pawl::client {

class Reporter {
 public:
  explicit Reporter(const ClientOptions& options) : log_(options.log), hook_(options.on_connection_state) {}

  void log(ClientLogLevel level, const std::string& message) const;
  /// Reports the state if `connected` has changed. Changes arrive in order, even if the hook calls the
  /// client.
  void note(ConnectionState state);

 private:
  void deliver(const ConnectionState& state) const;

  decltype(ClientOptions::log) log_;
  decltype(ClientOptions::on_connection_state) hook_;
  std::mutex mutex_;
  std::optional<bool> connected_;
  /// The first is being delivered.
  std::deque<ConnectionState> changes_;
};

}  // namespace pawl::client
