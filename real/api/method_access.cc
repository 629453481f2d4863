#include "real/api/method_access.h"

#include <set>
#include <utility>

namespace pawl::real::api {
namespace {

UnaryHandler guard_unary(const UnaryHandler& handler, const Gateway::Rule& rule) {
  return [handler, rule](Gateway& gateway, const CallContext& given, MessagePtr request, Respond respond) {
    const CallContext context = with_login(given);
    gateway.require(context, rule,
                    [&gateway, context, handler, held = std::make_shared<MessagePtr>(std::move(request)),
                     respond = std::move(respond)](const auth::Identity& identity) {
                      if (!identity) return respond(std::unexpected(wire::ApiError{identity.error(), {}}));
                      handler(gateway, context, std::move(*held), respond);
                    });
  };
}

StreamHandler guard_stream(const StreamHandler& handler, const Gateway::Rule& rule) {
  return [handler, rule](Gateway& gateway, const CallContext& given, const Message& request,
                         std::shared_ptr<ReplySink> sink) {
    const CallContext context = with_login(given);
    const std::shared_ptr<Message> copy(request.New());
    copy->CopyFrom(request);
    return gateway.guard(context, rule, std::move(sink),
                         [&gateway, context, handler, copy](std::shared_ptr<ReplySink> guarded) {
                           return handler(gateway, context, *copy, std::move(guarded));
                         });
  };
}

template <class Handler>
Handler audited(const Handler& handler, const std::string& action, bool is_repeated = false) {
  return [handler, action, is_repeated](Gateway& gateway, const CallContext& context, auto&&... rest) {
    const auth::UserPtr user = gateway.access().recall(*context.login).value_or(nullptr);
    auth::Audit& audit = gateway.access().audit();
    if (user && !(is_repeated && audit.was_logged_lately(*user, action))) audit.action(user.get(), action);
    return handler(gateway, context, std::forward<decltype(rest)>(rest)...);
  };
}

}  // namespace

void restrict_access(Method& method) {
  const std::set<std::string> checked{"Activity", "Auth",  "Cluster",   "Elections",
                                      "Leases",   "Locks", "Sequencer", "Store"};
  const std::string service(method.descriptor->service()->name());
  if (checked.contains(service)) return;
  const std::string action(method.descriptor->full_name());
  const Gateway::Rule rule = service == "Backups" ? auth::require_backup_right : auth::require_admin;
  if (method.stream) {
    method.stream = guard_stream(audited(method.stream, action), rule);
  } else if (service == "Scripts" || service == "Transactions") {
    // They do work of their own before their first request.
    method.unary = guard_unary(method.unary, auth::require_user);
  } else {
    // An archiver calls several times a second.
    method.unary = guard_unary(audited(method.unary, action, service == "Backups"), rule);
  }
}

}  // namespace pawl::real::api
