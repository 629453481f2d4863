#include "core/node/pools.h"

#include <algorithm>
#include <array>

namespace pawl::node {
namespace {

constexpr std::array kResources{&Resources::waiting_requests,    &Resources::waiting_bytes,
                                &Resources::sequence_bytes,      &Resources::lock_bytes,
                                &Resources::timed_keys,          &Resources::log_entries,
                                &Resources::log_bytes,           &Resources::history_bytes,
                                &Resources::ephemeral_bytes,     &Resources::ephemeral_history_bytes,
                                &Resources::recent_history_bytes};

bool log_exceeds(const Resources& usage, const Resources& limits) {
  return usage.log_entries > limits.log_entries || usage.log_bytes > limits.log_bytes;
}

}  // namespace

Resources& Resources::operator+=(const Resources& more) {
  for (const auto resource : kResources) this->*resource += more.*resource;
  return *this;
}

Pools::Pools(const Resources& capacity, const Resources& minimum, std::uint64_t groups)
    : capacity_(capacity), minimum_(minimum), accounts_(groups) {}

void Pools::record(GroupId group, const Step& step) {
  Account& account = accounts_[group.value];
  for (Written* written : {&written_, &account.exempt}) {
    written->entries += step.appended_entries;
    written->bytes += step.appended_bytes;
  }
  if (!log_exceeds(account.usage, minimum_) || step.log_base >= account.charged_until) {
    account.exempt = written_;
    account.charged_until = step.log_base.plus(step.usage.log_entries);
  }
  for (const auto resource : kResources) total_.*resource += step.usage.*resource - account.usage.*resource;
  account.usage = step.usage;
}

Resources Pools::limits_of(GroupId group) const {
  const Account& account = accounts_[group.value];
  Resources others;
  for (const auto resource : kResources) others.*resource = total_.*resource - account.usage.*resource;
  if (log_exceeds(account.usage, minimum_)) {
    others.log_entries = std::max(others.log_entries, written_.entries - account.exempt.entries);
    others.log_bytes = std::max(others.log_bytes, written_.bytes - account.exempt.bytes);
  }
  Resources limits;
  for (const auto resource : kResources) {
    const std::uint64_t left = capacity_.*resource - std::min(capacity_.*resource, others.*resource);
    limits.*resource = std::max(left, minimum_.*resource);
  }
  return limits;
}

bool Pools::has_excess_log(GroupId group) const {
  return log_exceeds(accounts_[group.value].usage, limits_of(group));
}

}  // namespace pawl::node
