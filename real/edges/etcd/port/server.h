#pragma once
// The etcd port: gRPC, the JSON gateway and the monitoring pages on one address.

#include <memory>

#include "real/disk/reclaim_space.h"
#include "real/edges/etcd/settings.h"
#include "real/edges/http/server.h"

namespace pawl::real {
class Host;
}

namespace pawl::real::api {
class Gateway;
}

namespace pawl::real::etcd {

class Service;

class EtcdPort final : private http::Adapter {
 public:
  /// Stop the gateway before a port that has started is destroyed.
  EtcdPort(const Settings& settings, api::Gateway& gateway);
  ~EtcdPort() override;

  http::Server& server() { return server_; }
  const http::Server& server() const { return server_; }
  /// The gateway must be open, to `host`.
  void start(Host& host, const ReclaimSpace& reclaim_space);
  void change(const Settings& settings);

 private:
  void serve(std::shared_ptr<http::Exchange> exchange) override;
  http::HttpResponse refusal(const http::Refusal& refusal) const override;
  std::optional<http::GrpcStatus> status_of_unread_call() const override;
  void on_retire() override;
  bool is_idle() const override;

  Task<bool> serve_page(std::shared_ptr<http::Exchange> exchange);
  void tick();

  api::Gateway& gateway_;
  Host* host_ = nullptr;
  Settings settings_;
  http::Server server_;
  std::unique_ptr<Service> service_;
};

}  // namespace pawl::real::etcd
