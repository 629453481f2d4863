#pragma once
// The calls of pawl.v1.Cluster.

#include <expected>

#include "core/wire/pawl.grpc.pb.h"
#include "real/edges/grpc/entrance.h"
#include "real/edges/grpc/relay.h"

namespace pawl::real::api {

class ClusterService final : public v1::Cluster::CallbackService {
 public:
  explicit ClusterService(Entrance& entrance) : entrance_(entrance) {}

  grpc::ServerUnaryReactor* Status(grpc::CallbackServerContext* context, const v1::StatusRequest* request,
                                   v1::StatusReply* reply) override;
  grpc::ServerUnaryReactor* ChangeMembers(grpc::CallbackServerContext* context,
                                          const v1::ChangeMembersRequest* request,
                                          v1::ChangeMembersReply* reply) override;
  grpc::ServerUnaryReactor* TransferLeadership(grpc::CallbackServerContext* context,
                                               const v1::TransferLeadershipRequest* request,
                                               v1::TransferLeadershipReply* reply) override;
  grpc::ServerUnaryReactor* SetPriority(grpc::CallbackServerContext* context,
                                        const v1::SetPriorityRequest* request,
                                        v1::SetPriorityReply* reply) override;
  grpc::ServerUnaryReactor* MoveGroup(grpc::CallbackServerContext* context,
                                      const v1::MoveGroupRequest* request,
                                      v1::MoveGroupReply* reply) override;
  grpc::ServerUnaryReactor* SetReplicas(grpc::CallbackServerContext* context,
                                        const v1::SetReplicasRequest* request,
                                        v1::SetReplicasReply* reply) override;
  grpc::ServerUnaryReactor* FinalizeUpgrade(grpc::CallbackServerContext* context,
                                            const v1::FinalizeUpgradeRequest* request,
                                            v1::FinalizeUpgradeReply* reply) override;

 private:
  grpc::ServerUnaryReactor* order(const ClusterCall& call);

  Entrance& entrance_;
  Relay relay_{entrance_};
};

}  // namespace pawl::real::api
