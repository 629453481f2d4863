#include "real/backup/transfer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/wire/entry.h"
#include "core/wire/utf8.h"
#include "real/base/clock.h"
#include "real/base/give_way.h"

namespace pawl::real::backup {
namespace {

constexpr std::size_t kPartBytes = 64U << 10U;
constexpr std::chrono::seconds kNodeTimeout(15);
constexpr std::chrono::seconds kCaptureTimeout(30);
constexpr std::chrono::seconds kClientTimeout(60);

}  // namespace

std::expected<std::uint64_t, Error> Transfer::run(const RowStore& rows, api::ReplySink& sink) {
  sink_ = &sink;
  RowSnapshot snapshot(rows);
  // Cut is never retried under one ID, so a replay cannot confuse two attempts.
  if (read_status() && start_capture(snapshot) && send_header() &&
      (request_.more_calls() || (commit(Barrier::Kind::Cut) && commit(Barrier::Kind::End))) &&
      await(is_captured_, kCaptureTimeout, "the barrier to reach this node")) {
    give_way(Nice::Very);
    if (std::ranges::all_of(log_->groups(), [&](CapturedGroup& it) { return send_group(snapshot, it); }))
      return sent_bytes_;
  }
  is_capturing_ = false;
  const std::lock_guard lock(mutex_);
  return std::unexpected(*error_);
}

bool Transfer::read_status() {
  host_.status([self = shared_from_this()](NodeStatus status) {
    self->status_ = std::move(status);
    self->signal(self->has_response_);
  });
  if (!await(has_response_, kNodeTimeout, "the node's status")) return false;
  if (status_.lineage.waiting.empty()) return true;
  return refuse(ErrorCode::NotLeader, "this node is still bootstrapping or joining");
}

bool Transfer::start_capture(RowSnapshot& snapshot) {
  if (request_.id() == 0)
    return refuse(ErrorCode::InvalidArgument, "id must be a random number other than 0");
  if (request_.groups().empty())
    for (std::uint64_t id = 0; id < status_.groups.size(); ++id) request_.add_groups(id);
  std::vector<CapturedGroup> groups;
  for (const std::uint64_t id : request_.groups()) {
    if (id >= status_.groups.size() || (!groups.empty() && id <= groups.back().id.value))
      return refuse(ErrorCode::InvalidArgument,
                    fmt::format("groups must be in ascending order and below {}", status_.groups.size()));
    const auto checkpoint = snapshot.mark(GroupId{id});
    if (!checkpoint) return refuse(ErrorCode::Overloaded, checkpoint.error().what);
    groups.push_back({GroupId{id}, *checkpoint});
  }
  log_.emplace(request_.id(), std::move(groups));
  is_capturing_ = true;
  return true;
}

bool Transfer::send_header() {
  v1::BackupHeader& header = *part_.mutable_header();
  header.set_id(request_.id());
  header.set_cluster_id(status_.cluster.value);
  header.set_cluster_name(status_.lineage.cluster);
  const identity::Ancestry& ancestry = status_.lineage.ancestry;
  header.set_family(ancestry.family);
  header.set_restored_at_us(ancestry.restored_at_us);
  for (const std::string& address : ancestry.peer_addresses)
    header.add_peer_addresses(wire::to_utf8(address));
  header.set_groups(status_.groups.size());
  header.set_feature_level(status_.lineage.directory_level);
  header.set_time(read_wall().ns / seconds(1).ns);
  return flush();
}

bool Transfer::commit(Barrier::Kind kind) {
  host_.submit(Barrier(request_.id(), kind).request(status_.groups.size()), node::WhenNotLeader::Forward,
               read_monotonic() + seconds(kNodeTimeout.count()), nullptr,
               [self = shared_from_this()](const Answered& answered) {
                 if (answered.outcome) return self->signal(self->has_response_);
                 self->fail({ErrorCode::Overloaded, "the backup's barrier needs a leader in every group: " +
                                                        answered.outcome.error().detail});
               });
  return await(has_response_, kNodeTimeout, "the barrier to commit");
}

bool Transfer::capture() {
  if (!is_capturing_) return false;
  const auto progress = log_->advance([&](GroupId id) -> const node::Group& { return host_.group(id); });
  if (progress && *progress != LogCapture::Progress::Complete)
    return *progress == LogCapture::Progress::HasBacklog;
  is_capturing_ = false;
  if (progress)
    signal(is_captured_);
  else
    fail(progress.error());
  return false;
}

bool Transfer::send_group(RowSnapshot& snapshot, CapturedGroup& group) {
  part_.set_group(group.id.value);
  part_.mutable_checkpoint()->set_index(group.checkpoint.index.value);
  part_.mutable_checkpoint()->set_time_ns(group.checkpoint.time.ns);
  bool is_sending = true;
  const auto read = snapshot.for_each(group.id, [&](std::string_view key, std::string_view value) {
    v1::BackupRow& row = *part_.add_rows();
    row.mutable_key()->assign(key);
    row.mutable_value()->assign(value);
    is_sending = added(key.size() + value.size());
    return is_sending;
  });
  if (!read) return refuse(ErrorCode::Overloaded, read.error().what);
  for (; is_sending && !group.entries.empty(); group.entries.pop_front()) {
    std::string& bytes = *part_.add_entries();
    bytes = wire::encode_entry(group.entries.front());
    is_sending = added(bytes.size());
  }
  part_.set_state_hash(group.state_hash);
  return is_sending && flush();
}

bool Transfer::added(std::size_t bytes) {
  part_bytes_ += bytes;
  return part_bytes_ < kPartBytes || flush();
}

bool Transfer::flush() {
  const auto next_at =
      Clock::now() +
      std::chrono::microseconds(bytes_per_second_ == 0 ? 0 : part_bytes_ * 1'000'000 / bytes_per_second_);
  v1::BackupPart next;
  next.set_group(part_.group());
  sink_->write(api::stream_reply(std::exchange(part_, std::move(next))),
               [self = shared_from_this()] { self->signal(self->has_response_); });
  sent_bytes_ += std::exchange(part_bytes_, 0);
  if (!await(has_response_, kClientTimeout, "the client to read")) return false;
  std::unique_lock lock(mutex_);
  return !changed_.wait_until(lock, next_at, [&] { return error_.has_value(); });
}

void Transfer::fail(Error error) {
  const std::lock_guard lock(mutex_);
  if (!error_) error_ = std::move(error);
  changed_.notify_one();
}

bool Transfer::refuse(ErrorCode code, std::string detail) {
  fail({code, std::move(detail)});
  return false;
}

bool Transfer::await(bool& flag, std::chrono::seconds timeout, std::string_view what) {
  std::unique_lock lock(mutex_);
  if (!changed_.wait_for(lock, timeout, [&] { return flag || error_; }))
    error_ = Error{ErrorCode::Overloaded, fmt::format("timed out waiting for {}", what)};
  flag = false;
  return !error_;
}

void Transfer::signal(bool& flag) {
  const std::lock_guard lock(mutex_);
  flag = true;
  changed_.notify_one();
}

}  // namespace pawl::real::backup
