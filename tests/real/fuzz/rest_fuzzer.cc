// HTTP/1 requests through routing and binding. Whatever binds can be printed as JSON again.

#include "real/edges/http/origin.h"
#include "real/edges/rest/binding.h"
#include "real/edges/rest/json.h"
#include "real/edges/rest/json_printer.h"
#include "tests/real/fuzz/http_harness.h"

namespace pawl::real::rest {
namespace {

class BindingAdapter final : public http::Adapter {
 public:
  void serve(std::shared_ptr<http::Exchange> exchange) override { exchange->port.run(bind(exchange)); }
  HttpResponse refusal(const http::Refusal& it) const override {
    return refuse(it.status, it.reason).error();
  }

 private:
  static Task<bool> bind(std::shared_ptr<http::Exchange> exchange) {
    if (const auto refused = http::check_origin(exchange->request, {}, false)) exchange->refuse(*refused);
    const auto route = find_route(exchange->request);
    if (!route) exchange->respond(route.error());
    if (!exchange->is_open()) co_return false;
    const bool has_body = co_await exchange->read_body(body_limit(**route));
    if (!has_body) co_return false;
    const auto bound = bind_request(**route, exchange->request, exchange->input.take());
    exchange->respond(bound
                          ? HttpResponse{.body = message_json(*bound->message, bound->presentation.encoding)}
                          : bound.error());
    co_return true;
  }
};

}  // namespace
}  // namespace pawl::real::rest

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  pawl::real::rest::BindingAdapter adapter;
  pawl::real::http::Harness(adapter).converse(bytes, false);
  return 0;
}
