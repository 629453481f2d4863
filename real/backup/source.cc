#include "real/backup/source.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "real/backup/transfer.h"

namespace pawl::real::backup {
namespace {

Error shutting_down() { return {ErrorCode::ShuttingDown, "this node is shutting down; try another"}; }

}  // namespace

Source::Source(Host& host, const Folder& folder, const RowStore& rows, std::uint64_t bytes_per_second,
               const Log& log)
    : host_(host), rows_(rows), bytes_per_second_(bytes_per_second), log_(log), last_backup_(folder, log) {
  host.add(*this);
}

api::Cancel Source::start(const api::Message& request, std::shared_ptr<api::ReplySink> sink) {
  const auto transfer = std::make_shared<Transfer>(host_, static_cast<const v1::ReadBackupRequest&>(request),
                                                   bytes_per_second_);
  // Joined after the lock is released.
  std::jthread previous;
  std::unique_lock lock(mutex_);
  const auto refuse = [&](Error error) -> api::Cancel {
    lock.unlock();
    sink->finish(wire::ApiError{std::move(error), {}});
    return [] {};
  };
  if (is_retired_) return refuse(shutting_down());
  auto* const slot = std::ranges::find_if(slots_, [](const Slot& it) { return !it.is_busy; });
  if (slot == slots_.end())
    return refuse({ErrorCode::Overloaded, "this node is already serving two backups; retry later"});
  slot->transfer = transfer;
  slot->is_busy = true;
  try {
    previous = std::exchange(slot->thread,
                             std::jthread([this, slot, transfer, sink] { serve(*slot, *transfer, *sink); }));
  } catch (const std::system_error& error) {
    slot->is_busy = false;
    return refuse({ErrorCode::Overloaded, std::string("cannot start a thread: ") + error.what()});
  }
  return [weak = slot->transfer] {
    if (const auto running = weak.lock())
      running->fail({ErrorCode::TimedOut, "the client cancelled the call"});
  };
}

void Source::serve(Slot& slot, Transfer& transfer, api::ReplySink& sink) {
  log_.info("backup started");
  const auto sent = transfer.run(rows_, sink);
  if (sent) {
    log_.info("backup sent bytes={}", *sent);
    sink.finish(std::nullopt);
  } else {
    log_.warn("backup failed error={}", sent.error().detail);
    sink.finish(wire::ApiError{sent.error(), {}});
  }
  slot.is_busy = false;
}

void Source::after_step(Instant now) {
  log_server_.after_step(now);
  wake_at_ = kNever;
  for (const Slot& slot : slots_) {
    if (!slot.is_busy) continue;
    const std::lock_guard lock(mutex_);
    if (const auto transfer = slot.transfer.lock(); transfer && transfer->capture()) wake_at_ = now;
  }
}

void Source::retire() {
  const std::lock_guard lock(mutex_);
  is_retired_ = true;
  for (const Slot& slot : slots_)
    if (const auto transfer = slot.transfer.lock()) transfer->fail(shutting_down());
}

void Source::stop() {
  retire();
  for (Slot& slot : slots_) slot.thread = {};
  log_server_.stop();
}

}  // namespace pawl::real::backup
