#include "real/cli/top_command.h"

#include <absl/time/time.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/wire/activity.pb.h"
#include "real/cli/member_calls.h"
#include "real/cli/output.h"
#include "real/host/slow_log.h"

namespace pawl::real::cli {
namespace {

/// What is busy in the sum need not be among the busiest of any node.
constexpr std::size_t kEntriesPerNodeMin = 200;

class RateTotals {
 public:
  void add(const google::protobuf::RepeatedPtrField<v1::RequestRate>& rates) {
    for (const v1::RequestRate& rate : rates)
      per_minute_[{rate.space(), rate.subject()}] += rate.requests_per_minute();
  }

  nlohmann::ordered_json highest(std::size_t count) const {
    std::vector<std::pair<Subject, std::uint64_t>> sorted(per_minute_.begin(), per_minute_.end());
    std::ranges::sort(sorted, std::greater{}, [](const auto& it) { return it.second; });
    sorted.resize(std::min(sorted.size(), count));
    auto list = nlohmann::ordered_json::array();
    for (const auto& [subject, rate] : sorted)
      list.push_back({{"subject", subject.second}, {"space", subject.first}, {"requests_per_minute", rate}});
    return list;
  }

 private:
  /// With its space first.
  using Subject = std::pair<std::string, std::string>;

  std::map<Subject, std::uint64_t> per_minute_;
};

struct NodeSlowRequest {
  std::uint64_t node = 0;
  v1::SlowRequest request;
};

nlohmann::ordered_json newest_slow_requests(std::vector<NodeSlowRequest> all, std::size_t count) {
  std::ranges::sort(all, std::greater{}, [](const NodeSlowRequest& it) { return it.request.time_ms(); });
  keep_varied(all, count, [](const NodeSlowRequest& it) {
    return std::tuple(it.request.operation(), it.request.command(), it.request.large());
  });
  auto list = nlohmann::ordered_json::array();
  for (const auto& [node, it] : all)
    list.push_back({{"time", absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(it.time_ms()),
                                              absl::UTCTimeZone())},
                    {"node", node},
                    {"user", it.user()},
                    {"client", it.client()},
                    {"operation", it.operation()},
                    {"space", it.space()},
                    {"name", it.name()},
                    {"outcome", it.outcome()},
                    {"total_us", it.total_us()},
                    {"queued_us", it.queued_us()},
                    {"computing_us", it.computing_us()},
                    {"disk_us", it.disk_us()},
                    {"waiting_us", it.waiting_us()},
                    {"command", it.command()},
                    {"large", it.large()}});
  return list;
}

/// A field that is text, with the space after it if the item has one.
std::string subject_text(const nlohmann::ordered_json& item, const char* field, const char* if_empty) {
  const auto subject = item.at(field).get<std::string>();
  const auto space = item.at("space").get<std::string>();
  return (subject.empty() ? if_empty : subject) + (space.empty() ? "" : " in space " + space);
}

std::string top_text(const nlohmann::ordered_json& report) {
  std::string text;
  for (const auto& [list, title, if_empty] :
       {std::array{"names", "name", "(none)"}, std::array{"users", "user", "(anonymous)"},
        std::array{"clients", "client", "(unknown)"}}) {
    text += fmt::format("requests/s  {}\n", title);
    for (const auto& item : report.at(list))
      text += fmt::format("{:>10.1f}  {}\n", item.at("requests_per_minute").get<double>() / 60,
                          subject_text(item, "subject", if_empty));
    text += '\n';
  }
  if (report.at("slow_requests").empty()) return text + "no slow requests\n";
  constexpr auto kRow = "{:<24}  {:>4}  {:>8}  {:>8}  {:>9}  {:>8}  {:>8}  {}\n";
  text += fmt::format(kRow, "slow requests", "node", "total ms", "queued", "computing", "disk", "waiting",
                      "request");
  for (const auto& item : report.at("slow_requests")) {
    const auto field = [&](const char* name) { return item.at(name).get<std::string>(); };
    const auto in_ms = [&](const char* name) {
      return fmt::format("{:.1f}", item.at(name).get<double>() / 1000);
    };
    const std::string user = field("user").empty() ? "" : " by " + field("user");
    const std::string command = field("command").empty() ? "" : " (" + field("command") + ")";
    text += fmt::format(
        kRow, field("time"), item.at("node").get<std::uint64_t>(), in_ms("total_us"), in_ms("queued_us"),
        in_ms("computing_us"), in_ms("disk_us"), in_ms("waiting_us"),
        fmt::format("{} {}{} from {}: {}{}", field("operation"), subject_text(item, "name", "(none)"), user,
                    field("client"), field("outcome"), command));
  }
  return text;
}

}  // namespace

std::expected<int, Error> run_top(const Flags& flags, std::size_t count) {
  v1::ActivityRequest request;
  request.set_limit(
      static_cast<std::uint32_t>(std::clamp<std::size_t>(count, kEntriesPerNodeMin, UINT32_MAX)));
  v1::ActivityReply reply;
  RateTotals names;
  RateTotals users;
  RateTotals clients;
  std::vector<NodeSlowRequest> slow_requests;
  Error failure{ErrorCode::NotLeader, "no node responded"};
  std::string left_out;
  bool has_reply = false;
  call_each_member(flags, "/pawl.v1.Activity/Get", request, reply,
                   [&](std::uint64_t node, const std::expected<void, Error>& result) {
                     if (!result) {
                       if (failure.code == ErrorCode::NotLeader) failure = result.error();
                       left_out +=
                           fmt::format("pawl: node {} is left out: {}\n", node, result.error().detail);
                       return;
                     }
                     has_reply = true;
                     names.add(reply.names());
                     users.add(reply.users());
                     clients.add(reply.clients());
                     for (const v1::SlowRequest& slow : reply.slow_requests())
                       slow_requests.push_back({node, slow});
                   });
  if (!has_reply) return std::unexpected(failure);
  write_error(left_out);
  const nlohmann::ordered_json report{
      {"names", names.highest(count)},
      {"users", users.highest(count)},
      {"clients", clients.highest(count)},
      {"slow_requests", newest_slow_requests(std::move(slow_requests), count)}};
  return write_out(flags.format == Format::Json ? report.dump() + "\n" : top_text(report), 0);
}

}  // namespace pawl::real::cli
