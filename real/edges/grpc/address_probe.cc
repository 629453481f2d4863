#include "real/edges/grpc/address_probe.h"

#include <chrono>
#include <utility>

#include "real/base/clock.h"

namespace pawl::real::api {
namespace {
constexpr Duration kProbeTimeout = seconds(2);
constexpr Duration kProbeInterval = milliseconds(500);
}  // namespace

AddressProbe::AddressProbe(std::string address, grpc::CompletionQueue& queue,
                           std::function<void()> on_success)
    : address_(std::move(address)), queue_(queue), on_success_(std::move(on_success)) {}

void AddressProbe::start(const std::string& trusted) {
  if (call_ || read_monotonic() < retry_at_) return;
  trusted_ = trusted;
  candidate_.reset();
  request_status(address_);
}

void AddressProbe::cancel() {
  on_success_ = nullptr;
  if (call_) call_->context.TryCancel();
}

void AddressProbe::request_status(const std::string& address) {
  call_ = std::make_unique<StatusCall>();
  call_->stub = v1::Cluster::NewStub(make_channel(address, kProbeTimeout));
  call_->context.set_deadline(std::chrono::system_clock::now() + std::chrono::nanoseconds(kProbeTimeout.ns));
  call_->reader = call_->stub->AsyncStatus(&call_->context, {}, &queue_);
  call_->reader->Finish(&call_->reply, &call_->status, static_cast<Completion*>(this));
}

void AddressProbe::complete(bool /*ok*/) {
  const std::unique_ptr<StatusCall> call = std::exchange(call_, nullptr);
  retry_at_ = read_monotonic() + kProbeInterval;
  if (!on_success_ || !call->status.ok()) return;
  if (!candidate_) {
    candidate_ = std::move(call->reply);
    request_status(trusted_);
  } else if (candidate_->cluster_id() == call->reply.cluster_id() &&
             candidate_->cluster_name() == call->reply.cluster_name()) {
    on_success_();
  }
}

}  // namespace pawl::real::api
