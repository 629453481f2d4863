#include "real/cli/etcd/target.h"

#include <algorithm>
#include <utility>

#include "core/base/plural.h"

namespace pawl::real::cli::etcd_import {
namespace {

/// A step stays short for the group's other clients.
constexpr std::size_t kStepBytes = 1U << 20U;
constexpr std::size_t kItemOverheadBytes = 256;
constexpr std::uint32_t kScanKeys = 10'000;
constexpr std::size_t kTimersPerRequest = 500;

template <class Reply>
const Reply& reply_of(const machine::Answer& answer) {
  const auto* reply = store::reply_as<Reply>(answer);
  if (reply == nullptr) throw Failure{{ErrorCode::Unsupported, "the node's response has the wrong type"}};
  return *reply;
}

}  // namespace

machine::Answer Target::call(client::Content content) {
  machine::Outcome outcome =
      api::call_and_wait(session_, {.content = std::move(content), .deadline = patience_});
  if (!outcome) throw Failure{std::move(outcome.error())};
  patience_ = std::max(patience_, kOutageMax);
  return *std::move(outcome);
}

std::optional<machine::Answer> Target::write(machine::Operation operation) try {
  return call(machine::Request{session_.make_key(), std::move(operation)});
} catch (const Failure& failure) {
  if (failure.error.code != ErrorCode::AlreadyDone) throw;
  return std::nullopt;
}

store::SpaceReply Target::describe() {
  return reply_of<store::SpaceReply>(
      call(machine::Query(store::operation({store::GetSpaceRequest{etcd::kSpace}}))));
}

void Target::for_each_key(const std::string& start, const std::string& end,
                          const std::function<void(const store::KeyValue&)>& visit) {
  constexpr std::size_t kBoundBytes = store::kKeySizeMax + 1;
  store::ScanKeysRequest scan{.space = etcd::kSpace,
                              .start = start.substr(0, kBoundBytes),
                              .end = end.substr(0, kBoundBytes),
                              .limit = kScanKeys,
                              .during_import = true};
  do {
    const machine::Answer answer = call(machine::Query(store::operation({scan})));
    const auto& page = reply_of<store::ScanKeysReply>(answer);
    std::ranges::for_each(page.entries, std::cref(visit));
    scan.start = page.next;
  } while (!scan.start.empty());
}

void Target::for_each_lease(const std::function<void(const etcd::Lease&)>& visit) {
  machine::LockList list{.prefix = etcd::kLeasePrefix, .limit = kListPageMax};
  for (bool has_more = true; has_more;) {
    const auto page = std::get<machine::LocksListed>(call(machine::Query(list)));
    has_more = page.more;
    for (const auto& [lock, holds] : page.claims) {
      if (const etcd::Lease lease = etcd::Lease::of(lock); lease.id != 0 && holds) visit(lease);
      list.after = lock.name;
      list.after_token = lock.token;
    }
  }
}

store::ImportReply Target::send(store::ImportRequest step) try {
  step.space = etcd::kSpace;
  step.step = step_;
  auto reply = reply_of<store::ImportReply>(
      call(machine::Request{session_.make_key(), store::operation({std::move(step)})}));
  step_ = reply.step;
  revision_ = reply.revision;
  return reply;
} catch (const Failure& failure) {
  // Another client goes on with it.
  if (failure.error.reason == ErrorReason::ImportLost) step_ = 0;
  throw;
}

std::string Target::begin() {
  // The response can be too long for an idempotency record. Another request only takes over once more.
  std::optional<machine::Answer> answer;
  while (!answer) answer = write(store::operation({store::ImportRequest{etcd::kSpace}}));
  const auto reply = reply_of<store::ImportReply>(*answer);
  step_ = reply.step;
  revision_ = reply.revision;
  return progress_ = reply.progress;
}

void Target::make_room(std::size_t bytes) {
  if (staged_bytes_ != 0 && staged_bytes_ + bytes + kItemOverheadBytes > kStepBytes) flush();
  staged_bytes_ += bytes + kItemOverheadBytes;
}

void Target::stage(const pb::KeyValue& entry) {
  make_room(entry.key().size() + entry.value().size());
  keys_.insert_or_assign(
      keys_.end(), entry.key(),
      store::ImportedKey{.key = entry.key(),
                         .value = Bytes(entry.value()),
                         .revision = static_cast<std::uint64_t>(entry.mod_revision()),
                         .create_revision = static_cast<std::uint64_t>(entry.create_revision()),
                         .version = static_cast<std::uint64_t>(entry.version()),
                         .lease = etcd::lease_lock(entry.lease())});
}

void Target::stage_deletion(const std::string& key) {
  if (key.size() > store::kKeySizeMax) return;
  make_room(key.size());
  keys_[key] = {key};
}

void Target::stage(const etcd::Lease& lease) {
  make_room(0);
  const std::string name = etcd::lease_lock(lease.id);
  leases_[name] = {name, lease.owner(),
                   static_cast<std::uint64_t>(lease.lock_lease().ns / milliseconds(1).ns)};
}

void Target::stage_lease_removal(std::int64_t id) {
  make_room(0);
  leases_[etcd::lease_lock(id)] = {etcd::lease_lock(id)};
}

void Target::flush() {
  store::ImportRequest step{.progress = progress_};
  for (auto& [name, lease] : std::exchange(leases_, {})) step.leases.push_back(std::move(lease));
  for (auto& [name, key] : std::exchange(keys_, {})) step.keys.push_back(std::move(key));
  if (std::exchange(staged_bytes_, 0) != 0) send(std::move(step));
}

std::uint64_t Target::start_timers(std::int64_t extra_seconds) {
  std::uint64_t count = 0;
  machine::Transaction timers;
  const auto send_timers = [&] {
    if (!timers.steps.empty()) write(std::exchange(timers, {}));
  };
  for_each_lease([&](const etcd::Lease& lease) {
    ++count;
    if (lease.has_timer()) timers.steps.emplace_back(store::operation({lease.timer(extra_seconds)}));
    if (timers.steps.size() == kTimersPerRequest) send_timers();
  });
  send_timers();
  return count;
}

std::uint64_t Target::finish(std::uint64_t revision) {
  flush();
  // Timers lie in another space. The first ones last long enough even if this program ends with the import.
  constexpr std::int64_t kFinishSecondsMax = 3600;
  const std::uint64_t imported = start_timers(kFinishSecondsMax);
  send({.finish_at = revision});
  start_timers(0);
  return imported;
}

std::uint64_t Target::abandon() {
  begin();
  // A resumed import must not rely on what was copied.
  progress_.clear();
  std::uint64_t count = 0;
  ProgressLine line;
  for_each_key("", "", [&](const store::KeyValue& entry) {
    stage_deletion(entry.key);
    line.show("deleted {}", quantity(++count, "key"));
  });
  flush();
  for_each_lease([&](const etcd::Lease& lease) { stage_lease_removal(lease.id); });
  flush();
  send({.finish_at = revision_});
  return count;
}

}  // namespace pawl::real::cli::etcd_import
