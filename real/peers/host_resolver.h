#pragma once
// Resolves a changing set of host names, so that differently spelled addresses can be compared. Belongs to
// the loop's thread.

#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "real/peers/name_lookup.h"

namespace pawl::real {

class HostResolver {
 public:
  /// `numbers` are the host's IP addresses as text; none if the lookup failed.
  using Callback = std::function<void(const std::string& host, std::set<std::string> numbers)>;

  HostResolver(boost::asio::io_context& loop, Callback resolved)
      : loop_(loop), resolved_(std::move(resolved)) {}

  /// Looks up the hosts that the previous call did not name, and forgets those that this one does not.
  void resolve(const std::set<std::string>& hosts);

 private:
  boost::asio::io_context& loop_;
  Callback resolved_;
  std::map<std::string, NameLookup> lookups_;
};

/// The same text for an IPv4 address and for its IPv6 form.
std::string number_text(const boost::asio::ip::address& address);

}  // namespace pawl::real
