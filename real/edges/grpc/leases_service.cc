#include "real/edges/grpc/leases_service.h"

#include "real/edges/grpc/exchange.h"
#include "real/edges/grpc/page.h"

namespace pawl::real::api {

grpc::ServerUnaryReactor* LeasesService::Grant(grpc::CallbackServerContext* context,
                                               const v1::AcquireRequest* request, v1::LockReply* reply) {
  return serve<machine::Answer>(entrance_, context, request, reply);
}

grpc::ServerBidiReactor<v1::ExchangeRequest, v1::ExchangeReply>* LeasesService::KeepAlive(
    grpc::CallbackServerContext* context) {
  return Exchange::start(*context, entrance_, exchanges_);
}

grpc::ServerUnaryReactor* LeasesService::Revoke(grpc::CallbackServerContext* context,
                                                const v1::ReleaseRequest* request, v1::ReleaseReply* reply) {
  return serve<machine::Released>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* LeasesService::TimeToLive(grpc::CallbackServerContext* context,
                                                    const v1::GetLockRequest* request, v1::LockReply* reply) {
  return serve<machine::Answer>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* LeasesService::List(grpc::CallbackServerContext* context,
                                              const v1::ListLocksRequest* request,
                                              v1::ListLocksReply* reply) {
  return serve_page<machine::LocksListed>(entrance_, context, request, reply);
}

}  // namespace pawl::real::api
