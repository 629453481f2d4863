#include "real/peers/name_lookup.h"

#include <boost/asio/post.hpp>
#include <mutex>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

namespace pawl::real {

/// Shared with the lookup thread, which may outlive the loop: it uses the loop only while `done_` is set.
class NameLookup::Request : public std::enable_shared_from_this<Request> {
 public:
  Request(boost::asio::io_context& loop, Callback done) : loop_(loop), done_(std::move(done)) {}

  void resolve(const Address& address) {
    using Resolver = boost::asio::ip::tcp::resolver;
    boost::asio::io_context context;
    boost::system::error_code error;
    const auto results = Resolver(context).resolve(address.host, std::to_string(address.port),
                                                   Resolver::numeric_service, error);
    finish(error, Endpoints(results.begin(), results.end()));
  }

  void finish(const boost::system::error_code& error, Endpoints found) {
    const std::scoped_lock lock(mutex_);
    if (!done_) return;
    boost::asio::post(loop_, [self = shared_from_this(), error, endpoints = std::move(found)] {
      if (const Callback done = self->take_callback()) done(error, endpoints);
    });
  }

  Callback take_callback() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(done_, nullptr);
  }

 private:
  boost::asio::io_context& loop_;
  std::mutex mutex_;
  Callback done_;
};

void NameLookup::start(const Address& address, Callback done) {
  cancel();
  request_ = std::make_shared<Request>(loop_, std::move(done));
  boost::system::error_code is_name;
  const auto numeric = boost::asio::ip::make_address(address.host, is_name);
  if (!is_name) return request_->finish({}, {boost::asio::ip::tcp::endpoint(numeric, address.port)});
  try {
    std::thread([request = request_, address] { request->resolve(address); }).detach();
  } catch (const std::system_error&) {
    request_->finish(boost::asio::error::try_again, {});
  }
}

void NameLookup::cancel() {
  if (const auto request = std::exchange(request_, nullptr)) request->take_callback();
}

}  // namespace pawl::real
