#pragma once
// The calls of pawl.v1.Leases: those of locks under the names that leases have elsewhere.

#include "core/wire/pawl.grpc.pb.h"
#include "real/edges/grpc/entrance.h"
#include "real/edges/grpc/exchanges.h"

namespace pawl::real::api {

class LeasesService final : public v1::Leases::CallbackService {
 public:
  LeasesService(Entrance& entrance, Exchanges& exchanges) : entrance_(entrance), exchanges_(exchanges) {}

  grpc::ServerUnaryReactor* Grant(grpc::CallbackServerContext* context, const v1::AcquireRequest* request,
                                  v1::LockReply* reply) override;
  grpc::ServerBidiReactor<v1::ExchangeRequest, v1::ExchangeReply>* KeepAlive(
      grpc::CallbackServerContext* context) override;
  grpc::ServerUnaryReactor* Revoke(grpc::CallbackServerContext* context, const v1::ReleaseRequest* request,
                                   v1::ReleaseReply* reply) override;
  grpc::ServerUnaryReactor* TimeToLive(grpc::CallbackServerContext* context,
                                       const v1::GetLockRequest* request, v1::LockReply* reply) override;
  grpc::ServerUnaryReactor* List(grpc::CallbackServerContext* context, const v1::ListLocksRequest* request,
                                 v1::ListLocksReply* reply) override;

 private:
  Entrance& entrance_;
  Exchanges& exchanges_;
};

}  // namespace pawl::real::api
