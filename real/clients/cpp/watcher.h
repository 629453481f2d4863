#pragma once
// A watch that resumes on another node without missing or repeating a change.

#include <memory>
#include <string>
#include <vector>

#include "core/machine/store/messages.h"
#include "real/clients/cpp/options.h"
#include "real/clients/cpp/result.h"

namespace pawl {

/// Made by Client::watch(). Use it from one thread at a time.
class Watcher {
 public:
  Watcher(Watcher&&) noexcept;
  Watcher& operator=(Watcher&&) noexcept;
  ~Watcher();

  /// Waits for at least one change, by default without a deadline. The watcher remains usable after a timeout
  /// or cancellation. Compacted means that its position has left the history.
  ClientResult<std::vector<store::Event>> next(const CallOptions& options = {});
  /// Pass it as WatchRequest::cursor to continue after the changes returned so far.
  std::string cursor() const;

 private:
  friend class Client;
  class Stream;
  explicit Watcher(std::unique_ptr<Stream> stream);

  std::unique_ptr<Stream> stream_;
};

}  // namespace pawl
