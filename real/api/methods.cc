#include "real/api/methods.h"

#include <array>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/wire/activity.pb.h"
#include "core/wire/auth.pb.h"
#include "core/wire/backup.pb.h"
#include "core/wire/store_api.h"
#include "core/wire/transactions.pb.h"
#include "real/api/activity.h"
#include "real/api/client_call.h"
#include "real/api/cluster.h"
#include "real/api/lock_stream.h"
#include "real/api/method_access.h"
#include "real/api/scripts.h"
#include "real/api/spaces.h"
#include "real/api/transactions.h"
#include "real/api/users.h"
#include "real/auth/edits.h"
#include "real/backup/source.h"

namespace pawl::real::api {
namespace {

namespace pb = google::protobuf;

/// REST routes of the services in pawl.proto, which cannot import the `(operation)` option.
constexpr std::pair<std::string_view, std::string_view> kRoutes[] = {
    {"Sequencer.Create", "PUT /v1/sequences/{name}"},
    {"Sequencer.Next", "POST /v1/sequences/{name}:next"},
    {"Sequencer.Reserve", "POST /v1/sequences/{name}:reserve"},
    {"Sequencer.Get", "GET /v1/sequences/{name}"},
    {"Sequencer.Delete", "DELETE /v1/sequences/{name}"},
    {"Sequencer.Alter", "PATCH /v1/sequences/{name}"},
    {"Sequencer.Transact", "POST /v1/sequences:transact"},
    {"Sequencer.List", "GET /v1/sequences"},
    {"Locks.Acquire", "POST /v1/locks/{name}:acquire"},
    {"Locks.Await", "GET /v1/locks/{name}:await"},
    {"Locks.Wait", "POST /v1/locks/{name}:wait"},
    {"Locks.Renew", "POST /v1/locks/{name}:renew"},
    {"Locks.Release", "POST /v1/locks/{name}:release"},
    {"Locks.Get", "GET /v1/locks/{name}"},
    {"Locks.List", "GET /v1/locks"},
    {"Leases.Grant", "POST /v1/leases/{name}:grant"},
    {"Leases.Revoke", "POST /v1/leases/{name}:revoke"},
    {"Leases.TimeToLive", "GET /v1/leases/{name}"},
    {"Leases.List", "GET /v1/leases"},
    {"Elections.Campaign", "POST /v1/elections/{name}:campaign"},
    {"Elections.Proclaim", "POST /v1/elections/{name}:proclaim"},
    {"Elections.Resign", "POST /v1/elections/{name}:resign"},
    {"Elections.Observe", "GET /v1/elections/{name}:observe"},
    {"Cluster.Status", "GET /v1/cluster"},
    {"Cluster.Init", "POST /v1/cluster:init"},
    {"Cluster.TakeOver", "POST /v1/cluster:take-over"},
    {"Cluster.ChangeMembers", "POST /v1/cluster:change-members"},
    {"Cluster.TransferLeadership", "POST /v1/cluster:transfer-leadership"},
    {"Cluster.SetPriority", "POST /v1/cluster:set-priority"},
    {"Cluster.MoveGroup", "POST /v1/cluster:move-group"},
    {"Cluster.SetReplicas", "POST /v1/cluster:set-replicas"},
    {"Cluster.FinalizeUpgrade", "POST /v1/cluster:finalize-upgrade"},
};

const Message* prototype_of(const pb::Descriptor* type) {
  return pb::MessageFactory::generated_factory()->GetPrototype(type);
}

const pb::FieldDescriptor* field_of_type(const pb::Descriptor* wrapper, const pb::Descriptor* type) {
  for (int i = 0; i < wrapper->field_count(); ++i)
    if (wrapper->field(i)->message_type() == type) return wrapper->field(i);
  return nullptr;
}

template <class Wrapper>
Wrapper wrap(const pb::FieldDescriptor* field, MessagePtr request) {
  Wrapper wrapper;
  Wrapper::GetReflection()->SetAllocatedMessage(&wrapper, request.release(), field);
  return wrapper;
}

MessagePtr unwrap(Message& wrapper, const pb::FieldDescriptor* field) {
  return MessagePtr(wrapper.GetReflection()->ReleaseMessage(&wrapper, field));
}

/// `make_reply` turns the node's answer into the response, or returns null if a peer sent the wrong kind.
template <class MakeReply>
void submit_call(Gateway& gateway, const CallContext& context,
                 std::expected<wire::ApiAsk, wire::WireError> ask, Respond respond, MakeReply make_reply) {
  if (!ask)
    return respond(std::unexpected(wire::ApiError{{ErrorCode::InvalidArgument, ask.error().detail}, {}}));
  gateway.submit(
      context, *std::move(ask), [respond = std::move(respond), make_reply](const Answered& answered) {
        if (!answered.outcome) return respond(std::unexpected(error_of(answered)));
        if (MessagePtr reply = make_reply(*answered.outcome)) return respond(std::move(reply));
        respond(std::unexpected(
            wire::ApiError{{ErrorCode::LeadershipLost, "the leader sent a response of the wrong type"}, {}}));
      });
}

/// For a request that is an alternative of Step.
UnaryHandler step_handler(const pb::FieldDescriptor* input, const pb::FieldDescriptor* output) {
  PAWL_CHECK(input != nullptr && output != nullptr);
  return [input, output](Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
    submit_call(gateway, context, read_client_call(wrap<v1::Step>(input, std::move(request))),
                std::move(respond), [output](const machine::Answer& answer) {
                  v1::StepResult result;
                  wire::write_answer(answer, result);
                  return unwrap(result, output);
                });
  };
}

/// For a request that is an alternative of Call.
UnaryHandler call_handler(const pb::FieldDescriptor* input, const pb::FieldDescriptor* output) {
  PAWL_CHECK(output != nullptr);
  return [input, output](Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
    auto call = wrap<v1::Call>(input, std::move(request));
    const wire::ApiCall kind = *wire::kind_of(call);
    submit_call(gateway, context, read_client_call(std::move(call)), std::move(respond),
                [kind, output](const machine::Answer& answer) {
                  v1::Answer result;
                  wire::write_answer(kind, answer, result);
                  return unwrap(result, output);
                });
  };
}

UnaryHandler order_handler(const Message* reply) {
  return [reply](Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
    auto order = read_order(*request);
    if (!order) return respond(std::unexpected(wire::ApiError{order.error(), {}}));
    gateway.order(context, *std::move(order), [reply, respond = std::move(respond)](const Ordered& ordered) {
      if (!ordered.refusal) return respond(MessagePtr(reply->New()));
      respond(
          std::unexpected(wire::ApiError{*ordered.refusal, {ordered.leader, ordered.leader_addresses.grpc}}));
    });
  };
}

void serve_txn(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  submit_call(gateway, context, read_client_call(std::move(static_cast<v1::TxnRequest&>(*request))),
              std::move(respond), [](const machine::Answer& answer) -> MessagePtr {
                const auto* transacted = std::get_if<machine::Transacted>(&answer);
                if (transacted == nullptr) return nullptr;
                auto reply = std::make_unique<v1::TxnReply>();
                wire::write_answer(*transacted, *reply);
                return reply;
              });
}

void serve_status(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  gateway.status(context, [asked = static_cast<v1::StatusRequest&>(*request),
                           respond = std::move(respond)](const std::expected<NodeStatus, Error>& status) {
    if (!status) return respond(std::unexpected(wire::ApiError{status.error(), {}}));
    respond(std::make_unique<v1::StatusReply>(status_reply(asked, *status)));
  });
}

void serve_init(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  const bool is_user_name = auth::first_policy(context.certificate_name).has_value();
  const Initialize order{.is_forced = static_cast<v1::InitRequest&>(*request).force(),
                         .admin = is_user_name ? context.certificate_name : ""};
  gateway.order(context, order, [order, respond = std::move(respond)](const Ordered& ordered) {
    if (ordered.refusal) return respond(std::unexpected(wire::ApiError{*ordered.refusal, {}}));
    auto reply = std::make_unique<v1::InitReply>();
    reply->set_administrator(order.admin);
    respond(std::move(reply));
  });
}

Cancel serve_watch(Gateway& gateway, const CallContext& context, const Message& message,
                   std::shared_ptr<ReplySink> sink) {
  const auto& request = static_cast<const v1::WatchRequest&>(message);
  return gateway.watch(context,
                       {.space = request.space(),
                        .key = request.key(),
                        .prefix = request.prefix(),
                        .start = request.start(),
                        .end = request.end(),
                        .from_revision = request.from_revision(),
                        .cursor = request.cursor(),
                        .with_previous = request.with_previous(),
                        .ephemeral = request.ephemeral()},
                       std::move(sink));
}

Cancel serve_backup(Gateway& gateway, const CallContext& /*context*/, const Message& request,
                    std::shared_ptr<ReplySink> sink) {
  if (backup::Source* source = gateway.backups()) return source->start(request, std::move(sink));
  sink->finish(wire::ApiError{still_starting(), {}});
  return [] {};
}

/// Calls `serve` on the host's loop, if the request names this node's cluster.
template <class Request, class Serve>
void serve_for_own_cluster(Gateway& gateway, const CallContext& context, const Message& message,
                           Respond respond, Serve serve) {
  gateway.status(context, [&gateway, request = static_cast<const Request&>(message), serve,
                           respond = std::move(respond)](const std::expected<NodeStatus, Error>& status) {
    const auto refuse = [&](Error error) { respond(std::unexpected(wire::ApiError{std::move(error), {}})); };
    if (!status || gateway.backups() == nullptr) return refuse(still_starting());
    if (request.cluster_name().empty() || request.cluster_name() != status->lineage.cluster)
      return refuse({ErrorCode::InvalidArgument, "cluster_name is not that of this node's cluster"});
    serve(*gateway.backups(), *status, request, respond);
  });
}

void serve_backup_record(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  serve_for_own_cluster<v1::RecordBackupRequest>(
      gateway, context, *request, std::move(respond),
      [](backup::Source& source, const NodeStatus&, const v1::RecordBackupRequest& it, const Respond& done) {
        if (it.archived_indexes().empty())
          source.last_backup().record_now();
        else
          source.log_server().record(it);
        done(std::make_unique<v1::RecordBackupReply>());
      });
}

void serve_log_read(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond) {
  serve_for_own_cluster<v1::ReadLogRequest>(
      gateway, context, *request, std::move(respond),
      [](backup::Source& source, const NodeStatus& status, const v1::ReadLogRequest& it,
         const Respond& done) { source.log_server().read(status, it, done); });
}

/// Handlers are found by request type. Only a method that is not a single operation of the node needs its
/// own.
UnaryHandler unary_handler(const pb::MethodDescriptor& method) {
  const std::map<const pb::Descriptor*, UnaryHandler> own{
      {v1::TxnRequest::descriptor(), serve_txn},
      {v1::BeginRequest::descriptor(), serve_begin},
      {v1::ExecuteRequest::descriptor(), serve_execute},
      {v1::CommitRequest::descriptor(), serve_commit},
      {v1::RollbackRequest::descriptor(), serve_rollback},
      {v1::StatusRequest::descriptor(), serve_status},
      {v1::InitRequest::descriptor(), serve_init},
      {v1::RunScriptRequest::descriptor(), serve_script},
      {v1::ListSpacesRequest::descriptor(), serve_list_spaces},
      {v1::ActivityRequest::descriptor(), serve_activity},
      {v1::RecordBackupRequest::descriptor(), serve_backup_record},
      {v1::ReadLogRequest::descriptor(), serve_log_read},
  };
  const pb::Descriptor* input = method.input_type();
  const pb::Descriptor* output = method.output_type();
  if (own.contains(input)) return own.at(input);
  if (method.service()->name() == "Auth") return auth_handler(method);
  if (method.service()->name() == "Cluster") return order_handler(prototype_of(output));
  if (const auto* field = field_of_type(v1::Call::descriptor(), input))
    return call_handler(field, field_of_type(v1::Answer::descriptor(), output));
  return step_handler(field_of_type(v1::Step::descriptor(), input),
                      field_of_type(v1::StepResult::descriptor(), output));
}

StreamHandler stream_handler(const pb::MethodDescriptor& method) {
  const std::map<const pb::Descriptor*, StreamHandler> own{
      {v1::WatchRequest::descriptor(), serve_watch},
      {v1::ReadBackupRequest::descriptor(), serve_backup},
      {v1::AcquireRequest::descriptor(), Campaign::start},
      {v1::GetLockRequest::descriptor(), Observation::start},
  };
  PAWL_CHECK(own.contains(method.input_type()));
  return own.at(method.input_type());
}

Method make_method(const pb::MethodDescriptor* descriptor, std::string_view route, bool writes) {
  const std::size_t space = route.find(' ');
  PAWL_CHECK(descriptor != nullptr && space != std::string_view::npos);
  const bool streams = descriptor->server_streaming();
  return {.descriptor = descriptor,
          .request_prototype = prototype_of(descriptor->input_type()),
          .http_method = std::string(route.substr(0, space)),
          .http_path = std::string(route.substr(space + 1)),
          .writes = writes,
          .unary = streams ? nullptr : unary_handler(*descriptor),
          .stream = streams ? stream_handler(*descriptor) : nullptr};
}

/// The services whose methods have an `(operation)` option.
std::span<const pb::ServiceDescriptor* const> table_services() {
  static const std::array all{v1::Step::descriptor()->file()->FindServiceByName("Store"),
                              v1::AuthRequest::descriptor()->file()->FindServiceByName("Auth"),
                              v1::BeginRequest::descriptor()->file()->FindServiceByName("Transactions"),
                              v1::BackupPart::descriptor()->file()->FindServiceByName("Backups"),
                              v1::RunScriptRequest::descriptor()->file()->FindServiceByName("Scripts"),
                              v1::ActivityRequest::descriptor()->file()->FindServiceByName("Activity")};
  return all;
}

std::vector<Method> make_methods() {
  std::vector<Method> all;
  for (const pb::ServiceDescriptor* service : table_services()) {
    for (int i = 0; i < service->method_count(); ++i) {
      const v1::OperationRules& rules = service->method(i)->options().GetExtension(v1::operation);
      all.push_back(make_method(service->method(i), rules.http(), rules.writes()));
    }
  }
  for (const auto& [name, route] : kRoutes) {
    const auto* descriptor =
        pb::DescriptorPool::generated_pool()->FindMethodByName("pawl.v1." + std::string(name));
    all.push_back(make_method(descriptor, route, !route.starts_with("GET ")));
  }
  for (Method& method : all) restrict_access(method);
  return all;
}

}  // namespace

std::span<const Method> methods() {
  static const std::vector<Method> all = make_methods();
  return all;
}

}  // namespace pawl::real::api
