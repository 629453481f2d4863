#include "real/edges/rest/transport.h"

#include <array>
#include <boost/asio/write.hpp>
#include <utility>

#include "real/base/clock.h"

namespace pawl::real::rest {
namespace {

class TcpTransport final : public Transport {
 public:
  explicit TcpTransport(tls::Stream stream) : stream_(std::move(stream)) {}

  void read(std::function<void(std::string_view)> done) override {
    stream_.async_read_some(
        boost::asio::buffer(input_),
        [this, done = std::move(done)](const boost::system::error_code&, std::size_t size) {
          done({input_.data(), size});
        });
  }

  void write(std::string bytes, std::function<void(bool)> done) override {
    output_ = std::move(bytes);
    const auto note_progress = [this](const boost::system::error_code& error, std::size_t sent) {
      last_progress_ = read_monotonic();
      return boost::asio::transfer_all()(error, sent);
    };
    boost::asio::async_write(
        stream_, boost::asio::buffer(output_), note_progress,
        [this, done = std::move(done)](const boost::system::error_code& error, std::size_t) {
          std::string().swap(output_);
          done(!error);
        });
  }

  Instant last_progress() const override { return last_progress_; }
  void shutdown_send() override { stream_.shutdown_send(); }
  void close() override { stream_.close(); }
  const std::string& certificate_name() const override { return certificate_name_; }

 private:
  tls::Stream stream_;
  std::string certificate_name_ = stream_.identity().common_name;
  std::array<char, 16U << 10U> input_{};
  std::string output_;
  Instant last_progress_;
};

}  // namespace

std::unique_ptr<Transport> tcp_transport(tls::Stream stream) {
  return std::make_unique<TcpTransport>(std::move(stream));
}

}  // namespace pawl::real::rest
