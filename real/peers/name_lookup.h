#pragma once
// Resolves one address at a time on a thread of its own. Asio runs all lookups of an io_context on a single
// thread and cannot cancel one in progress, so one slow name would delay every other name, and shutdown.

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <vector>

#include "core/base/address.h"

namespace pawl::real {

class NameLookup {
 public:
  using Endpoints = std::vector<boost::asio::ip::tcp::endpoint>;
  using Callback = std::function<void(const boost::system::error_code&, const Endpoints&)>;

  explicit NameLookup(boost::asio::io_context& loop) : loop_(loop) {}
  NameLookup(const NameLookup&) = delete;
  NameLookup& operator=(const NameLookup&) = delete;
  ~NameLookup() { cancel(); }

  /// `done` runs in the loop, unless the lookup is cancelled first. A numeric address needs no thread.
  void start(const Address& address, Callback done);
  /// Does not wait for the thread. Must be called before the loop is destroyed.
  void cancel();

 private:
  class Request;

  boost::asio::io_context& loop_;
  std::shared_ptr<Request> request_;
};

}  // namespace pawl::real
