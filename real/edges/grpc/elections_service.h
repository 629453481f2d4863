#pragma once
// The calls of pawl.v1.Elections: those of locks, and two streams that tell what comes later.

#include "core/wire/pawl.grpc.pb.h"
#include "real/edges/grpc/entrance.h"

namespace pawl::real::api {

class ElectionsService final : public v1::Elections::CallbackService {
 public:
  explicit ElectionsService(Entrance& entrance) : entrance_(entrance) {}

  grpc::ServerWriteReactor<v1::LockReply>* Campaign(grpc::CallbackServerContext* context,
                                                    const v1::AcquireRequest* request) override;
  grpc::ServerUnaryReactor* Proclaim(grpc::CallbackServerContext* context, const v1::RenewRequest* request,
                                     v1::LockReply* reply) override;
  grpc::ServerUnaryReactor* Resign(grpc::CallbackServerContext* context, const v1::ReleaseRequest* request,
                                   v1::ReleaseReply* reply) override;
  grpc::ServerWriteReactor<v1::LockReply>* Observe(grpc::CallbackServerContext* context,
                                                   const v1::GetLockRequest* request) override;

 private:
  Entrance& entrance_;
};

}  // namespace pawl::real::api
