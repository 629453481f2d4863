#include "real/peers/host_resolver.h"

namespace pawl::real {

std::string number_text(const boost::asio::ip::address& address) {
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address.to_string();
  return boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, address.to_v6()).to_string();
}

void HostResolver::resolve(const std::set<std::string>& hosts) {
  std::erase_if(lookups_, [&](const auto& it) { return !hosts.contains(it.first); });
  for (const std::string& host : hosts) {
    const auto [lookup, is_new] = lookups_.try_emplace(host, loop_);
    if (!is_new) continue;
    lookup->second.start({host, 0}, [this, host](const boost::system::error_code& /*error*/,
                                                 const NameLookup::Endpoints& found) {
      std::set<std::string> numbers;
      for (const auto& it : found) numbers.insert(number_text(it.address()));
      resolved_(host, std::move(numbers));
    });
  }
}

}  // namespace pawl::real
