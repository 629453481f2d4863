#include "real/clients/cpp/client.h"

#include "real/clients/cpp/internal/transport.h"

namespace pawl {

std::string make_idempotency_key() { return client::make_key({}); }

Client::Client(std::shared_ptr<client::Transport> transport) : transport_(std::move(transport)) {}

ClientResult<Client> Client::connect(ClientOptions options) {
  if (options.timeout.count() <= 0 || options.attempt_timeout.count() <= 0)
    return client::invalid("timeout and attempt_timeout must be positive");
  auto endpoints = client::Endpoints::create(options);
  if (!endpoints) return std::unexpected(endpoints.error());
  return Client(std::make_shared<client::Transport>(*std::move(endpoints),
                                                    client::duration_of(options.timeout),
                                                    client::duration_of(options.attempt_timeout)));
}

ClientResult<machine::Answer> Client::execute(Command command, const CallOptions& options) const {
  if (auto* query = std::get_if<machine::Query>(&command))
    return transport_->exchange(std::move(*query), transport_->policy(options));
  return transport_->write(
      {options.idempotency_key, std::get<machine::Operation>(std::move(command)), options.guard},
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

/// Of a scan that names no limit.
constexpr std::uint32_t kScanPageKeys = 1000;

ClientResult<std::uint64_t> Client::scan(store::ScanKeysRequest request,
                                         const std::function<bool(const store::KeyValue&)>& visit,
                                         const CallOptions& options) const {
  if (request.limit == 0) request.limit = kScanPageKeys;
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
