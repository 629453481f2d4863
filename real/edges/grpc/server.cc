#include "real/edges/grpc/server.h"

#include <fmt/format.h>

#include <utility>

#include "core/wire/cluster.pb.h"
#include "core/wire/pawl.pb.h"
#include "real/base/clock.h"
#include "real/edges/grpc/status.h"
#include "real/edges/http/api_calls.h"

namespace pawl::real::api {
namespace {

bool is_listing(const Method& method) {
  const auto* type = method.descriptor->input_type();
  return type == v1::ListRequest::descriptor() || type == v1::ListLocksRequest::descriptor();
}

}  // namespace

Server::Server(const Settings& settings, const Log& log, std::shared_ptr<Gateway> gateway)
    : server_(http::Protocol::Grpc, settings.http, *this), relay_(log), gateway_(std::move(gateway)) {
  for (const Method& method : methods()) {
    const auto path =
        fmt::format("/{}/{}", method.descriptor->service()->full_name(), method.descriptor->name());
    handlers_[path] = [this, &method](GrpcCall& call) {
      return method.unary ? serve_unary(call, method) : serve_stream(call, method);
    };
  }
  for (const char* path : {"/pawl.v1.Sequencer/Exchange", "/pawl.v1.Leases/KeepAlive"})
    handlers_[path] = std::bind_front(&BatchStreams::serve, &batches_);
  handlers_["/grpc.health.v1.Health/Check"] = std::bind_front(&HealthService::check, &health_);
  handlers_["/grpc.health.v1.Health/Watch"] = std::bind_front(&HealthService::watch, &health_);
  for (const char* version : {"v1alpha", "v1"})
    handlers_[fmt::format("/grpc.reflection.{}.ServerReflection/ServerReflectionInfo", version)] =
        serve_reflection;
  apply(settings);
}

std::expected<std::unique_ptr<Server>, Failure> Server::listen(const Settings& settings, const Log& log,
                                                               std::shared_ptr<Gateway> gateway) {
  std::unique_ptr<Server> port(new Server(settings, log, std::move(gateway)));
  if (const auto bound = port->server_.listen(log); !bound) return std::unexpected(bound.error());
  port->address_ = {.host = settings.http.address.host, .port = port->server_.address().port};
  port->server_.start();
  return port;
}

void Server::apply(const Settings& settings) {
  message_bytes_max_ = settings.message_bytes_max;
  listings_max_ = settings.listings_max;
  batches_.set_limits(settings.http.response_bytes_max, settings.calls_max);
}

void Server::change(const Settings& settings) {
  server_.change(settings.http);
  server_.port().loop.post([this, settings] { apply(settings); });
}

void Server::serve(Edge& edge, const Meter* meter) {
  gateway_->open(edge);
  meter_ = meter;
  health_.set_serving(meter == nullptr || meter->is_ready(read_monotonic()));
}

void Server::after_step(Instant now) {
  batches_.flush();
  if (meter_ != nullptr) health_.set_serving(meter_->is_ready(now));
}

void Server::add_fills(std::vector<Fill>& fills) const {
  server_.add_fills(fills);
  batches_.add_fills(fills);
}

void Server::retire() {
  meter_ = nullptr;
  health_.set_serving(false);
}

void Server::stop() {
  gateway_->retire();
  batches_.flush();
  server_.stop();
}

http::HttpResponse Server::refusal(const http::Refusal& refusal) const {
  return {.status = refusal.status, .content_type = "text/plain", .body = refusal.reason + '\n'};
}

void Server::serve(std::shared_ptr<http::Exchange> exchange) {
  if (!http::is_grpc(exchange->request)) return exchange->refuse({415, "this port serves only gRPC"});
  const auto found = handlers_.find(exchange->request.path);
  if (found == handlers_.end())
    return http::finish_grpc(*exchange,
                             {http::GrpcCode::Unimplemented, "pawl: this node has no such method"});
  if (const auto refusal = http::exchange_marks(*exchange, *gateway_))
    return http::finish_grpc(*exchange, status_of(*refusal));
  server_.port().run(dispatch(std::move(exchange), found->second));
}

Task<bool> Server::dispatch(std::shared_ptr<http::Exchange> exchange, const Handler& handler) {
  GrpcCall call(std::move(exchange), *gateway_, message_bytes_max_);
  co_return co_await handler(call);
}

Task<bool> Server::serve_unary(GrpcCall& call, const Method& method) {
  MessagePtr request = method.new_request();
  bool is_wanted = co_await call.read_only_request(*request);
  const auto& service = method.descriptor->service()->name();
  if (is_wanted && (service == "Cluster" || service == "Activity" || service == "Backups"))
    is_wanted = co_await relay_.route(call, method, *request);
  if (!is_wanted) co_return false;
  // A page can take a megabyte.
  const std::size_t listings = is_listing(method) ? 1 : 0;
  if (listings > 0 && listings_ >= listings_max_)
    call.finish(status_of({ErrorCode::Overloaded, "too many list requests in progress; retry later"}));
  if (!call.is_open()) co_return false;
  Reservation memory(server_.port().buffers.responses);
  listings_ += listings;
  call.respond(co_await http::call_unary(*call.exchange, *gateway_, method, call.context, std::move(request),
                                         memory, nullptr));
  listings_ -= listings;
  co_return true;
}

Task<bool> Server::serve_stream(GrpcCall& call, const Method& method) {
  MessagePtr request = method.new_request();
  const bool has_request = co_await call.read_only_request(*request);
  if (!has_request) co_return false;
  // The connection ends the call at its deadline, and the handler must then still be able to clean up.
  call.context.deadline = kNever;
  const http::SendReply send = [&call](const StreamReplyPtr& reply) {
    http::send_grpc_bytes(*call.exchange, reply->encoded());
  };
  const auto error =
      co_await http::call_stream(*call.exchange, *gateway_, method, call.context, std::move(request), send);
  call.finish(error ? status_of(error->error, error->leader) : http::GrpcStatus{});
  co_return !error;
}

}  // namespace pawl::real::api
