#include "core/node/group/awaiting.h"

#include <utility>

#include "core/base/marks.h"

namespace pawl::node {

void Awaiting::add(Instant until, machine::LockNews news, Kept kept) {
  by_news_.emplace(news, next_);
  waiting_.emplace_hint(waiting_.end(), next_++, Place{until, std::move(news), std::move(kept)});
}

std::vector<Awaiting::Kept> Awaiting::take(const machine::LockNews& news, LogIndex applied) {
  std::vector<Kept> taken;
  for (auto [at, end] = by_news_.equal_range(news); at != end;) {
    const auto place = waiting_.find(at->second);
    const bool is_old = applied <= place->second.kept.as_of;
    PAWL_SOMETIMES("node.news-are-older-than-who-waits-for-them", is_old);
    if (!is_old) taken.push_back(std::move(waiting_.extract(place).mapped().kept));
    at = is_old ? std::next(at) : by_news_.erase(at);
  }
  return taken;
}

std::vector<Awaiting::Kept> Awaiting::take_due(Instant now) {
  if (next_deadline() > now) return {};
  const machine::LockNews news = waiting_.begin()->second.news;
  return take(news, LogIndex{UINT64_MAX});
}

std::vector<Awaiting::Kept> Awaiting::take_all() {
  std::vector<Kept> taken;
  taken.reserve(count());
  for (auto& [order, place] : std::exchange(waiting_, {})) taken.push_back(std::move(place.kept));
  by_news_.clear();
  return taken;
}

}  // namespace pawl::node
