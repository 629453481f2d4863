#include "real/edges/rest/server.h"

#include <boost/asio/post.hpp>

#include "real/edges/http/api_calls.h"
#include "real/edges/http/json_scanner.h"
#include "real/edges/http/monitoring.h"
#include "real/edges/http/node_view.h"
#include "real/edges/http/origin.h"
#include "real/edges/http/status_page.h"
#include "real/edges/rest/json.h"
#include "real/edges/rest/openapi.h"
#include "real/edges/rest/responses.h"

namespace pawl::real::rest {
namespace {

/// Larger bodies are parsed on another thread.
constexpr std::size_t kInlineJsonBytesMax = 16U << 10U;

/// These files are public. Browsers send Origin for module scripts, which check_origin() refuses under a DNS
/// name.
std::optional<HttpResponse> status_page_response(const HttpRequest& request) {
  if (!request.is_read()) return std::nullopt;
  auto file = http::status_page_file(request.path == "/" ? "/ui" : std::string_view(request.path));
  if (!file) return std::nullopt;
  return HttpResponse{.content_type = file->type,
                      .body = std::move(file->body),
                      .security_policy = http::kPageSecurityPolicy};
}

void send_event(http::Exchange& exchange, std::string text) {
  exchange.request.keep_alive = false;
  exchange.begin({.content_type = "text/event-stream", .headers = {{"X-Accel-Buffering", "no"}}}, ":\n\n");
  exchange.write(std::move(text));
}

void end_events(http::Exchange& exchange, const std::optional<wire::ApiError>& error) {
  if (error && !exchange.has_response()) return exchange.respond(error_response(*error));
  send_event(exchange, error ? format_error_event(*error) : "");
  exchange.finish();
}

}  // namespace

void RestPort::start(const Meter& meter) {
  meter_ = &meter;
  server_.start();
}

HttpResponse RestPort::refusal(const http::Refusal& refusal) const {
  if (refusal.status == 429) return error_response({{ErrorCode::Overloaded, refusal.reason}, {}});
  if (refusal.status == 503) return error_response({{ErrorCode::ShuttingDown, refusal.reason}, {}});
  const ErrorCode code = refusal.status == 403 ? ErrorCode::PermissionDenied : ErrorCode::InvalidArgument;
  return refuse(refusal.status, refusal.reason, code).error();
}

void RestPort::serve(std::shared_ptr<http::Exchange> exchange) {
  HttpRequest& request = exchange->request;
  http::Port& port = exchange->port;
  if (auto file = status_page_response(request)) return exchange->respond(*std::move(file));
  if (const auto refused = http::check_origin(request, port.settings, gateway_.access().needs_login()))
    return exchange->refuse(*refused);
  if (request.is_read() && request.path == "/openapi.json")
    return exchange->respond({.body = openapi_document()});
  if (request.is_read() && request.path == http::kStatusDocumentPath) {
    port.run(serve_status(std::move(exchange)));
  } else if (auto page = http::probed_page(request)) {
    port.run(serve_probe(std::move(exchange), *std::move(page)));
  } else if (const auto route = find_route(request)) {
    port.run(serve_route(std::move(exchange), **route));
  } else {
    exchange->respond(route.error());
  }
}

Task<bool> RestPort::serve_probe(std::shared_ptr<http::Exchange> exchange, std::string page) {
  exchange->respond(
      co_await http::monitoring_page(exchange->port, *gateway_.edge(), *meter_, std::move(page)));
  co_return true;
}

Task<bool> RestPort::serve_status(std::shared_ptr<http::Exchange> exchange) {
  const auto view = co_await http::view_node(exchange->port.loop, *gateway_.edge(), *meter_);
  if (view)
    exchange->respond(
        {.body = http::status_document(view->status, view->meter, view->now, http::ServingPort::Rest)});
  else
    exchange->respond(error_response({{ErrorCode::ShuttingDown, http::kNodeHasStopped}, {}}));
  co_return view != nullptr;
}

Task<OrRefusal<BoundRequest>> RestPort::bind(const Route& route, const HttpRequest& request,
                                             std::string body) {
  if (route.body_field != nullptr || body.size() <= kInlineJsonBytesMax)
    co_return bind_request(route, request, std::move(body));
  Completion<OrRefusal<BoundRequest>> completion(server_.port().loop);
  boost::asio::post(
      parser_, [&, done = completion.callback()] { done(bind_request(route, request, std::move(body))); });
  co_return co_await completion.get();
}

const std::string& RestPort::event_text(const api::StreamReplyPtr& reply, Encoding encoding) {
  if (last_event_.reply != reply || last_event_.encoding != encoding)
    last_event_ = {reply, encoding, format_event(*reply, encoding)};
  return last_event_.text;
}

Task<bool> RestPort::serve_route(std::shared_ptr<http::Exchange> exchange, const Route& route) {
  const bool has_body = co_await exchange->read_body(body_limit(route));
  if (!has_body) co_return false;
  if (const auto refusal = http::exchange_marks(*exchange, gateway_)) {
    exchange->respond(error_response({*refusal, {}}));
    co_return false;
  }
  std::string body = exchange->input.take();
  Reservation request_memory(exchange->port.buffers.requests);
  request_memory.set(body.size());

  api::CallContext context = http::call_context(*exchange);
  const bool has_json = route.body_field == nullptr && !body.empty();
  const bool is_public = route.is_public && body.size() <= http::kAnonymousRequestBytesMax;
  auth::Denial denial;
  if (has_json && !is_public) denial = co_await http::require_login(*exchange, gateway_, context);
  if (denial) exchange->respond(error_response({*denial, {}}));
  if (!exchange->is_open()) co_return false;
  auto bound = co_await bind(route, exchange->request, std::move(body));
  if (!bound) exchange->respond(std::move(bound.error()));
  if (!exchange->is_open()) co_return false;

  const api::Method& method = *route.method;
  if (method.stream) {
    request_memory.release();
    const http::SendReply send = [&](const api::StreamReplyPtr& reply) {
      send_event(*exchange, event_text(reply, bound->presentation.encoding));
    };
    end_events(*exchange, co_await http::call_stream(*exchange, gateway_, method, context,
                                                     std::move(bound->message), send));
    co_return true;
  }
  Reservation response_memory(exchange->port.buffers.responses);
  HttpResponse encoded;
  const http::EncodeResponse encode = [&](const api::Response& response) {
    encoded = make_response(exchange->request, bound->presentation, response);
    return encoded.body.size();
  };
  const api::Response response = co_await http::call_unary(
      *exchange, gateway_, method, context, std::move(bound->message), response_memory, encode);
  exchange->respond(std::move(encoded));
  co_return response.has_value();
}

}  // namespace pawl::real::rest
