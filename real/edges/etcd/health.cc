#include "real/edges/etcd/health.h"

#include "real/edges/grpc/health.pb.h"

namespace pawl::real::etcd {
namespace {

using ::grpc::health::v1::HealthCheckRequest;
using ::grpc::health::v1::HealthCheckResponse;

Task<Status> report_grpc_health(Context& context, bool is_watch) {
  constexpr KnownStatus kUnknownService{Code::NotFound, "unknown service"};
  HealthCheckRequest request;
  const bool has_request = co_await context.call->read(request);
  if (!has_request) co_return kNoRequest;
  if (!is_watch && !request.service().empty()) co_return kUnknownService;
  HealthCheckResponse response;
  response.set_status(request.service().empty() ? HealthCheckResponse::SERVING
                                                : HealthCheckResponse::SERVICE_UNKNOWN);
  context.call->send(response);
  // The service ends the call when the node stops.
  while (is_watch && context.call->is_open()) co_await context.call->changed().wait();
  co_return kOk;
}

}  // namespace

Task<Status> check_grpc_health(Context& context) { return report_grpc_health(context, false); }

Task<Status> watch_grpc_health(Context& context) { return report_grpc_health(context, true); }

}  // namespace pawl::real::etcd
