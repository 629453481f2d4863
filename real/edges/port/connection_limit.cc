#include "real/edges/port/connection_limit.h"

#include <algorithm>
#include <utility>

namespace pawl::real {
namespace {

constexpr std::size_t kDataPorts = 4;
constexpr std::size_t kKeptMin = 2;

// Of the data ports. They are the process's, like the open files that they stand for.
std::atomic<std::size_t> all_watching = 0;
std::atomic<std::size_t> all_others = 0;

std::size_t minus(std::size_t a, std::size_t b) { return a - std::min(a, b); }

}  // namespace

ConnectionLimit::ConnectionLimit(std::string flag, std::size_t others_max, WatchRoom room)
    : flag_(std::move(flag)), is_shared_(room.files != 0) {
  set(others_max, room);
}

void ConnectionLimit::set(std::size_t others_max, WatchRoom room) {
  others_max_ = others_max;
  room_ = room;
  count(watching_ + others_, watching_);
}

void ConnectionLimit::count(std::size_t connections, std::size_t watching) {
  const std::size_t more_watching = watching - std::exchange(watching_, watching);
  const std::size_t more_others = connections - watching - std::exchange(others_, connections - watching);
  // Both may have wrapped around.
  if (is_shared_) all_watching += more_watching;
  if (is_shared_) all_others += more_others;
  reported_max_ = watching_ + others_max();
}

std::size_t ConnectionLimit::kept_for_calls() const { return std::max<std::size_t>(room_.files / 64, 16); }

std::size_t ConnectionLimit::shared_files() const {
  return minus(room_.files, kDataPorts * kept_for_calls());
}

std::size_t ConnectionLimit::own_max() const { return is_shared_ ? room_.connections_max : others_max_; }

std::size_t ConnectionLimit::others_by_files() const {
  if (!is_shared_) return SIZE_MAX;
  return std::max(kept_for_calls(), minus(shared_files() + others_, all_watching + all_others));
}

std::size_t ConnectionLimit::others_max() const {
  return std::min({others_max_, std::max(minus(own_max(), watching_), kKeptMin), others_by_files()});
}

std::string ConnectionLimit::remedy() const {
  const bool is_by_flag = minus(own_max(), watching_) <= others_max() ||
                          (room_.connections_max == SIZE_MAX && others_max() == room_.default_max);
  return is_by_flag ? flag_ + "-connections" : "the open file limit";
}

std::string ConnectionLimit::watch_refusal() const {
  const auto reached = [](const std::string& limit) {
    return "this node has no room for another connection with a watch; use another node, or raise " + limit;
  };
  if (watching_ + std::max(own_max() / 8, kKeptMin) >= own_max()) return reached(flag_ + "-connections");
  if (!is_shared_) return {};
  if (all_watching >= room_.by_memory) return reached("--all-clients-mb");
  // This port's other connections can be evicted, but not those of the other ports.
  const bool has_files =
      all_watching + minus(all_others, others_) < std::max(shared_files(), kept_for_calls());
  return has_files ? "" : reached("the open file limit");
}

}  // namespace pawl::real
