#include "real/tls/diagnosis.h"

#include <array>
#include <boost/asio/connect.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <list>

#include "real/peers/name_lookup.h"
#include "real/tls/errors.h"
#include "real/tls/handshaker.h"

namespace pawl::real::tls {
namespace {

class Probe {
 public:
  Probe(boost::asio::io_context& loop, const Context* context, Address address)
      : context_(context),
        address_(std::move(address)),
        resolving_(loop.get_executor()),
        lookup_(loop),
        stream_(Stream::Socket(loop)) {
    lookup_.start(address_, [this](const Stream::Status& error, const NameLookup::Endpoints& found) {
      if (!error) connect(found);
      resolving_.reset();
    });
  }

  const std::string& finding() const { return finding_; }

 private:
  void connect(const NameLookup::Endpoints& endpoints) {
    boost::asio::async_connect(
        stream_.socket(), endpoints,
        [this](const Stream::Status& error, const boost::asio::ip::tcp::endpoint&) {
          if (error) return;
          if (context_ == nullptr) return greet();
          stream_.connect_tls(*context_, Protocol::Grpc, address_.host, [this](const Stream::Status& failed) {
            if (!failed) return greet();
            note_failure(is_tls_error(failed) ? failed.message()
                                              : "connection closed; the node may not use TLS");
          });
        });
  }

  /// In TLS 1.3, the server's verdict on the client certificate arrives with the first read.
  void greet() {
    constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    Stream::Status ignored;
    stream_.write_some(boost::asio::buffer(kHttp2Preface), ignored);
    stream_.async_read_some(
        boost::asio::buffer(response_), [this](const Stream::Status& error, std::size_t size) {
          if (is_tls_error(error)) note_failure(error.message());
          if (std::string_view(response_.data(), size).contains(kTlsRequired))
            finding_ = text_of(address_) + ": the node requires TLS; use --tls-ca or PAWL_TLS_CA";
        });
  }

  void note_failure(const std::string& cause) {
    finding_ = text_of(address_) + ": TLS handshake failed: " + cause;
  }

  const Context* context_;
  Address address_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> resolving_;
  NameLookup lookup_;
  Stream stream_;
  std::array<char, 128> response_{};
  std::string finding_;
};

}  // namespace

std::vector<std::string> diagnose(const Context* context, const std::vector<std::string>& endpoints) {
  boost::asio::io_context loop;
  std::list<Probe> probes;
  for (const std::string& endpoint : endpoints)
    if (const auto address = parse_address(endpoint)) probes.emplace_back(loop, context, *address);
  loop.run_for(std::chrono::milliseconds(context == nullptr ? 250 : 1000));
  std::vector<std::string> findings;
  for (const Probe& probe : probes)
    if (!probe.finding().empty()) findings.push_back(probe.finding());
  return findings;
}

}  // namespace pawl::real::tls
