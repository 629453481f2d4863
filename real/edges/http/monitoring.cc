#include "real/edges/http/monitoring.h"

#include <fmt/format.h>

#include "real/edges/http/exchange.h"
#include "real/edges/http/node_view.h"
#include "real/edges/http/status_page.h"
#include "real/net/wrong_port.h"

namespace pawl::real::http {
namespace {

HttpResponse response_of(Page page) {
  return {.status = static_cast<unsigned>(page.status),
          .content_type = page.type,
          .body = std::move(page.body),
          .security_policy = kPageSecurityPolicy};
}

}  // namespace

Task<HttpResponse> monitoring_page(Port& port, Edge& edge, const Meter& meter, std::string path,
                                   MoreMetrics more_metrics) {
  const std::unique_ptr<NodeView> view = co_await view_node(port.loop, edge, meter);
  if (!view) co_return response_of({.status = 503, .body = fmt::format("{}\n", kNodeHasStopped)});
  Page page = page_at(path, view->status, view->meter, view->now, port.settings.tls.get());
  if (more_metrics != nullptr && path == "/metrics") page.body += more_metrics(view->status, view->meter);
  co_return response_of(std::move(page));
}

std::optional<std::string> probed_page(const HttpRequest& request) {
  const bool is_options = request.method == "OPTIONS";
  if (is_options && request.path == "/") return "/readyz";
  if ((is_options || request.is_read()) && (request.path == "/livez" || request.path == "/readyz"))
    return request.path;
  return std::nullopt;
}

void MonitoringPort::open(Edge& edge, const Meter& meter) {
  meter_ = &meter;
  edge_ = &edge;
}

HttpResponse MonitoringPort::refusal(const Refusal& refusal) const {
  HttpResponse response =
      response_of({.status = static_cast<int>(refusal.status), .body = refusal.reason + '\n'});
  if (refusal.status == 405) response.headers.emplace_back("Allow", "GET, HEAD");
  return response;
}

void MonitoringPort::serve(std::shared_ptr<Exchange> exchange) {
  if (exchange->request.version == HttpRequest::Version::Http2 &&
      exchange->request.header("content-type").value_or("").starts_with("application/grpc") &&
      exchange->request.method == "POST")
    return exchange->respond(
        {.content_type = "application/grpc",
         .headers = {{"grpc-status", "12"}, {"grpc-message", wrong_port_message("--http")}},
         .security_policy = {}});
  if (!exchange->request.is_read() && !probed_page(exchange->request))
    return exchange->refuse({405, "only GET and HEAD are served"});
  if (edge_ != nullptr) {
    server_.port().run(respond(std::move(exchange)));
  } else if (exchange->request.path == "/livez") {
    exchange->respond(response_of({.body = "alive\n"}));
  } else {
    exchange->refuse({503, fmt::format("starting: {}", phase_())});
  }
}

/// Even /livez asks the node's loop, so that it fails if that hangs.
Task<bool> MonitoringPort::respond(std::shared_ptr<Exchange> exchange) {
  const HttpRequest& request = exchange->request;
  // Only browsers get the status page at the root, so a probe of it does not pass on a node that is not
  // ready.
  const bool wants_ui = request.path == "/" && request.header("accept").value_or("").contains("text/html");
  std::string path = probed_page(request).value_or(wants_ui ? "/ui" : request.path);
  exchange->respond(co_await monitoring_page(exchange->port, *edge_, *meter_, std::move(path)));
  co_return true;
}

}  // namespace pawl::real::http
