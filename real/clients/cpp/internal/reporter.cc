#include "real/clients/cpp/internal/reporter.h"

#include <cstdio>
#include <exception>
#include <utility>

namespace pawl::client {

void Reporter::log(ClientLogLevel level, const std::string& message) const {
  if (log_)
    log_(level, message);
  else if (level == ClientLogLevel::Warning)
    std::fputs(("pawl: " + message + "\n").c_str(), stderr);
}

void Reporter::note(ConnectionState state) {
  std::unique_lock lock(mutex_);
  if (std::exchange(connected_, state.connected) == state.connected) return;
  changes_.push_back(std::move(state));
  if (changes_.size() > 1) return;
  for (; !changes_.empty(); changes_.pop_front()) {
    const ConnectionState next = changes_.front();
    lock.unlock();
    deliver(next);
    lock.lock();
  }
}

void Reporter::deliver(const ConnectionState& state) const {
  if (state.connected)
    log(ClientLogLevel::Info, "connected endpoint=" + state.endpoint);
  else
    log(ClientLogLevel::Warning, "connection failed endpoint=" + state.endpoint + " error=" + state.error);
  try {
    if (hook_) hook_(state);
  } catch (const std::exception& error) {
    log(ClientLogLevel::Warning, std::string("the connection-state hook failed: ") + error.what());
  }
}

}  // namespace pawl::client
