#include "real/host/activity.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "real/host/slow_log.h"

namespace pawl::real {
namespace {

/// By space and subject.
using RequestCounts = std::map<std::pair<std::string, std::string>, std::uint64_t>;

void hide_from(const Visibility& visibility, RequestLabel& label) {
  static const CallerPtr hidden =
      std::make_shared<const Caller>(Caller{Activity::kHidden, Activity::kHidden});
  if (!visibility.shows_caller(*label.caller)) label.caller = hidden;
  if (visibility.shows_name(label.space, label.name)) return;
  label.space.clear();
  label.name = Activity::kHidden;
}

auto kind_of(const SlowRequest& request) {
  return std::tuple(request.label.operation, request.label.command, request.label.is_large);
}

/// The spaces of Redis databases have the same prefix as the node's own.
bool is_internal(std::string_view space) {
  return space.starts_with("pawl.") && !space.starts_with("pawl.redis.");
}

std::vector<RequestRate> highest_rates(const RequestCounts& counts, std::size_t limit) {
  constexpr auto kWindowsPerMinute = static_cast<std::uint64_t>(seconds(60).ns / Activity::kWindow.ns);
  std::vector<RequestRate> rates;
  for (const auto& [key, count] : counts) rates.push_back({key.first, key.second, count * kWindowsPerMinute});
  std::ranges::sort(rates, std::greater{}, &RequestRate::per_minute);
  rates.resize(std::min(rates.size(), limit));
  return rates;
}

}  // namespace

void Activity::count_request(const RequestLabel& label, std::uint64_t count, Instant now) {
  if (now >= window_end_) {
    window_end_ = now + kWindow;
    stride_ = 1;
    const std::scoped_lock lock(mutex_);
    earlier_samples_ = std::exchange(samples_, {});
  }
  if ((random_() & (stride_ - 1)) != 0) return;
  const std::scoped_lock lock(mutex_);
  samples_.push_back({label, now, count * stride_});
  while (samples_.size() >= kSamplesPerWindowMax) halve_samples();
}

/// At random, because a pipeline can repeat its requests in a fixed pattern.
void Activity::halve_samples() {
  stride_ *= 2;
  std::erase_if(samples_, [&](const Sample&) { return random_() % 2 == 0; });
  for (Sample& sample : samples_) sample.weight *= 2;
}

void Activity::add_slow_request(SlowRequest request) {
  const std::scoped_lock lock(mutex_);
  request.id = ++slow_count_;
  slow_requests_.push_front(std::move(request));
  // Thousands can arrive at once, so a quarter makes room at a time.
  if (slow_requests_.size() > kSlowRequestsMax + kSlowRequestsMax / 4)
    keep_varied(slow_requests_, kSlowRequestsMax, kind_of);
}

void Activity::clear_slow_requests() {
  const std::scoped_lock lock(mutex_);
  slow_requests_.clear();
}

std::vector<SlowRequest> Activity::slow_requests(const Visibility& visibility, std::size_t limit) const {
  std::unique_lock lock(mutex_);
  std::vector<SlowRequest> requests(slow_requests_.begin(), slow_requests_.end());
  lock.unlock();
  keep_varied(requests, kSlowRequestsMax, kind_of);
  requests.resize(std::min(requests.size(), limit));
  for (SlowRequest& request : requests) hide_from(visibility, request.label);
  return requests;
}

ActivityReport Activity::report(const Visibility& visibility, std::size_t limit, Instant now) const {
  ActivityReport report;
  std::vector<Sample> samples;
  {
    const std::scoped_lock lock(mutex_);
    for (const auto* window : {&earlier_samples_, &samples_})
      for (const Sample& sample : *window)
        if (now - sample.at < kWindow) samples.push_back(sample);
  }
  report.slow_requests = slow_requests(visibility, kSlowRequestsMax);
  keep_varied(report.slow_requests, limit, kind_of);
  RequestCounts names;
  RequestCounts users;
  RequestCounts clients;
  for (auto& [label, at, weight] : samples) {
    hide_from(visibility, label);
    const Caller& caller = *label.caller;
    if (!is_internal(label.space)) names[{label.space, label.name}] += weight;
    users[{"", caller.user}] += weight;
    clients[{"", caller.address.substr(0, caller.address.rfind(':'))}] += weight;
  }
  report.names = highest_rates(names, limit);
  report.users = highest_rates(users, limit);
  report.clients = highest_rates(clients, limit);
  return report;
}

}  // namespace pawl::real
