#include "real/edges/grpc/sequencer_service.h"

#include "real/edges/grpc/exchange.h"
#include "real/edges/grpc/page.h"
#include "real/edges/grpc/unary.h"

namespace pawl::real::api {
grpc::ServerUnaryReactor* SequencerService::Create(grpc::CallbackServerContext* context,
                                                   const v1::CreateRequest* request, v1::CreateReply* reply) {
  return serve<machine::Created>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* SequencerService::Next(grpc::CallbackServerContext* context,
                                                 const v1::NextRequest* request, v1::NextReply* reply) {
  return serve<machine::Reserved>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* SequencerService::Reserve(grpc::CallbackServerContext* context,
                                                    const v1::ReserveRequest* request,
                                                    v1::ReserveReply* reply) {
  return serve<machine::Reserved>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* SequencerService::Get(grpc::CallbackServerContext* context,
                                                const v1::GetRequest* request, v1::GetReply* reply) {
  return serve<machine::Found>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* SequencerService::Delete(grpc::CallbackServerContext* context,
                                                   const v1::DeleteRequest* request, v1::DeleteReply* reply) {
  return serve<machine::Deleted>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* SequencerService::List(grpc::CallbackServerContext* context,
                                                 const v1::ListRequest* request, v1::ListReply* reply) {
  return serve_page<machine::Listed>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* SequencerService::Alter(grpc::CallbackServerContext* context,
                                                  const v1::AlterRequest* request, v1::AlterReply* reply) {
  return serve<machine::Found>(entrance_, context, request, reply);
}

grpc::ServerUnaryReactor* SequencerService::Transact(grpc::CallbackServerContext* context,
                                                     const v1::TransactRequest* request,
                                                     v1::TransactReply* reply) {
  return serve<machine::Transacted>(entrance_, context, request, reply);
}

grpc::ServerBidiReactor<v1::ExchangeRequest, v1::ExchangeReply>* SequencerService::Exchange(
    grpc::CallbackServerContext* context) {
  return api::Exchange::start(*context, entrance_, exchanges_);
}

}  // namespace pawl::real::api
