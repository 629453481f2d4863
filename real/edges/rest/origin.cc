#include "real/edges/rest/origin.h"

#include <boost/asio/ip/address.hpp>
#include <boost/beast/core/string.hpp>

#include "real/edges/rest/json.h"

namespace pawl::real::rest {
namespace {

/// Whoever owns a DNS name can point it at this node, and their page then has the node's origin (DNS
/// rebinding).
bool is_own_host(std::string_view authority, const Address& listening) {
  const std::string host(authority.starts_with('[') ? take_until(authority, ']').substr(1)
                                                    : take_until(authority, ':'));
  boost::system::error_code error;
  boost::asio::ip::make_address(host, error);
  return !error || boost::beast::iequals(host, "localhost") || boost::beast::iequals(host, listening.host);
}

}  // namespace

OrRefusal<void> check_origin(const HttpRequest& request, const Address& listening) {
  const std::string host(request.header("host").value_or(""));
  // Browsers send Origin with every request except some GET and HEAD requests, and those never write.
  const auto origin = request.header("origin");
  const bool is_read = request.method == "GET" || request.method == "HEAD";
  const bool is_other_site = request.header("sec-fetch-site").value_or("").ends_with("-site");
  const bool is_other_origin = origin && *origin != "http://" + host && *origin != "https://" + host;
  if (is_other_origin || (is_other_site && !is_read))
    return refuse(403, "requests from a web page of another origin are not allowed",
                  ErrorCode::PermissionDenied);
  const bool needs_own_host = origin || (is_loopback(listening) && !host.empty());
  if (needs_own_host && !is_own_host(host, listening))
    return refuse(403, "the Host header must be an IP address, localhost or the host of --rest",
                  ErrorCode::PermissionDenied);
  return {};
}

}  // namespace pawl::real::rest
