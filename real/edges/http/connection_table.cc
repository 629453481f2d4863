#include "real/edges/http/connection_table.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "real/base/clock.h"

namespace pawl::real::http {

void ConnectionTable::add(std::shared_ptr<ClientConnection> connection) {
  const ClientConnection* key = connection.get();
  connections_.emplace(key, std::move(connection));
  size_ = connections_.size();
  schedule_tick();
}

void ConnectionTable::remove(const ClientConnection& connection) {
  connections_.erase(&connection);
  size_ = connections_.size();
}

void ConnectionTable::evict_down_to(std::size_t count) {
  if (size() <= count) return;
  using Entry = std::pair<Instant, ClientConnection*>;
  std::vector<Entry> idle;
  for (const auto& [key, connection] : connections_)
    if (const Instant since = connection->idle_since(); since != kNever)
      idle.emplace_back(since, connection.get());
  const auto evicted = static_cast<std::ptrdiff_t>(std::min(size() - count, idle.size()));
  std::ranges::nth_element(idle, idle.begin() + evicted, {}, &Entry::first);
  idle.erase(idle.begin() + evicted, idle.end());
  // The copy keeps the connection alive while it closes.
  for (const Entry& entry : idle) std::shared_ptr(connections_.at(entry.second))->close();
}

std::vector<std::shared_ptr<ClientConnection>> ConnectionTable::all() const {
  std::vector<std::shared_ptr<ClientConnection>> copy;
  copy.reserve(connections_.size());
  for (const auto& [key, connection] : connections_) copy.push_back(connection);
  return copy;
}

/// A port without connections does not wake its thread.
void ConnectionTable::schedule_tick() {
  if (connections_.empty() || std::exchange(is_tick_scheduled_, true)) return;
  timer_.expires_after(std::chrono::milliseconds(500));
  timer_.async_wait([this](const boost::system::error_code& canceled) {
    if (canceled) return;
    is_tick_scheduled_ = false;
    const Instant now = read_monotonic();
    for (const auto& connection : all()) connection->enforce_timeouts(now);
    schedule_tick();
  });
}

}  // namespace pawl::real::http
