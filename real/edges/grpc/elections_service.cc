#include "real/edges/grpc/elections_service.h"

#include "real/api/lock_stream.h"
#include "real/edges/grpc/stream.h"
#include "real/edges/grpc/unary.h"

namespace pawl::real::api {

grpc::ServerWriteReactor<v1::LockReply>* ElectionsService::Campaign(grpc::CallbackServerContext* context,
                                                                    const v1::AcquireRequest* request) {
  return Stream<v1::LockReply>::start(entrance_, *context, api::Campaign::start, *request);
}

grpc::ServerUnaryReactor* ElectionsService::Proclaim(grpc::CallbackServerContext* context,
                                                     const v1::RenewRequest* request, v1::LockReply* reply) {
  return serve<machine::Answer>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* ElectionsService::Resign(grpc::CallbackServerContext* context,
                                                   const v1::ReleaseRequest* request,
                                                   v1::ReleaseReply* reply) {
  return serve<machine::Released>(entrance_, context, request, reply);
}

grpc::ServerWriteReactor<v1::LockReply>* ElectionsService::Observe(grpc::CallbackServerContext* context,
                                                                   const v1::GetLockRequest* request) {
  return Stream<v1::LockReply>::start(entrance_, *context, Observation::start, *request);
}

}  // namespace pawl::real::api
