#include "real/clients/cpp/client.h"

#include <random>

#include "core/client/request_key.h"
#include "real/base/clock.h"
#include "real/clients/cpp/internal/transport.h"

namespace pawl {
namespace {

/// Has no seed, which a forked process or a cloned machine would share.
class SystemEntropy final : public Choices {
 public:
  std::uint64_t choose(const char* /*label*/, std::uint64_t count) override {
    return std::uniform_int_distribution<std::uint64_t>(0, count - 1)(device_);
  }

 private:
  std::random_device device_;
};

}  // namespace

std::string make_idempotency_key() {
  thread_local SystemEntropy entropy;
  return client::make_request_key(real::read_wall(), entropy);
}

Client::Client(std::shared_ptr<client::Transport> transport) : transport_(std::move(transport)) {}

ClientResult<Client> Client::connect(ClientOptions options) {
  if (options.timeout.count() <= 0 || options.attempt_timeout.count() <= 0)
    return client::invalid("timeout and attempt_timeout must be positive");
  auto endpoints = client::Endpoints::create(options);
  if (!endpoints) return std::unexpected(endpoints.error());
  return Client(std::make_shared<client::Transport>(*std::move(endpoints), options));
}

ClientResult<machine::Answer> Client::execute(Command command, const CallOptions& options) const {
  if (auto* query = std::get_if<machine::Query>(&command))
    return transport_->exchange(std::move(*query), transport_->policy(options));
  return transport_->exchange(
      machine::Request{client::key_for(options), std::get<machine::Operation>(std::move(command)),
                       options.guard},
      transport_->policy(options));
}

ClientResult<machine::Listed> Client::list_sequences(machine::SequenceList page,
                                                     const CallOptions& options) const {
  return run<machine::Listed>(std::move(page), options);
}

ClientResult<machine::LocksListed> Client::list_locks(machine::LockList page,
                                                      const CallOptions& options) const {
  return run<machine::LocksListed>(std::move(page), options);
}

ClientResult<machine::Locked> Client::get_lock(std::string name, const CallOptions& options) const {
  return run<machine::Locked>(machine::LockGet{std::move(name)}, options);
}

ClientResult<machine::Transacted> Client::txn(machine::Transaction transaction,
                                              const CallOptions& options) const {
  return run<machine::Transacted>(std::move(transaction), options);
}

ClientResult<std::uint64_t> Client::scan(store::ScanKeysRequest request,
                                         const std::function<bool(const store::KeyValue&)>& visit,
                                         const CallOptions& options) const {
  do {
    const auto page = call(request, options);
    if (!page) return std::unexpected(page.error());
    for (const store::KeyValue& entry : page->entries)
      if (!visit(entry)) return page->revision;
    request.start = page->next;
    request.revision = page->revision;
    request.as_of = 0;
  } while (!request.start.empty());
  return request.revision;
}

}  // namespace pawl
