#pragma once
// Follows the leader of an election, which is the holder of a lock.

#include <memory>
#include <optional>
#include <string>

#include "real/clients/cpp/options.h"
#include "real/clients/cpp/result.h"

namespace pawl {
namespace client {
class Transport;
}

/// Made by Client::observe(). Use it from one thread at a time.
class Observer {
 public:
  /// The first call returns the current leader, or nothing if there is none. Later calls wait for another
  /// token or owner, by default without a deadline. A short-lived leader can be skipped.
  ClientResult<std::optional<machine::Lock>> next(const CallOptions& options = {});

 private:
  friend class Client;
  Observer(std::shared_ptr<client::Transport> transport, std::string name);

  std::shared_ptr<client::Transport> transport_;
  machine::LockGet poll_;
};

}  // namespace pawl
