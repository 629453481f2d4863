#include "real/edges/etcd/port/server.h"

#include "real/edges/etcd/port/grpc_call.h"
#include "real/edges/etcd/port/json_call.h"
#include "real/edges/etcd/port/metrics.h"
#include "real/edges/http/grpc_framing.h"
#include "real/edges/http/monitoring.h"
#include "real/edges/http/origin.h"
#include "real/host/host.h"

namespace pawl::real::etcd {
namespace {

constexpr Duration kTickInterval = milliseconds(500);

http::Settings http_settings(const Settings& settings) {
  http::Settings result = settings.http;
  // A client queues the streams above this limit, forever if the others are watches. It is better refused.
  result.streams_max = static_cast<std::uint32_t>(settings.calls_max + 1);
  result.input_bytes_max = kJsonBytesMax;
  return result;
}

}  // namespace

EtcdPort::EtcdPort(const Settings& settings, api::Gateway& gateway)
    : gateway_(gateway), settings_(settings), server_(http::Protocol::Etcd, http_settings(settings), *this) {}

EtcdPort::~EtcdPort() { server_.stop(); }

void EtcdPort::start(Host& host, const ReclaimSpace& reclaim_space) {
  host_ = &host;
  http::Port& port = server_.port();
  settings_.http.address.port = server_.address().port;
  service_ = Service::create(port.loop, gateway_, port.buffers.responses, settings_, reclaim_space);
  port.loop.post([this] { tick(); });
  server_.start();
}

void EtcdPort::change(const Settings& settings) {
  server_.change(http_settings(settings));
  server_.port().loop.post([this, settings] { service_->change(settings); });
}

void EtcdPort::tick() {
  service_->tick();
  server_.port().loop.post_after(kTickInterval, [this] { tick(); });
}

void EtcdPort::on_retire() { service_->retire(); }

bool EtcdPort::is_idle() const { return service_->is_idle(); }

http::HttpResponse EtcdPort::refusal(const http::Refusal& refusal) const { return json_refusal(refusal); }

/// etcd's client resumes its watches after this code, and gives them up after a cancellation.
std::optional<http::GrpcStatus> EtcdPort::status_of_unread_call() const {
  return Status{Code::Unavailable, "pawl: the client stopped reading (--unread-seconds)"};
}

void EtcdPort::serve(std::shared_ptr<http::Exchange> exchange) {
  const http::HttpRequest& request = exchange->request;
  http::Port& port = exchange->port;
  if (http::is_grpc(request)) return serve_grpc(*service_, std::move(exchange));
  if (const auto refused = http::check_origin(request, port.settings, gateway_.access().needs_login()))
    return exchange->refuse(*refused);
  const bool is_page = request.path == "/metrics" || request.path == "/livez" || request.path == "/readyz";
  if (http::probed_page(request)) {
    port.run(serve_page(std::move(exchange)));
    return;
  }
  if (is_page && !request.is_read()) return exchange->refuse({405, {}});
  port.run(is_page ? serve_page(std::move(exchange)) : serve_json(*service_, std::move(exchange)));
}

Task<bool> EtcdPort::serve_page(std::shared_ptr<http::Exchange> exchange) {
  std::string path = http::probed_page(exchange->request).value_or(exchange->request.path);
  exchange->respond(
      co_await http::monitoring_page(exchange->port, *host_, host_->meter(), std::move(path), etcd_metrics));
  co_return true;
}

}  // namespace pawl::real::etcd
