#pragma once
// The REST port: translates HTTP requests into calls of the method table.

#include <boost/asio/thread_pool.hpp>

#include "real/edges/http/server.h"
#include "real/edges/rest/binding.h"
#include "real/host/meter.h"

namespace pawl::real::rest {

class RestPort final : private http::Adapter {
 public:
  /// Stop the gateway before a port that has started is destroyed.
  RestPort(const http::Settings& settings, api::Gateway& gateway)
      : gateway_(gateway), server_(http::Protocol::Rest, settings, *this) {}
  ~RestPort() override { server_.stop(); }

  http::Server& server() { return server_; }
  const http::Server& server() const { return server_; }
  /// The gateway must be open. `meter` belongs to the node behind it, and feeds the status page.
  void start(const Meter& meter);

 private:
  void serve(std::shared_ptr<http::Exchange> exchange) override;
  HttpResponse refusal(const http::Refusal& refusal) const override;

  Task<bool> serve_probe(std::shared_ptr<http::Exchange> exchange, std::string page);
  Task<bool> serve_status(std::shared_ptr<http::Exchange> exchange);
  Task<bool> serve_route(std::shared_ptr<http::Exchange> exchange, const Route& route);
  Task<OrRefusal<BoundRequest>> bind(const Route& route, const HttpRequest& request, std::string body);
  /// Formats a reply once for the streams that send it one after the other.
  const std::string& event_text(const api::StreamReplyPtr& reply, Encoding encoding);

  struct FormattedEvent {
    api::StreamReplyPtr reply;
    Encoding encoding{};
    std::string text;
  };

  FormattedEvent last_event_;
  api::Gateway& gateway_;
  const Meter* meter_ = nullptr;
  http::Server server_;
  /// Parses large JSON bodies, which can take seconds. Its tasks post to the server's loop.
  boost::asio::thread_pool parser_{1};
};

}  // namespace pawl::real::rest
