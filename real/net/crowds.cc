#include "real/net/crowds.h"

#include <algorithm>

namespace pawl::real {
namespace {

/// Among more, none stands out.
constexpr std::size_t kCountedMax = 4096;

}  // namespace

bool Crowds::came(const Arrival& arrival, Instant now) {
  const bool is_due = now >= period_ends_ && !crowds_.empty();
  if (now >= period_ends_) end_period(now);
  if (arrival.behind >= kLongQueue && has(arrival.sender)) ++crowds_[arrival.sender];
  return (!arrival.was_apart && count_in_common(arrival)) || is_due;
}

/// True if its sender has become a crowd.
bool Crowds::count_in_common(const Arrival& arrival) {
  if (arrival.behind < kLongQueue || in_common_.size() == kCountedMax) {
    in_common_.clear();
    return false;
  }
  if (++in_common_[arrival.sender] < kMany) return false;
  if (has(arrival.sender)) {
    // What it brought before it was set apart makes the queue long: the others are not to blame.
    in_common_.clear();
    return false;
  }
  return crowds_.size() < kCrowdsMax && crowds_.insert(in_common_.extract(arrival.sender)).inserted;
}

void Crowds::end_period(Instant now) {
  if (now >= period_ends_ + kPeriod) crowds_.clear();
  period_ends_ = now + kPeriod;
  std::size_t least = kMany;
  for (const auto& [sender, count] : crowds_) least = std::max(least, count / kLouder);
  std::erase_if(crowds_, [&](const auto& crowd) { return crowd.second < least; });
  for (auto& [sender, count] : crowds_) count = 0;
}

std::vector<Sender> Crowds::senders() const {
  std::vector<Sender> all;
  all.reserve(crowds_.size());
  for (const auto& [sender, count] : crowds_) all.push_back(sender);
  return all;
}

}  // namespace pawl::real
