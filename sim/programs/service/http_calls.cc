#include "sim/programs/service/http_calls.h"

#include <algorithm>

namespace pawl::sim::external {
namespace {

/// After a timeout or a server's error, the request may still have taken effect.
CallEnd end_of_status(std::uint32_t status) {
  constexpr std::uint32_t kRequestTimeout = 408;
  if (status < 400) return CallEnd::Done;
  return status < 500 && status != kRequestTimeout ? CallEnd::Refused : CallEnd::Unknown;
}

}  // namespace

void HttpCalls::on_requests(std::span<const SentRequest> requests) {
  for (const SentRequest& request : requests)
    if (request.exchange->http) open_.push_back({request});
}

void HttpCalls::on_replies(std::span<const std::shared_ptr<Exchange>> answered) {
  for (OpenCall& call : open_) call.has_reply |= std::ranges::count(answered, call.request.exchange) > 0;
}

void HttpCalls::set_withheld(std::uint64_t connection, bool is_withheld) {
  for (OpenCall& call : open_)
    if (call.request.connection == connection) call.is_withheld = is_withheld;
}

void HttpCalls::take_ended(const std::string& client, const HostNetwork* network, SimTime now,
                           std::vector<ToldCall>& told) {
  std::erase_if(open_, [&](const OpenCall& call) {
    const Exchange& exchange = *call.request.exchange;
    const HttpParts& http = exchange.http.value();
    const bool is_open = network != nullptr && network->is_open(call.request.connection);
    const bool is_told = call.has_reply && !call.is_withheld;
    if (is_open && !(is_told && http.has_whole_reply)) return false;
    ToldCall ended{.client = client,
                   .request = http.method_and_target,
                   .body = exchange.request.substr(std::min(http.request_body_at, exchange.request.size())),
                   .ended = now};
    if (is_told && http.status != 0) {
      ended.end = end_of_status(http.status);
      ended.status = http.status;
      ended.reply = exchange.reply.substr(std::min(http.reply_body_at, exchange.reply.size()));
    }
    told.push_back(std::move(ended));
    return true;
  });
}

}  // namespace pawl::sim::external
