#include "real/edges/rest/transport.h"

#include <array>
#include <boost/asio/write.hpp>
#include <utility>

namespace pawl::real::rest {
namespace {

class TcpTransport final : public Transport {
 public:
  explicit TcpTransport(boost::asio::ip::tcp::socket socket) : socket_(std::move(socket)) {}

  void read(std::function<void(std::string_view)> done) override {
    socket_.async_read_some(
        boost::asio::buffer(input_),
        [this, done = std::move(done)](const boost::system::error_code&, std::size_t size) {
          done({input_.data(), size});
        });
  }

  void write(std::string bytes, std::function<void(bool)> done) override {
    output_ = std::move(bytes);
    boost::asio::async_write(
        socket_, boost::asio::buffer(output_),
        [this, done = std::move(done)](const boost::system::error_code& error, std::size_t) {
          std::string().swap(output_);
          done(!error);
        });
  }

  void shutdown_send() override {
    boost::system::error_code ignored;
    (void)socket_.shutdown(boost::asio::socket_base::shutdown_send, ignored);
  }

  void close() override {
    boost::system::error_code ignored;
    (void)socket_.close(ignored);
  }

 private:
  boost::asio::ip::tcp::socket socket_;
  std::array<char, 16U << 10U> input_{};
  std::string output_;
};

}  // namespace

std::unique_ptr<Transport> tcp_transport(boost::asio::ip::tcp::socket socket) {
  return std::make_unique<TcpTransport>(std::move(socket));
}

}  // namespace pawl::real::rest
