#include "real/edges/resp/slowlog_command.h"

#include <fmt/format.h>

#include <string>
#include <vector>

#include "real/api/activity.h"
#include "real/redis/syntax.h"

namespace pawl::real::resp {
namespace {

/// As in Redis, with the stages as further arguments and the user as the client's name.
void add_slow_request(std::string& out, const SlowRequest& request) {
  const auto in_us = [](Duration time) { return time.ns / microseconds(1).ns; };
  const RequestLabel& label = request.label;
  std::vector<std::string> words{std::string(label.operation), api::escape_name(label.name)};
  if (!label.space.empty()) words.push_back("space=" + api::escape_name(label.space));
  words.insert(words.end(), {fmt::format("outcome={}", request.outcome),
                             fmt::format("queued_us={}", in_us(request.times.queued)),
                             fmt::format("computing_us={}", in_us(request.times.computing)),
                             fmt::format("disk_us={}", in_us(request.times.disk)),
                             fmt::format("waiting_us={}", in_us(request.times.waiting))});
  if (!label.command.empty()) words.push_back(fmt::format("command={}", label.command));
  add_array(out, 6);
  add_integer(out, static_cast<std::int64_t>(request.id));
  add_integer(out, request.answered_at.ns / seconds(1).ns);
  add_integer(out, in_us(request.times.total()));
  add_array(out, words.size());
  for (const std::string& word : words) add_bulk(out, word);
  add_bulk(out, label.caller->address);
  add_bulk(out, label.caller->user);
}

}  // namespace

bool run_slowlog(const Command& command, Responder& responder, Activity& activity) {
  if (responder.pending_count() > 0) return false;
  if (is_word(command[1], "RESET")) {
    activity.clear_slow_requests();
    return responder.say_ok();
  }
  const bool counts = is_word(command[1], "LEN");
  if (!counts && (!is_word(command[1], "GET") || command.size() > 3))
    return responder.say_error("ERR syntax error. Usage: SLOWLOG GET [count] | LEN | RESET");
  const auto count =
      command.size() == 3 ? read_integer(command[2]) : std::optional<std::int64_t>(counts ? -1 : 10);
  if (!count || *count < -1) return responder.say_error("ERR count should be greater than or equal to -1");
  const std::vector<SlowRequest> requests = activity.slow_requests(
      api::visibility_for(responder.access().user()), static_cast<std::size_t>(*count));
  responder.say([&](std::string& out) {
    if (counts) return add_integer(out, std::ssize(requests));
    add_array(out, requests.size());
    for (const SlowRequest& request : requests) add_slow_request(out, request);
  });
  return true;
}

}  // namespace pawl::real::resp
