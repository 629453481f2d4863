#include "real/api/activity.h"

#include <absl/strings/escaping.h>

#include <memory>
#include <utility>

#include "core/machine/store/operations.h"
#include "core/wire/activity.pb.h"
#include "real/base/clock.h"

namespace pawl::real::api {
namespace {

constexpr std::size_t kDefaultActivityLimit = 10;

void write_rates(const std::vector<RequestRate>& rates,
                 google::protobuf::RepeatedPtrField<v1::RequestRate>& to) {
  for (const RequestRate& rate : rates) {
    v1::RequestRate& out = *to.Add();
    out.set_subject(escape_name(rate.subject));
    out.set_space(escape_name(rate.space));
    out.set_requests_per_minute(rate.per_minute);
  }
}

void write_slow_request(const SlowRequest& request, v1::SlowRequest& out) {
  const auto in_us = [](Duration time) { return static_cast<std::uint64_t>(time.ns / microseconds(1).ns); };
  out.set_id(request.id);
  out.set_time_ms(request.answered_at.ns / milliseconds(1).ns);
  out.set_user(escape_name(request.label.caller->user));
  out.set_client(request.label.caller->address);
  out.set_operation(std::string(request.label.operation));
  out.set_command(std::string(request.label.command));
  out.set_large(request.label.is_large);
  out.set_space(escape_name(request.label.space));
  out.set_name(escape_name(request.label.name));
  out.set_outcome(std::string(request.outcome));
  out.set_queued_us(in_us(request.times.queued));
  out.set_computing_us(in_us(request.times.computing));
  out.set_disk_us(in_us(request.times.disk));
  out.set_waiting_us(in_us(request.times.waiting));
  out.set_total_us(out.queued_us() + out.computing_us() + out.disk_us() + out.waiting_us());
}

}  // namespace

Visibility visibility_for(const auth::UserPtr& user) {
  return {
      .shows_name =
          [user](std::string_view space, std::string_view name) {
            return !auth::decide(user.get(), auth::Right::Read, {.space = space, .key = name});
          },
      .shows_caller =
          [user](const Caller& caller) { return !user || user->is_admin() || caller.user == user->name; }};
}

std::string escape_name(std::string_view name) { return absl::CHexEscape(std::string(name)); }

void serve_activity(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  const std::size_t limit = static_cast<const v1::ActivityRequest&>(*request).limit();
  gateway.require(context, auth::require_user,
                  [&gateway, limit, respond = std::move(respond)](const auth::Identity& identity) {
                    if (!identity) return respond(std::unexpected(wire::ApiError{identity.error(), {}}));
                    const ActivityReport report = gateway.edge()->activity().report(
                        visibility_for(*identity), limit == 0 ? kDefaultActivityLimit : limit,
                        read_monotonic());
                    auto reply = std::make_unique<v1::ActivityReply>();
                    write_rates(report.names, *reply->mutable_names());
                    write_rates(report.users, *reply->mutable_users());
                    write_rates(report.clients, *reply->mutable_clients());
                    for (const SlowRequest& slow : report.slow_requests)
                      write_slow_request(slow, *reply->add_slow_requests());
                    respond(std::move(reply));
                  });
}

}  // namespace pawl::real::api
