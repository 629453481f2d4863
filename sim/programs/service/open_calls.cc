#include "sim/programs/service/open_calls.h"

#include <algorithm>

namespace pawl::sim::external {

void OpenCalls::on_replies(std::span<const std::shared_ptr<Exchange>> answered) {
  // Replies mostly come in the order of their requests.
  auto next = open_.begin();
  for (const std::shared_ptr<Exchange>& exchange : answered) {
    const auto is_it = [&](const OpenCall& call) { return call.request.exchange == exchange; };
    auto found = std::find_if(next, open_.end(), is_it);
    if (found == open_.end()) found = std::ranges::find_if(open_, is_it);
    if (found != open_.end()) (next = found)->is_answered = true;
  }
}

void OpenCalls::set_withheld(std::uint64_t connection, const Exchange* only, bool is_withheld) {
  for (OpenCall& call : open_)
    if (call.request.sender.connection == connection &&
        (only == nullptr || call.request.exchange.get() == only))
      call.is_withheld = is_withheld;
}

std::vector<OpenCall> OpenCalls::take_ended(const HostNetwork* network) {
  std::vector<OpenCall> ended;
  std::erase_if(open_, [&](const OpenCall& call) {
    const Exchange& exchange = *call.request.exchange;
    const bool is_answered = call.is_answered && !call.is_withheld;
    // A client can cancel a stream of HTTP/2, which then gets no reply.
    const bool is_given_up =
        exchange.is_cancelled || network == nullptr || !network->is_open(call.request.sender.connection);
    if (!is_answered && !is_given_up) return false;
    ended.emplace_back(call).is_answered = is_answered;
    return true;
  });
  return ended;
}

ToldCall told_http_call(const std::string& client, const OpenCall& call, SimTime now) {
  const Exchange& exchange = *call.request.exchange;
  const HttpParts& http = exchange.http.value();
  ToldCall told{.client = client,
                .request = http.method_and_target,
                .body = http.request.bytes,
                .ended = now,
                .is_body_hidden = http.request.is_hidden};
  if (!call.is_answered || http.status == 0) return told;
  told.end = exchange.result == CallResult::Succeeded ? CallEnd::Done
             : exchange.result == CallResult::Refused ? CallEnd::Refused
                                                      : CallEnd::Unknown;
  told.status = http.status;
  told.grpc_status = http.grpc_status;
  told.reply = http.reply.bytes;
  told.is_reply_hidden = http.reply.is_hidden;
  return told;
}

}  // namespace pawl::sim::external
