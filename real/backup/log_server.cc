#include "real/backup/log_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/post.hpp>

#include "core/recovery/barrier.h"
#include "core/recovery/log_reading.h"
#include "real/base/clock.h"

namespace pawl::real::backup {
namespace {

constexpr int kEncodingCallsMax = 4;
constexpr Duration kCutTimeout = seconds(5);
/// The node looks this often whether its archivers are gone.
constexpr Duration kKeptEntriesUpdateInterval = seconds(60);

}  // namespace

LogServer::LogServer(Host& host, LastBackup& last_backup) : host_(host), last_backup_(last_backup) {
  update_kept_entries();
}

std::optional<Error> LogServer::check(const NodeStatus& status, const v1::ReadLogRequest& request) const {
  if (is_stopped_ || status.node.is_retiring)
    return Error{ErrorCode::ShuttingDown, "this node is shutting down; try another"};
  if (!status.lineage.waiting.empty()) return Error{ErrorCode::NotLeader, status.lineage.waiting};
  if (encoding_count_ >= kEncodingCallsMax)
    return Error{ErrorCode::Overloaded, "this node is serving too many archivers; retry later"};
  const std::uint64_t groups = host_.group_count();
  if (std::cmp_greater(request.after_size(), groups) ||
      std::ranges::any_of(request.after(), [&](const v1::LogPlace& it) { return it.group() >= groups; }))
    return Error{ErrorCode::InvalidArgument, fmt::format("the cluster has only the groups below {}", groups)};
  if (request.begins_cut() && request.cut_id() == 0)
    return Error{ErrorCode::InvalidArgument, "cut_id must be a random number other than 0"};
  return std::nullopt;
}

void LogServer::read(const NodeStatus& status, const v1::ReadLogRequest& request,
                     const api::Respond& respond) {
  const std::lock_guard lock(mutex_);
  if (auto error = check(status, request))
    return respond(std::unexpected(wire::ApiError{*std::move(error), {}}));
  if (request.begins_cut()) begin_cut(request.cut_id());
  if (!encoder_) encoder_.emplace(1);
  ++encoding_count_;
  boost::asio::post(
      *encoder_, [this, request, respond,
                  excerpts = recovery::collect_logs(request, host_.node(), time_of_last_step())]() mutable {
        auto reply = std::make_unique<v1::ReadLogReply>(recovery::encode_logs(request, std::move(excerpts)));
        --encoding_count_;
        respond(std::move(reply));
      });
}

/// The archiver learns the result from the logs.
void LogServer::begin_cut(std::uint64_t id) {
  using recovery::Barrier;
  const auto submit = [&host = host_, id, groups = host_.group_count()](Barrier::Kind kind,
                                                                        std::function<void(Answered)> done) {
    host.submit(Barrier(id, kind).request(groups), node::WhenNotLeader::Forward,
                read_monotonic() + kCutTimeout, nullptr, std::move(done));
  };
  submit(Barrier::Kind::Cut, [submit](const Answered& answered) {
    if (answered.outcome) submit(Barrier::Kind::End, [](const Answered&) {});
  });
}

void LogServer::record(const v1::RecordBackupRequest& request) {
  const std::lock_guard lock(mutex_);
  if (std::cmp_not_equal(request.archived_indexes_size(), host_.group_count())) return;
  last_backup_.record_archive(request.complete_us());
  kept_.add_report({request.archived_indexes().data(), host_.group_count()}, read_monotonic());
  update_kept_entries();
}

/// A process that was stopped for a while knows nothing of the time since.
Now LogServer::time_of_last_step() const {
  const Now now = read_clocks();
  return {last_step_at_, now.wall - (now.monotonic - last_step_at_)};
}

void LogServer::after_step(Instant now) {
  last_step_at_ = now;
  if (now >= update_at_) update_kept_entries();
}

void LogServer::update_kept_entries() {
  update_at_ = read_monotonic() + kKeptEntriesUpdateInterval;
  const bool is_followed = last_backup_.is_followed();
  for (GroupId group; group.value < host_.group_count(); group = group.next())
    host_.keep_entries_after(group, is_followed ? kept_.needed_after(group) : LogIndex{UINT64_MAX});
}

void LogServer::stop() {
  const std::lock_guard lock(mutex_);
  if (!std::exchange(is_stopped_, true) && encoder_) encoder_->join();
}

}  // namespace pawl::real::backup
