#include "real/edges/http/server.h"

#include <algorithm>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "real/base/clock.h"
#include "real/edges/http/pages.h"

namespace pawl::real::http {
namespace {

namespace beast = boost::beast;

constexpr std::uint32_t kHeaderBytesMax = 8U << 10U;

}  // namespace

class Server::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(const Host& host, const Settings& settings, boost::asio::ip::tcp::socket socket)
      : host_(host), settings_(settings), stream_(std::move(socket)) {}

  Instant idle_since() const { return idle_since_; }
  void close() { stream_.close(); }

  void read() {
    idle_since_ = read_monotonic();
    parser_.emplace();
    parser_->header_limit(kHeaderBytesMax);
    stream_.expires_after(std::chrono::nanoseconds(settings_.patience.ns));
    beast::http::async_read(stream_, buffer_, *parser_,
                            [self = shared_from_this()](const beast::error_code& error, std::size_t) {
                              if (!error) self->answer();
                            });
  }

 private:
  using Request = beast::http::request_parser<beast::http::empty_body>;
  using Response = beast::http::response<beast::http::string_body>;

  void answer() {
    const auto& request = parser_->get();
    const bool is_look =
        request.method() == beast::http::verb::get || request.method() == beast::http::verb::head;
    const std::string_view target(request.target().data(), request.target().size());
    Page page = is_look ? page_at(target, host_.status(), host_.meter(), read_monotonic())
                        : Page{.status = 405, .body = "only GET and HEAD are served\n"};
    response_ = Response(static_cast<beast::http::status>(page.status), request.version());
    response_.set(beast::http::field::content_type, beast::string_view(page.type.data(), page.type.size()));
    response_.set(beast::http::field::cache_control, "no-store");
    response_.keep_alive(request.keep_alive());
    response_.body() = std::move(page.body);
    response_.prepare_payload();
    // The head of an answer tells of the body that a GET would have had.
    if (request.method() == beast::http::verb::head) response_.body().clear();
    beast::http::async_write(stream_, response_,
                             [self = shared_from_this()](const beast::error_code& error, std::size_t) {
                               if (!error && self->response_.keep_alive()) self->read();
                             });
  }

  const Host& host_;
  const Settings& settings_;
  Instant idle_since_;
  beast::tcp_stream stream_;
  beast::flat_buffer buffer_{kHeaderBytesMax};
  std::optional<Request> parser_;
  Response response_;
};

Server::Server(const Host& host, boost::asio::ip::tcp::acceptor acceptor, const Settings& settings,
               const Log& log)
    : host_(host),
      settings_(settings),
      log_(log),
      acceptor_(std::move(acceptor), "HTTP clients", log,
                [this](auto socket) { on_accepted(std::move(socket)); }) {}

void Server::on_accepted(boost::asio::ip::tcp::socket socket) {
  std::erase_if(connections_, [](const auto& each) { return each.expired(); });
  while (connections_.size() >= settings_.connections_max) {
    const auto idlest =
        std::ranges::min_element(connections_, {}, [](const auto& it) { return it.lock()->idle_since(); });
    idlest->lock()->close();
    connections_.erase(idlest);
    const auto line = seldom_.pass(
        log_message("HTTP connection limit reached: closing the longest idle connection limit={}",
                    settings_.connections_max),
        read_monotonic());
    if (line) log_.write(LogLevel::Warn, *line);
  }
  end_when_gone(socket, settings_.keepalive);
  const auto connection = std::make_shared<Connection>(host_, settings_, std::move(socket));
  connections_.push_back(connection);
  connection->read();
}

}  // namespace pawl::real::http
