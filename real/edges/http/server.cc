#include "real/edges/http/server.h"

#include <fcntl.h>
#include <fmt/chrono.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <chrono>
#include <ctime>
#include <future>
#include <memory>
#include <optional>
#include <utility>

#include "real/base/clock.h"
#include "real/edges/http/pages.h"
#include "real/edges/http/status_page.h"

namespace pawl::real::http {
namespace {

namespace beast = boost::beast;

constexpr std::uint32_t kHeaderBytesMax = 8U << 10U;
constexpr std::size_t kDiscardedBytesMax = 1U << 20U;

/// The path and query of a request target, which may be a whole URL (RFC 9112, section 3.2.2).
std::string_view origin_form(std::string_view target) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!beast::iequals(target.substr(0, scheme.size()), scheme)) continue;
    const std::size_t path = target.find_first_of("/?", scheme.size());
    return path == std::string_view::npos ? "/" : target.substr(path);
  }
  return target;
}

std::string http_date() {
  const std::time_t now = std::time(nullptr);
  std::tm utc{};
  ::gmtime_r(&now, &utc);
  return fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", utc);
}

/// None if the client has gone, has timed out or does not speak HTTP.
std::optional<Page> rejection_of(const beast::error_code& error) {
  using Problem = beast::http::error;
  if (error == Problem::header_limit || error == Problem::buffer_overflow)
    return Page{.status = 431, .body = "the request headers exceed 8 KiB\n"};
  const bool is_syntax = error.category() == make_error_code(Problem::bad_field).category();
  if (!is_syntax || error == Problem::end_of_stream || error == Problem::partial_message ||
      error == Problem::bad_method)
    return std::nullopt;
  return Page{.status = 400, .body = "malformed request: " + error.message() + "\n"};
}

}  // namespace

class Connection final : public ClientConnection, public std::enable_shared_from_this<Connection> {
 public:
  using Pages = std::function<Page(std::string_view target)>;
  enum class Reuse : std::uint8_t { KeepAlive, OneRequest };

  Connection(Pages pages, Reuse reuse, const Server::Settings& settings, ConnectionTable& table,
             tls::Stream stream)
      : pages_(std::move(pages)),
        reuse_(reuse),
        settings_(settings),
        table_(table),
        stream_(std::move(stream)) {}

  void enforce_timeouts(Instant now) override {
    if (now - idle_since_ >= settings_.patience) close();
  }

  void close() override {
    stream_.close();
    table_.remove(*this);
  }

  /// A probe must always get in, and a lost page can be requested again.
  Instant idle_since() const override { return idle_since_; }

  void read() {
    idle_since_ = read_monotonic();
    parser_.emplace();
    parser_->header_limit(kHeaderBytesMax);
    // A body is never parsed: its connection is closed after the response.
    parser_->body_limit(UINT64_MAX);
    beast::http::async_read_header(stream_, buffer_, *parser_,
                                   [self = shared_from_this()](const beast::error_code& error, std::size_t) {
                                     if (!error) return self->answer();
                                     if (auto page = rejection_of(error))
                                       return self->send(*std::move(page), Reuse::OneRequest);
                                     self->close();
                                   });
  }

 private:
  using Request = beast::http::request_parser<beast::http::empty_body>;
  using Response = beast::http::response<beast::http::string_body>;

  void answer() {
    const auto& request = parser_->get();
    const bool is_look =
        request.method() == beast::http::verb::get || request.method() == beast::http::verb::head;
    std::string_view target = origin_form({request.target().data(), request.target().size()});
    // Only browsers get the status page at the root, so a probe of it does not pass on a node that is not
    // ready.
    const bool wants_html = request[beast::http::field::accept].find("text/html") != beast::string_view::npos;
    if (wants_html && target.substr(0, target.find('?')) == "/") target = "/ui";
    send(is_look ? pages_(target) : Page{.status = 405, .body = "only GET and HEAD are served\n"},
         request.keep_alive() && parser_->is_done() ? reuse_ : Reuse::OneRequest);
  }

  void send(Page page, Reuse reuse) {
    const auto& request = parser_->get();
    response_ = Response(static_cast<beast::http::status>(page.status), request.version());
    response_.set(beast::http::field::content_type, beast::string_view(page.type.data(), page.type.size()));
    response_.set(beast::http::field::cache_control, "no-store");
    response_.set(beast::http::field::date, http_date());
    response_.set("Content-Security-Policy", std::string(kPageSecurityPolicy));
    response_.set("X-Content-Type-Options", "nosniff");
    if (page.status == 405) response_.set(beast::http::field::allow, "GET, HEAD");
    response_.keep_alive(reuse == Reuse::KeepAlive);
    response_.body() = std::move(page.body);
    response_.prepare_payload();
    // The head of an answer tells of the body that a GET would have had.
    if (request.method() == beast::http::verb::head) response_.body().clear();
    beast::http::async_write(
        stream_, response_, [self = shared_from_this()](beast::error_code error, std::size_t) {
          if (error) return self->close();
          if (self->response_.keep_alive()) return self->read();
          self->stream_.shutdown_send();
          self->parser_->is_done() ? self->close() : self->discard_input(kDiscardedBytesMax);
        });
  }

  /// Closing with unread input resets the connection, which can lose the response (RFC 9112, section 9.6).
  void discard_input(std::size_t bytes_left) {
    buffer_.clear();
    stream_.async_read_some(
        buffer_.prepare(kHeaderBytesMax),
        [self = shared_from_this(), bytes_left](const beast::error_code& error, std::size_t bytes) {
          !error&& bytes < bytes_left ? self->discard_input(bytes_left - bytes) : self->close();
        });
  }

  Pages pages_;
  Reuse reuse_;
  const Server::Settings& settings_;
  ConnectionTable& table_;
  Instant idle_since_;
  tls::Stream stream_;
  beast::flat_buffer buffer_{kHeaderBytesMax};
  std::optional<Request> parser_;
  Response response_;
};

Server::Server(const Host& host, boost::asio::ip::tcp::acceptor acceptor, const Settings& settings,
               const Log& log)
    : host_(host),
      settings_(settings),
      listener_(std::move(acceptor), {"HTTP", "--http", tls::Protocol::Http},
                {settings.connections_max, settings.keepalive, settings.tls}, log,
                [this](tls::Stream stream, ConnectionTable& table) { serve(std::move(stream), table); }) {}

void Server::change(const Settings& settings) {
  settings_ = settings;
  listener_.set_limit(settings.connections_max);
}

void Server::serve(tls::Stream stream, ConnectionTable& table) {
  const auto pages = [this](std::string_view target) {
    return page_at(target, host_.status(), host_.meter(), read_monotonic(), settings_.tls.get());
  };
  const auto connection =
      std::make_shared<Connection>(pages, Connection::Reuse::KeepAlive, settings_, table, std::move(stream));
  table.add(connection);
  connection->read();
}

StartupServer::StartupServer(boost::asio::ip::tcp::acceptor& acceptor, const Server::Settings& settings,
                             std::function<std::string_view()> phase)
    : settings_(settings),
      phase_(std::move(phase)),
      handshaker_(settings.tls, tls::Protocol::Http, "--http",
                  [this](tls::Stream stream) { serve(std::move(stream)); }) {
  beast::error_code error;
  const auto protocol = acceptor.local_endpoint(error).protocol();
  if (!error) acceptor_.assign(protocol, ::fcntl(acceptor.native_handle(), F_DUPFD_CLOEXEC, 0), error);
  // Without a spare descriptor, clients wait in the backlog until the node has started.
  if (error) return;
  accept();
  thread_ = std::jthread([this] {
    // Handshakes may finish after the acceptor has closed.
    const auto guard = boost::asio::make_work_guard(loop_);
    loop_.run();
  });
}

void StartupServer::stop_accepting() {
  if (!thread_.joinable()) return;
  const auto closed = std::make_shared<std::promise<void>>();
  const std::future<void> done = closed->get_future();
  boost::asio::post(loop_, [this, closed] {
    beast::error_code ignored;
    acceptor_.close(ignored);
    closed->set_value();
  });
  done.wait();
}

void StartupServer::serve(tls::Stream stream) {
  const auto pages = [this](std::string_view target) {
    if (target.substr(0, target.find('?')) == "/livez") return Page{.body = "alive\n"};
    return Page{.status = 503, .body = fmt::format("starting: {}\n", phase_())};
  };
  connections_.evict_down_to(settings_.connections_max - 1);
  const auto connection = std::make_shared<Connection>(pages, Connection::Reuse::OneRequest, settings_,
                                                       connections_, std::move(stream));
  connections_.add(connection);
  connection->read();
}

void StartupServer::accept() {
  acceptor_.async_accept([this](const beast::error_code& error, boost::asio::ip::tcp::socket socket) {
    if (!error) handshaker_.take(std::move(socket));
    if (!acceptor_.is_open()) return;
    if (error) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    accept();
  });
}

}  // namespace pawl::real::http
