#include "real/tls/tunnels.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>

namespace pawl::real::tls {
namespace {

constexpr std::chrono::milliseconds kTunnelDrainTimeout{500};
using LocalSocket = boost::asio::local::stream_protocol::socket;

class Tunnel : public std::enable_shared_from_this<Tunnel> {
 public:
  Tunnel(Stream client, LocalSocket server) : client_(std::move(client)), server_(std::move(server)) {}

  void copy_requests() {
    client_.async_read_some(
        boost::asio::buffer(requests_), [self = shared_from_this()](Stream::Status error, std::size_t size) {
          if (error) return self->close();
          boost::asio::async_write(self->server_, boost::asio::buffer(self->requests_, size),
                                   [self](Stream::Status failed, std::size_t) {
                                     // If the server has closed, its last responses are still to be copied.
                                     if (!failed) self->copy_requests();
                                   });
        });
  }

  void copy_responses() {
    server_.async_read_some(
        boost::asio::buffer(responses_), [self = shared_from_this()](Stream::Status error, std::size_t size) {
          if (error) return self->close();
          boost::asio::async_write(self->client_, boost::asio::buffer(self->responses_, size),
                                   [self](Stream::Status failed, std::size_t) {
                                     if (failed) return self->close();
                                     self->copy_responses();
                                   });
        });
  }

 private:
  void close() {
    // The listener holds a duplicate of the socket, so closing alone would not end the connection.
    client_.shutdown_send();
    client_.close();
    Stream::Status ignored;
    (void)server_.close(ignored);
  }

  Stream client_;
  LocalSocket server_;
  std::array<char, kRecordBytes> requests_{};
  std::array<char, kRecordBytes> responses_{};
};

}  // namespace

Tunnels::Tunnels() : running_(std::async(std::launch::async, [this] { loop_.run(); })) {}

Tunnels::~Tunnels() {
  guard_.reset();
  (void)running_.wait_for(kTunnelDrainTimeout);
  loop_.stop();
  running_.wait();
}

int Tunnels::open(Stream stream) {
  std::array<int, 2> ends{};
  if (stream.move_to(loop_.get_executor()) ||
      ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return -1;
  LocalSocket server(loop_);
  Stream::Status error;
  (void)server.assign({}, ends[0], error);
  if (error) {
    for (const int end : ends) ::close(end);
    return -1;
  }
  boost::asio::post(loop_, [tunnel = std::make_shared<Tunnel>(std::move(stream), std::move(server))] {
    tunnel->copy_requests();
    tunnel->copy_responses();
  });
  return ends[1];
}

}  // namespace pawl::real::tls
