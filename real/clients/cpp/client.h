#pragma once
// The C++ client of a pawl cluster. It is installed as <pawl/client.h>; see docs/clients/cpp.md.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "real/clients/cpp/block_allocator.h"
#include "real/clients/cpp/observer.h"
#include "real/clients/cpp/operations.h"
#include "real/clients/cpp/scoped_lock.h"
#include "real/clients/cpp/script.h"
#include "real/clients/cpp/watcher.h"

namespace pawl {
namespace client {
class Transport;
}

/// A new UUIDv7, for a caller that stores the key before it makes the call.
std::string make_idempotency_key();

/// Calls block, and any number of threads may make them. Copies share their connections, which close with the
/// last copy, lock, watcher or allocator.
class Client final : public ClientOperations {
 public:
  /// Validates the options and reads the TLS files. It does not wait for a node.
  static ClientResult<Client> connect(ClientOptions options);

  /// One page each.
  ClientResult<machine::Listed> list_sequences(machine::SequenceList page,
                                               const CallOptions& options = {}) const;
  ClientResult<machine::LocksListed> list_locks(machine::LockList page,
                                                const CallOptions& options = {}) const;
  /// The holder of a lock; NotFound if it is free.
  ClientResult<machine::Locked> get_lock(std::string name, const CallOptions& options = {}) const;

  /// Visits the keys of one snapshot in order, until `visit` returns false. Returns the snapshot's revision.
  /// The request's limit and the timeout apply to each page.
  ClientResult<std::uint64_t> scan(store::ScanKeysRequest request,
                                   const std::function<bool(const store::KeyValue&)>& visit,
                                   const CallOptions& options = {}) const;

  /// An if/then/else transaction in one request.
  ClientResult<machine::Transacted> txn(machine::Transaction transaction,
                                        const CallOptions& options = {}) const;

  /// Its argument is valid during the call, on one thread at a time. An error or exception rolls back.
  using TransactionBody = std::function<ClientResult<void>(const ClientOperations&)>;
  /// Runs `body` and commits, again after each conflict until the deadline. Returns the commit timestamp.
  ClientResult<std::uint64_t> transact(const TransactionBody& body, const CallOptions& options = {}) const;

  ClientResult<ScriptValue> run_script(const Script& script, const CallOptions& options = {}) const;

  /// Fails with LockHeld after `settings.wait`, which is added to the default timeout. It takes no
  /// idempotency key or guard.
  ClientResult<ScopedLock> lock(std::string name, const LockOptions& settings = {},
                                const CallOptions& options = {}) const;

  /// Follows the holder of a lock. It sends nothing before the first next().
  Observer observe(std::string name) const;

  /// Returns once a node has confirmed the watch, so no later change is missed.
  ClientResult<Watcher> watch(const store::WatchRequest& request, const CallOptions& options = {}) const;

 private:
  friend class BlockAllocator;

  explicit Client(std::shared_ptr<client::Transport> transport);
  ClientResult<machine::Answer> execute(Command command, const CallOptions& options) const override;

  std::shared_ptr<client::Transport> transport_;
};

}  // namespace pawl
