#include "real/edges/http/origin.h"

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <boost/beast/core/string.hpp>

namespace pawl::real::http {
namespace {

/// Whoever owns a DNS name can point it at this node, and their page then has the node's origin (DNS
/// rebinding).
bool is_own_host(std::string_view authority, const Settings& port) {
  const std::string host(authority.starts_with('[') ? take_until(authority, ']').substr(1)
                                                    : take_until(authority, ':'));
  boost::system::error_code error;
  boost::asio::ip::make_address(host, error);
  // A fully qualified name may end in a dot.
  const std::string name = host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
  const auto is_name = [&](const std::string& it) { return boost::beast::iequals(name, it); };
  return !error || is_name("localhost") || std::ranges::any_of(port.own_hosts, is_name);
}

}  // namespace

std::optional<Refusal> check_origin(const HttpRequest& request, const Settings& port, bool needs_login) {
  if (request.version == HttpRequest::Version::Http11 && !request.header("host"))
    return Refusal{400, "the Host header is missing"};
  const std::string host(request.header("host").value_or(""));
  // Browsers send Origin with every request except some GET and HEAD requests, and those never write.
  const auto origin = request.header("origin");
  const bool is_other_site = request.header("sec-fetch-site").value_or("").ends_with("-site");
  const bool is_other_origin = origin && *origin != "http://" + host && *origin != "https://" + host;
  if (is_other_origin || (is_other_site && !request.is_read()))
    return Refusal{403, "requests from a web page of another origin are not allowed"};
  const bool needs_own_host = origin || ((!needs_login || is_loopback(port.address)) && !host.empty());
  if (needs_own_host && !is_own_host(host, port))
    return Refusal{
        403,
        "the Host header must be an IP address, localhost, a member's or advertised name, or a name in "
        "--allow-host"};
  return std::nullopt;
}

}  // namespace pawl::real::http
