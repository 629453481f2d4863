#pragma once
// Performs node::ReadValues on threads of its own, so that neither the serving loop nor a flush is involved.

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "core/node/effects.h"
#include "real/base/failure.h"
#include "real/disk/backend/backend.h"

namespace pawl::real {

class ValueReader {
 public:
  /// `done` and `failed` are called on the reading threads.
  ValueReader(const Backend& backend, std::function<void(node::ValuesRead)> done,
              std::function<void(Failure)> failed);

  void read(node::ReadValues wanted);

 private:
  void run(const std::stop_token& stop);

  const Backend& backend_;
  std::function<void(node::ValuesRead)> done_;
  std::function<void(Failure)> failed_;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::deque<node::ReadValues> waiting_;
  /// Started on demand.
  std::vector<std::jthread> threads_;
};

}  // namespace pawl::real
