#pragma once
// Calls that list: each holds its place among the few that are made and sent at a time, until gRPC has done
// with it.

#include "real/edges/grpc/unary.h"

namespace pawl::real::api {

class Page final : public grpc::ServerUnaryReactor {
 public:
  explicit Page(Entrance& entrance) : entrance_(entrance) {}
  void OnDone() override {
    entrance_.end_page();
    delete this;
  }

 private:
  Entrance& entrance_;
};

/// As serve(); refuses where too many are under way.
template <class Part, class Request, class Reply>
grpc::ServerUnaryReactor* serve_page(Entrance& entrance, grpc::CallbackServerContext* context,
                                     const Request* request, Reply* reply) {
  if (entrance.begin_page()) return serve_by<Part>(new Page(entrance), entrance, *context, request, reply);
  grpc::ServerUnaryReactor* refusal = context->DefaultReactor();
  refusal->Finish(status_of({ErrorCode::Overloaded, "too many list requests in progress; retry later"}, {}));
  return refusal;
}

}  // namespace pawl::real::api
