#include "real/peers/listen_address.h"

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <memory>
#include <vector>

#include "real/peers/name_lookup.h"

namespace pawl::real {
namespace {

/// The name of a dead member must not keep a node from starting.
constexpr std::chrono::seconds kListenLookupTime{2};

/// Returns the first IP address of each, in their order. A name that does not resolve in time has none.
std::vector<std::optional<boost::asio::ip::address>> resolve_all(const std::vector<Address>& addresses) {
  boost::asio::io_context loop;
  const auto keeps_running = boost::asio::make_work_guard(loop);
  std::vector<std::optional<boost::asio::ip::address>> numbers(addresses.size());
  std::vector<std::unique_ptr<NameLookup>> lookups;
  std::size_t pending = addresses.size();
  for (std::size_t at = 0; at < addresses.size(); ++at)
    lookups.emplace_back(std::make_unique<NameLookup>(loop))
        ->start(addresses[at],
                [&, at](const boost::system::error_code& error, const NameLookup::Endpoints& found) {
                  if (!error && !found.empty()) numbers[at] = found.front().address();
                  if (--pending == 0) loop.stop();
                });
  if (pending > 0) loop.run_for(kListenLookupTime);
  return numbers;
}

}  // namespace

Address peer_listen_address(const Address& peer, const Config& config,
                            const std::optional<identity::KnownCluster>& stored) {
  boost::system::error_code is_name;
  boost::asio::ip::make_address(peer.host, is_name);
  if (!is_name || is_loopback(peer) || is_wildcard(peer)) return peer;
  const auto own = resolve_all({peer}).front();
  if (!own || !own->is_loopback()) return peer;

  std::vector<Address> others = config.join;
  for (const auto& [node, address] : stored ? stored->addresses : config.members)
    if (node != config.id) others.push_back(address);
  const auto numbers = resolve_all(others);
  for (std::size_t at = 0; at < others.size(); ++at) {
    // A cluster that is joined runs somewhere, even if its name does not resolve yet.
    const bool is_elsewhere = numbers[at] ? !numbers[at]->is_loopback() : at < config.join.size();
    if (is_elsewhere) return {.host = own->is_v6() ? "::" : "0.0.0.0", .port = peer.port};
  }
  return peer;
}

}  // namespace pawl::real
