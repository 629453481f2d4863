#pragma once
// One HTTP connection, which serves one request at a time. It belongs to the REST server's thread.

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "real/edges/rest/binding.h"
#include "real/edges/rest/request_reader.h"
#include "real/edges/rest/settings.h"
#include "real/edges/rest/transport.h"
#include "real/host/meter.h"

namespace pawl::real::rest {

class Connection;

/// What the connections of a server share.
struct SharedState {
  api::Gateway& gateway;
  boost::asio::io_context& loop;
  Settings settings;
  std::function<void(const std::shared_ptr<Connection>&)> closed;
  std::uint64_t held_bytes = 0;
  bool is_stopping = false;
  /// Read only on the node's thread.
  const Meter* meter = nullptr;
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(SharedState& shared, std::unique_ptr<Transport> transport)
      : shared_(shared), transport_(std::move(transport)) {}

  void await_request();
  /// Enforces timeouts, and keeps an idle event stream alive.
  void tick(Instant now);
  void close();
  /// kNever while a request is being served, when closing would lose its response.
  Instant idle_since() const;

 private:
  enum class State : std::uint8_t { Idle, Head, Body, Calling, Streaming, Responding, Draining, Closed };
  class EventSink;

  void enter(State state);
  void hold(std::uint64_t bytes);
  bool has_room_for(std::uint64_t bytes) const;

  void read();
  void received(std::string_view bytes);
  /// Returns the response if the request needs no API call.
  std::optional<HttpResponse> advance();
  std::optional<HttpResponse> select_route();
  void call(BoundRequest bound);
  void call_status();

  void respond(const HttpResponse& response);
  void send_event(std::string_view text, std::function<void()> written);
  void end_stream(const std::optional<wire::ApiError>& error);

  void write(std::string bytes, std::function<void()> written);
  void flush();
  void drain();

  /// Bytes to send, and what to run afterwards, even if sending fails.
  struct Output {
    std::string bytes;
    std::vector<std::function<void()>> callbacks;
  };

  SharedState& shared_;
  std::unique_ptr<Transport> transport_;
  State state_ = State::Idle;
  Instant state_since_;
  std::string input_;
  bool is_reading_ = false;
  Output queued_;
  std::optional<Instant> writing_since_;
  std::uint64_t held_bytes_ = 0;

  std::optional<RequestReader> reader_;
  HttpRequest request_;
  /// Null for the status page's document.
  const Route* route_ = nullptr;
  api::Cancel cancel_stream_;
};

}  // namespace pawl::real::rest
