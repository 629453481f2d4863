#pragma once
// The calls of pawl.v1.Locks.

#include "core/wire/pawl.grpc.pb.h"
#include "real/edges/grpc/entrance.h"

namespace pawl::real::api {

class LocksService final : public v1::Locks::CallbackService {
 public:
  explicit LocksService(Entrance& entrance) : entrance_(entrance) {}

  grpc::ServerUnaryReactor* Acquire(grpc::CallbackServerContext* context, const v1::AcquireRequest* request,
                                    v1::LockReply* reply) override;
  grpc::ServerWriteReactor<v1::LockReply>* Wait(grpc::CallbackServerContext* context,
                                                const v1::AcquireRequest* request) override;
  grpc::ServerUnaryReactor* Renew(grpc::CallbackServerContext* context, const v1::RenewRequest* request,
                                  v1::LockReply* reply) override;
  grpc::ServerUnaryReactor* Release(grpc::CallbackServerContext* context, const v1::ReleaseRequest* request,
                                    v1::ReleaseReply* reply) override;
  grpc::ServerUnaryReactor* Get(grpc::CallbackServerContext* context, const v1::GetLockRequest* request,
                                v1::LockReply* reply) override;
  grpc::ServerUnaryReactor* Await(grpc::CallbackServerContext* context, const v1::AwaitRequest* request,
                                  v1::LockReply* reply) override;
  grpc::ServerUnaryReactor* List(grpc::CallbackServerContext* context, const v1::ListLocksRequest* request,
                                 v1::ListLocksReply* reply) override;

 private:
  Entrance& entrance_;
};

}  // namespace pawl::real::api
