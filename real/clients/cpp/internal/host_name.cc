#include "real/clients/cpp/internal/host_name.h"

#include <arpa/inet.h>
#include <netdb.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <system_error>
#include <thread>
#include <utility>

#include "real/base/clock.h"

namespace pawl::client {
namespace {

constexpr Duration kLookupInterval = seconds(1);

std::string host_of(const std::string& address) { return address.substr(0, address.rfind(':')); }

/// Brackets enclose an IPv6 address, and any other colon or slash belongs to one of gRPC's own URIs.
bool has_host_name(const std::string& address) {
  const std::string host = host_of(address);
  in_addr ipv4{};
  return host != address && host.find_first_of("[:/") == std::string::npos &&
         ::inet_pton(AF_INET, host.c_str(), &ipv4) != 1;
}

std::vector<std::string> find_targets(const std::string& address) {
  const std::string host = host_of(address);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return {};
  std::vector<std::string> ipv4;
  std::vector<std::string> ipv6;
  for (const addrinfo* it = found; it != nullptr; it = it->ai_next) {
    std::array<char, NI_MAXHOST> ip{};
    if (::getnameinfo(it->ai_addr, it->ai_addrlen, ip.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) != 0)
      continue;
    const bool is_ipv4 = it->ai_family == AF_INET;
    std::string target = is_ipv4 ? ip.data() : "[" + std::string(ip.data()) + "]";
    target += address.substr(host.size());
    std::vector<std::string>& family = is_ipv4 ? ipv4 : ipv6;
    if (std::ranges::count(family, target) == 0) family.push_back(std::move(target));
  }
  ::freeaddrinfo(found);
  if (ipv4.size() <= 1 && ipv6.size() <= 1) return {""};
  ipv4.insert(ipv4.end(), ipv6.begin(), ipv6.end());
  return ipv4;
}

}  // namespace

HostName::HostName(std::string address)
    : address_(std::move(address)), next_lookup_(has_host_name(address_) ? Instant{} : kNever) {
  look_up();
}

void HostName::look_up() {
  const Instant time = real::read_monotonic();
  if (lookup_.valid() || time < next_lookup_) return;
  next_lookup_ = time + kLookupInterval;
  std::packaged_task<std::vector<std::string>(const std::string&)> task(find_targets);
  auto result = task.get_future();
  try {
    // Detached, because a lookup cannot be cancelled.
    std::thread(std::move(task), address_).detach();
    lookup_ = std::move(result);
  } catch (const std::system_error&) {
    // Without a thread, the known addresses stay in use.
  }
}

std::vector<std::string> HostName::take_targets(Instant until) {
  if (!lookup_.valid()) return {};
  const std::chrono::nanoseconds left(std::max(until - real::read_monotonic(), Duration{}).ns);
  return lookup_.wait_for(left) == std::future_status::ready ? lookup_.get() : std::vector<std::string>();
}

std::string grpc_uri_of(const std::string& target) {
  return (target.starts_with('[') ? "ipv6:" : "ipv4:") + target;
}

}  // namespace pawl::client
