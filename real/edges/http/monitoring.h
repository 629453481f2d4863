#pragma once
// The --http port: probes, metrics and the status page. It also answers while the node loads its data.

#include <atomic>
#include <functional>
#include <optional>

#include "real/edges/http/server.h"
#include "real/host/meter.h"

namespace pawl::real::http {

using MoreMetrics = std::string (*)(const NodeStatus&, const Meter&);

/// The page at `path` of the node behind `edge`.
Task<HttpResponse> monitoring_page(Port& port, Edge& edge, const Meter& meter, std::string path,
                                   MoreMetrics more_metrics = nullptr);

/// "/livez" or "/readyz" if the request is a health check. HAProxy's default check, `OPTIONS /`, gets the
/// second.
std::optional<std::string> probed_page(const HttpRequest& request);

class MonitoringPort final : private Adapter {
 public:
  /// `phase` says what the starting node is doing. It is called from the server's thread.
  MonitoringPort(const Settings& settings, std::function<std::string_view()> phase)
      : phase_(std::move(phase)), server_(Protocol::Monitoring, settings, *this) {}

  Server& server() { return server_; }
  const Server& server() const { return server_; }
  /// Until then, /livez succeeds and all else is unavailable. Stop the server before the node is destroyed.
  void open(Edge& edge, const Meter& meter);

 private:
  void serve(std::shared_ptr<Exchange> exchange) override;
  HttpResponse refusal(const Refusal& refusal) const override;
  Task<bool> respond(std::shared_ptr<Exchange> exchange);

  std::function<std::string_view()> phase_;
  const Meter* meter_ = nullptr;
  std::atomic<Edge*> edge_ = nullptr;
  Server server_;
};

}  // namespace pawl::real::http
