#pragma once
// A node's current certificates, shared by all its ports. Safe on any thread.

#include <atomic>
#include <mutex>
#include <utility>

#include "real/base/log.h"
#include "real/tls/context.h"

namespace pawl::real::tls {

class Credentials {
 public:
  Credentials(const Options& options, std::shared_ptr<const Context> context, Log log);

  Mode mode() const { return mode_; }
  bool requires_client_certificate() const { return requires_client_certificate_; }
  const Log& log() const { return log_; }

  std::shared_ptr<const Context> context() const;
  /// Null if connections to other nodes are plain text.
  std::shared_ptr<const Context> outgoing_context() const {
    return mode_ == Mode::Allow ? nullptr : context();
  }
  /// Affects new connections only. After a failed load, logs why and keeps the current context.
  void reload(const LoadedContext& fresh);

  void count_failed_handshake() { ++failed_handshakes_; }
  void count_plain_connection() { ++plain_connections_; }
  /// In the Prometheus text format.
  std::string metrics() const;

 private:
  void install(std::shared_ptr<const Context> context);

  Mode mode_;
  bool requires_client_certificate_;
  Log log_;
  mutable std::mutex mutex_;
  std::shared_ptr<const Context> context_;
  std::atomic<bool> has_reload_failed_ = false;
  std::atomic<std::int64_t> failed_handshakes_ = 0;
  std::atomic<std::int64_t> plain_connections_ = 0;
};

}  // namespace pawl::real::tls
