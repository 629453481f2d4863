#pragma once
// What gRPC and JSON calls of the etcd port have in common.

#include <expected>
#include <memory>

#include "real/edges/etcd/service.h"
#include "real/edges/http/exchange.h"

namespace pawl::real::etcd {

class ExchangeCall : public Call {
 public:
  ExchangeCall(std::shared_ptr<http::Exchange> exchange, bool is_stream);

  const Metadata& metadata() const final { return metadata_; }
  Input try_read(Message& request) final;
  bool is_open() const final { return exchange_->is_open(); }
  bool is_congested() const final { return exchange_->is_congested(); }
  Signal& changed() final { return exchange_->changed; }
  void refuse_large_requests() final;
  bool begin_watch() final;

 protected:
  /// Consumes one message. False if it is incomplete.
  virtual std::expected<bool, Status> parse(Message& request) = 0;

  const std::shared_ptr<http::Exchange> exchange_;
  const bool is_stream_;
  std::size_t request_bytes_max_ = SIZE_MAX;

 private:
  Metadata metadata_;
  Reservation parsed_;
};

}  // namespace pawl::real::etcd
