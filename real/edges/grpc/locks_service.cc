#include "real/edges/grpc/locks_service.h"

#include "real/api/lock_stream.h"
#include "real/edges/grpc/page.h"
#include "real/edges/grpc/stream.h"

namespace pawl::real::api {

grpc::ServerUnaryReactor* LocksService::Acquire(grpc::CallbackServerContext* context,
                                                const v1::AcquireRequest* request, v1::LockReply* reply) {
  return serve<machine::Answer>(entrance_, context, request, reply);
}

grpc::ServerWriteReactor<v1::LockReply>* LocksService::Wait(grpc::CallbackServerContext* context,
                                                            const v1::AcquireRequest* request) {
  return Stream<v1::LockReply>::start(entrance_, *context, Campaign::start, *request);
}

grpc::ServerUnaryReactor* LocksService::Renew(grpc::CallbackServerContext* context,
                                              const v1::RenewRequest* request, v1::LockReply* reply) {
  return serve<machine::Answer>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* LocksService::Release(grpc::CallbackServerContext* context,
                                                const v1::ReleaseRequest* request, v1::ReleaseReply* reply) {
  return serve<machine::Released>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* LocksService::Get(grpc::CallbackServerContext* context,
                                            const v1::GetLockRequest* request, v1::LockReply* reply) {
  return serve<machine::Answer>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* LocksService::Await(grpc::CallbackServerContext* context,
                                              const v1::AwaitRequest* request, v1::LockReply* reply) {
  return serve<machine::Answer>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* LocksService::List(grpc::CallbackServerContext* context,
                                             const v1::ListLocksRequest* request, v1::ListLocksReply* reply) {
  return serve_page<machine::LocksListed>(entrance_, context, request, reply);
}

}  // namespace pawl::real::api
