#include "real/edges/grpc/cluster_service.h"

#include "real/api/cluster.h"
#include "real/edges/grpc/call_context.h"
#include "real/edges/grpc/status.h"

namespace pawl::real::api {

grpc::ServerUnaryReactor* ClusterService::Status(grpc::CallbackServerContext* context,
                                                 const v1::StatusRequest* request, v1::StatusReply* reply) {
  return relay_.route({context, request, reply}, [this, request, reply](grpc::ServerUnaryReactor* reactor) {
    Edge* edge = entrance_.edge();
    if (edge == nullptr)
      return reactor->Finish({grpc::StatusCode::UNAVAILABLE, "this node is still starting; try again"});
    edge->status([reactor, request, reply](const NodeStatus& status) {
      *reply = status_reply(*request, status);
      reactor->Finish(grpc::Status::OK);
    });
  });
}

grpc::ServerUnaryReactor* ClusterService::ChangeMembers(grpc::CallbackServerContext* context,
                                                        const v1::ChangeMembersRequest* request,
                                                        v1::ChangeMembersReply* reply) {
  return order({context, request, reply});
}

grpc::ServerUnaryReactor* ClusterService::TransferLeadership(grpc::CallbackServerContext* context,
                                                             const v1::TransferLeadershipRequest* request,
                                                             v1::TransferLeadershipReply* reply) {
  return order({context, request, reply});
}

grpc::ServerUnaryReactor* ClusterService::SetPriority(grpc::CallbackServerContext* context,
                                                      const v1::SetPriorityRequest* request,
                                                      v1::SetPriorityReply* reply) {
  return order({context, request, reply});
}

grpc::ServerUnaryReactor* ClusterService::MoveGroup(grpc::CallbackServerContext* context,
                                                    const v1::MoveGroupRequest* request,
                                                    v1::MoveGroupReply* reply) {
  return order({context, request, reply});
}

grpc::ServerUnaryReactor* ClusterService::SetReplicas(grpc::CallbackServerContext* context,
                                                      const v1::SetReplicasRequest* request,
                                                      v1::SetReplicasReply* reply) {
  return order({context, request, reply});
}

grpc::ServerUnaryReactor* ClusterService::FinalizeUpgrade(grpc::CallbackServerContext* context,
                                                          const v1::FinalizeUpgradeRequest* request,
                                                          v1::FinalizeUpgradeReply* reply) {
  return order({context, request, reply});
}

grpc::ServerUnaryReactor* ClusterService::order(const ClusterCall& call) {
  return relay_.route(
      call, [this, call, order = read_order(*call.request)](grpc::ServerUnaryReactor* reactor) {
        if (!order) return reactor->Finish(status_of(order.error(), {}));
        entrance_.gateway().order(
            call_context(entrance_.callers(), *call.context), *order, [reactor](const Ordered& ordered) {
              const wire::LeaderHint leader{.node = ordered.leader, .address = ordered.leader_addresses.grpc};
              reactor->Finish(ordered.refusal ? status_of(*ordered.refusal, leader) : grpc::Status::OK);
            });
      });
}

}  // namespace pawl::real::api
