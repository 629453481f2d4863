#include "real/tls/credentials.h"

#include <ctime>

namespace pawl::real::tls {

Credentials::Credentials(const Options& options, std::shared_ptr<const Context> context, Log log)
    : mode_(options.mode),
      requires_client_certificate_(options.requires_client_certificate),
      log_(std::move(log)) {
  install(std::move(context));
  if (mode_ != Mode::Require)
    log_.warn("all ports still accept plain text: finish the move to TLS with --tls-mode require");
}

std::shared_ptr<const Context> Credentials::context() const {
  const std::lock_guard lock(mutex_);
  return context_;
}

void Credentials::install(std::shared_ptr<const Context> context) {
  const std::lock_guard lock(mutex_);
  context_ = std::move(context);
  log_.info("loaded TLS certificates expires_in_days={}",
            (context_->expires_at - std::time(nullptr)) / 86'400);
}

void Credentials::reload(const LoadedContext& fresh) {
  has_reload_failed_ = !fresh;
  if (!fresh)
    return log_.error("TLS reload failed: keeping the current certificates error={}", fresh.error());
  install(*fresh);
}

std::string Credentials::metrics() const {
  std::string text;
  const auto add = [&](std::string_view name, std::string_view type, std::string_view help,
                       std::int64_t value) {
    text += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n{0} {3}\n", name, help, type, value);
  };
  const auto current = context();
  add("pawl_tls_certificate_expiry_timestamp_seconds", "gauge",
      "Unix time at which this node's certificate expires.", current->expires_at);
  add("pawl_tls_ca_expiry_timestamp_seconds", "gauge",
      "Unix time at which the first CA in this node's chain expires.", current->ca_expires_at);
  add("pawl_tls_reload_failed", "gauge", "1 if the last certificate reload failed, otherwise 0.",
      has_reload_failed_ ? 1 : 0);
  add("pawl_tls_handshake_failures_total", "counter", "Number of incoming TLS handshakes that failed.",
      failed_handshakes_);
  add("pawl_tls_plaintext_connections_total", "counter", "Number of connections accepted without TLS.",
      plain_connections_);
  return text;
}

}  // namespace pawl::real::tls
