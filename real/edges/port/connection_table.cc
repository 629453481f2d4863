#include "real/edges/port/connection_table.h"

#include <chrono>
#include <utility>

#include "real/base/clock.h"

namespace pawl::real {
namespace {

constexpr Duration kTickInterval = milliseconds(500);
/// Other work of the thread goes on between two batches.
constexpr int kChecksPerBatch = 256;
/// In addition to the limit. The node keeps so many descriptors spare.
constexpr std::size_t kLeavingMax = 16;

}  // namespace

void ConnectionTable::add(std::shared_ptr<ClientConnection> connection) {
  connection->table_id_ = ++last_id_;
  connection->list_ = &by_idleness_;
  connection->place_ = by_idleness_.insert(by_idleness_.end(), connection.get());
  connections_.emplace(last_id_, std::move(connection));
  recount();
  schedule_tick(kTickInterval);
}

void ConnectionTable::remove(ClientConnection& connection) {
  std::exchange(connection.list_, nullptr)->erase(connection.place_);
  connections_.erase(std::uint64_t{connection.table_id_});
  recount();
}

void ConnectionTable::recount() {
  size_ = connections_.size();
  limit_.count(connections_.size(), watching_.size());
}

std::string ConnectionTable::begin_watch(ClientConnection& connection) {
  if (connection.list_ == nullptr || connection.list_ == &leaving_) return "the connection is being closed";
  if (connection.watches_ == 0) {
    if (std::string refusal = limit_.watch_refusal(); !refusal.empty()) {
      warn_(refusal);
      return refusal;
    }
    move(connection, watching_);
    recount();
  }
  ++connection.watches_;
  return {};
}

void ConnectionTable::end_watch(ClientConnection& connection) {
  if (--connection.watches_ != 0 || connection.list_ != &watching_) return;
  move(connection, by_idleness_);
  recount();
}

void ConnectionTable::move(ClientConnection& connection, List& list) {
  list.splice(list.end(), *std::exchange(connection.list_, &list), connection.place_);
}

void ConnectionTable::touch(ClientConnection& connection) {
  if (connection.list_ != &leaving_ && connection.list_ != &watching_) move(connection, by_idleness_);
}

std::shared_ptr<ClientConnection> ConnectionTable::hold(const ClientConnection& connection) const {
  return connections_.at(connection.table_id_);
}

bool ConnectionTable::make_room() {
  const std::size_t limit = limit_.others_max();
  if (connections_.size() - watching_.size() >= limit)
    warn_("closing the longest idle connections (raise " + limit_.remedy() + " to allow more)");
  for (; by_idleness_.size() + spared_.size() >= limit; ++evicted_count_)
    if (!evict_one(limit)) return false;
  return true;
}

/// At most three quarters of the limit are spared. Otherwise clients that never read could take every place.
bool ConnectionTable::evict_one(std::size_t limit) {
  while (spared_.size() <= limit * 3 / 4 && !by_idleness_.empty()) {
    const auto longest_idle = hold(*by_idleness_.front());
    if (!longest_idle->has_something_to_lose()) {
      longest_idle->close();
      return true;
    }
    move(*longest_idle, spared_);
  }
  if (leaving_.size() == kLeavingMax) {
    const auto slowest = hold(*leaving_.front());
    if (!slowest->may_be_cut_short()) return false;
    slowest->close();
  }
  // The latest one goes, so that those spared before a flood began stay.
  const auto latest = hold(*spared_.back());
  move(*latest, leaving_);
  latest->leave();
  return true;
}

std::vector<std::shared_ptr<ClientConnection>> ConnectionTable::all() const {
  std::vector<std::shared_ptr<ClientConnection>> copy;
  copy.reserve(connections_.size());
  for (const auto& [id, connection] : connections_) copy.push_back(connection);
  return copy;
}

/// A port without connections does not wake its thread.
void ConnectionTable::schedule_tick(Duration delay) {
  if (connections_.empty() || std::exchange(is_tick_scheduled_, true)) return;
  timer_.expires_after(std::chrono::nanoseconds(delay.ns));
  timer_.async_wait([this](const boost::system::error_code& canceled) {
    if (!canceled) tick();
  });
}

void ConnectionTable::tick() {
  is_tick_scheduled_ = false;
  const Instant now = read_monotonic();
  for (int i = 0; i < kChecksPerBatch; ++i) {
    const auto next = connections_.upper_bound(checked_id_);
    if (next == connections_.end()) {
      checked_id_ = 0;
      return schedule_tick(kTickInterval);
    }
    checked_id_ = next->first;
    const std::shared_ptr<ClientConnection> connection = next->second;
    if (connection->list_ == &spared_ && !connection->has_something_to_lose())
      move(*connection, by_idleness_);
    connection->enforce_timeouts(now);
  }
  schedule_tick(milliseconds(1));
}

}  // namespace pawl::real
