#include "real/cli/archive_command.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <deque>
#include <future>
#include <ranges>
#include <thread>

#include "core/base/utc_text.h"
#include "core/recovery/archiver.h"
#include "real/backup/archive_directory.h"
#include "real/backup/segment_file.h"
#include "real/base/clock.h"
#include "real/base/random_choices.h"
#include "real/cli/archive_nodes.h"
#include "real/cli/archive_uploads.h"
#include "real/cli/backup_command.h"
#include "real/cli/member_calls.h"
#include "real/cli/output.h"
#include "real/cli/signal_handlers.h"
#include "real/disk/durable_file.h"

namespace pawl::real::cli {
namespace {

using recovery::ArchiveFile;
using ArchiveResult = std::expected<void, Failure>;

/// The pause after a round that has brought entries, and after one that has brought none.
constexpr std::chrono::milliseconds kBusyPause(100);
constexpr std::chrono::milliseconds kIdlePause(400);
constexpr Duration kLogReadTimeoutMin = seconds(2);
constexpr Duration kLogReadTimeoutMax = seconds(120);
constexpr Duration kBaseRetryPause = seconds(10);
/// After a signal, the archiver takes at most this long to get the last writes.
constexpr Duration kFinalReadTime = seconds(3);

void say(const std::string& text) { write_error(fmt::format("pawl: {}\n", text)); }

/// Prints each trouble once, until it is over.
class TroubleLog {
 public:
  void add(const std::string& trouble) {
    if (told_.size() < kTroublesMax && told_.insert(trouble).second) say("retrying: " + trouble);
  }
  /// Returns whether there was any.
  bool clear() { return !std::exchange(told_, {}).empty(); }

 private:
  static constexpr std::size_t kTroublesMax = 20;
  std::set<std::string> told_;
};

/// Creates the cluster's directory, locks it, and cleans up after a process that was killed.
std::expected<backup::File, Failure> take_directory(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::create_directories(path.parent_path(), error);
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return std::unexpected(cannot("create", path));
  if (const auto synced = sync_parents(path); !synced) return std::unexpected(synced.error());
  backup::File lock(std::fopen(path.c_str(), "re"));
  if (!lock) return std::unexpected(cannot("open", path));
  if (::flock(::fileno(lock.get()), LOCK_EX | LOCK_NB) != 0)
    return std::unexpected(errno == EWOULDBLOCK
                               ? Failure{kExitTryLater, "another archiver is using " + path.string()}
                               : cannot("lock", path));
  std::vector<std::filesystem::path> open_segments;
  for (std::filesystem::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    const auto name = backup::parse_archive_name(it->path().filename());
    if (name && name->suffix.starts_with(".partial-")) std::filesystem::remove(it->path(), error);
    if (name && name->suffix == backup::kOpenSuffix) open_segments.push_back(it->path());
  }
  if (error)
    return std::unexpected(
        Failure{kExitDisk, fmt::format("cannot clean up {}: {}", path.string(), error.message())});
  for (std::filesystem::path& segment : open_segments)
    if (const auto ended = backup::end_open_segment(segment.replace_extension()); !ended)
      return std::unexpected(ended.error());
  if (const auto synced = sync_folder(path, kExitDisk); !synced) return std::unexpected(synced.error());
  return lock;
}

/// Archives one cluster, into a directory that is locked.
class ClusterArchiver {
 public:
  ClusterArchiver(const Flags& flags, const ArchivedCluster& cluster,
                  const backup::ArchiveDirectory& directory, Duration retention, const RemoteCommands& remote)
      : flags_(flags),
        cluster_(cluster),
        directory_(directory),
        retention_(retention),
        nodes_(flags, cluster),
        uploads_(directory, remote, retention) {}
  ~ClusterArchiver() { is_base_unwanted_ = true; }

  /// Returns after a signal, or once another cluster has taken this one's place.
  ArchiveResult run() {
    if (const auto begun = begin(); !begun) return begun;
    while (!EndNoted::is_wanted() && !nodes_.is_replaced()) {
      const auto has_written = take_round();
      if (!has_written) return std::unexpected(has_written.error());
      ArchiveResult done = archiver_->has_lost_entries() ? bridge_hole() : look_after_base();
      if (!done) return done;
      const bool is_busy = *has_written || base_.valid() || !is_announced_;
      if (!archiver_->is_behind()) std::this_thread::sleep_for(is_busy ? kBusyPause : kIdlePause);
    }
    return finish();
  }

 private:
  struct EndedSegment {
    ArchiveFile file;
    std::uint64_t complete_us = 0;
  };

  /// Continues the newest chain if its last segment is intact.
  ArchiveResult begin() {
    const auto files = directory_.list();
    if (!files) return std::unexpected(files.error());
    const auto newest = *files | std::views::transform(&recovery::StoredFile::id) | std::views::reverse;
    const std::uint64_t chain = files->empty() ? 0 : files->back().id.chain;
    archiver_.emplace(cluster_.name, cluster_.groups, chain, recovery::Archiver::Options{});
    const auto segment = std::ranges::find(newest, false, &ArchiveFile::is_base);
    if (segment == newest.end() || (*segment).chain != chain) return begin_chain();
    const auto resumed = directory_.read_segment(
        *segment, [&](const recovery::ArchiveBlock& it) { return archiver_->resume(it); });
    if (!resumed) {
      say(resumed.error() + "; the archive goes on with a new base");
      return begin_chain();
    }
    ended_.push_back({*segment, archiver_->moment().complete_us()});
    const auto base = std::ranges::find_if(newest, &ArchiveFile::is_base);
    if (base == newest.end() || (*base).chain != chain || (*base).number <= archiver_->moment().base())
      return {};
    const auto contents =
        backup::read_backup(directory_.path_of(*base), [](auto&, auto&) { return backup::Checked(); });
    if (contents) archiver_->add_base(*base, contents->last_indexes());
    needs_base_ = !contents;
    return {};
  }

  ArchiveResult begin_chain() {
    const auto now_us =
        static_cast<std::uint64_t>(std::max<std::int64_t>(read_wall().ns / microseconds(1).ns, 0));
    archiver_.emplace(cluster_.name, cluster_.groups, std::max(now_us, archiver_->chain() + 1),
                      recovery::Archiver::Options{});
    is_announced_ = false;
    needs_base_ = true;
    return {};
  }

  ArchiveResult bridge_hole() {
    is_base_unwanted_ = true;
    base_ = {};
    if (const auto ended = write(archiver_->take_final_block()); !ended) return ended;
    const std::uint64_t end_us = archiver_->moment().complete_us();
    say(fmt::format(
        "the nodes no longer have the entries that the archive needs, so it has a hole{}; taking a new base",
        archiver_->moment().base() == 0 ? "" : " after " + utc_microsecond(end_us)));
    return begin_chain();
  }

  /// Returns whether it has written a block.
  std::expected<bool, Failure> take_round() {
    const std::vector<ArchiveNodes::Node> nodes = nodes_.nodes();
    if (nodes.empty()) {
      troubles_.add("no member of the cluster responds");
    } else {
      for (const auto& [source, request] :
           archiver_->begin_round(nodes.size(), RandomChoices::fresh() | 1U, read_monotonic()))
        if (const auto read = read_log(nodes[source], request); !read) return std::unexpected(read.error());
    }
    const auto block = archiver_->take_block(read_monotonic());
    if (const auto written = write(block); !written) return std::unexpected(written.error());
    report_progress();
    return block.has_value();
  }

  ArchiveResult read_log(const ArchiveNodes::Node& node, const v1::ReadLogRequest& request) {
    const Instant began = read_monotonic();
    v1::ReadLogReply reply;
    const auto read = call_member(node.channel, node.route.member, read_timeout_, "/pawl.v1.Backups/ReadLog",
                                  request, reply);
    // The timeout follows the time that a call takes, so that a slow link is not taken for a dead node.
    const Duration took = read_monotonic() - began;
    read_timeout_ = std::clamp(took * (read ? 4 : 2), kLogReadTimeoutMin, kLogReadTimeoutMax);
    if (read) {
      has_read_ = true;
      if (troubles_.clear()) say(fmt::format("reading from node {}", node.route.member));
      archiver_->on_reply(request, std::move(reply), read_monotonic());
      return {};
    }
    const ErrorCode code = read.error().code;
    const std::string trouble = fmt::format("node {}: {}", node.route.member, read.error().detail);
    if (!has_read_ && (code == ErrorCode::Unauthenticated || code == ErrorCode::PermissionDenied))
      return std::unexpected(Failure{1, trouble});
    troubles_.add(trouble);
    archiver_->on_failure(request);
    nodes_.note_failure();
    return {};
  }

  ArchiveResult write(const std::optional<recovery::ArchiveBlock>& block) {
    if (!block) return {};
    if (block->has_header()) {
      segment_id_ = {block->header().chain(), block->header().number()};
      segment_.emplace(directory_.path_of(segment_id_));
    }
    if (const auto appended = segment_->append(*block); !appended || !block->ends_segment()) return appended;
    segment_.reset();
    ended_.push_back({segment_id_, block->moment().complete_us()});
    has_new_files_ = true;
    uploads_.notify();
    return {};
  }

  /// With an upload command, only what has left this machine counts as complete.
  void report_progress() {
    const recovery::ArchiveMoment& moment = archiver_->moment();
    const ArchiveFile base{archiver_->chain(), moment.base(), ArchiveFile::Kind::Base};
    if (moment.base() != 0 && !std::exchange(is_announced_, true))
      say(fmt::format("following cluster {}; {} can be restored", cluster_.name, directory_.path().string()));
    has_stored_base_ = moment.base() != 0 && (has_stored_base_ || uploads_.has_uploaded(base));
    for (; has_stored_base_ && !ended_.empty() && uploads_.has_uploaded(ended_.front().file);
         ended_.pop_front())
      complete_us_ = std::max(complete_us_, ended_.front().complete_us);
    if (has_stored_base_ && ended_.empty() && (!segment_ || uploads_.has_uploaded(segment_id_)))
      complete_us_ = moment.complete_us();
    nodes_.set_progress(archiver_->indexes(), complete_us_);
  }

  ArchiveResult look_after_base() {
    if (base_.valid())
      return base_.wait_for(std::chrono::seconds(0)) == std::future_status::ready ? take_base()
                                                                                  : ArchiveResult();
    const auto next = archiver_->next_base();
    if (!next || read_monotonic() < base_retry_at_) return {};
    if (std::exchange(has_new_files_, false) && !needs_base_) {
      const auto files = directory_.list();
      if (!files) return std::unexpected(files.error());
      needs_base_ = recovery::needs_base(*files, archiver_->chain(), retention_);
    }
    if (!needs_base_) return {};
    base_id_ = *next;
    is_base_unwanted_ = false;
    base_ = std::async(std::launch::async, [this, path = directory_.path_of(base_id_)] {
      return save_backup(flags_, path, [this] { return is_base_unwanted_.load(); });
    });
    return {};
  }

  ArchiveResult take_base() {
    const BackupResult saved =
        base_.get().value_or(std::unexpected(Failure{kExitUnavailable, "it was stopped"}));
    if (!saved) {
      say("cannot take a base, and will try again: " + saved.error().what);
      base_retry_at_ = read_monotonic() + kBaseRetryPause;
      return {};
    }
    if (const std::string path = directory_.path_of(base_id_);
        saved->header().cluster_name() != cluster_.name) {
      base_retry_at_ = read_monotonic() + kBaseRetryPause;
      return std::remove(path.c_str()) == 0 ? ArchiveResult()
                                            : std::unexpected(cannot("delete", path, kExitDisk));
    }
    say(fmt::format("saved the base {}: {} bytes", directory_.name_of(base_id_), saved->bytes()));
    archiver_->add_base(base_id_, saved->last_indexes());
    needs_base_ = false;
    uploads_.notify();
    return {};
  }

  /// Gets the writes that were acknowledged before the signal, if the cluster serves.
  ArchiveResult finish() {
    archiver_->cut_soon();
    const Instant deadline = read_monotonic() + kFinalReadTime;
    // A follower learns of a commit only with the next heartbeat, so one round is not enough.
    for (int rounds = 0;
         archiver_->moment().base() != 0 && !nodes_.nodes().empty() && read_monotonic() < deadline;) {
      read_timeout_ = kLogReadTimeoutMin;
      if (const auto taken = take_round(); !taken) return std::unexpected(taken.error());
      if (archiver_->is_behind()) continue;
      if (++rounds > 2 && !archiver_->awaits_cut()) break;
      std::this_thread::sleep_for(kBusyPause);
    }
    if (const auto ended = write(archiver_->take_final_block()); !ended) return ended;
    if (archiver_->moment().base() != 0)
      say("stopped; the archive is complete up to " + utc_microsecond(archiver_->moment().complete_us()));
    return {};
  }

  const Flags& flags_;
  ArchivedCluster cluster_;
  backup::ArchiveDirectory directory_;
  Duration retention_;
  ArchiveNodes nodes_;
  ArchiveUploads uploads_;
  std::optional<recovery::Archiver> archiver_;

  TroubleLog troubles_;
  Duration read_timeout_ = kLogReadTimeoutMin;
  bool has_read_ = false;
  bool is_announced_ = false;

  std::optional<backup::SegmentWriter> segment_;
  ArchiveFile segment_id_;
  /// The segments that may not have been uploaded yet.
  std::deque<EndedSegment> ended_;
  bool has_stored_base_ = false;
  std::uint64_t complete_us_ = 0;

  bool has_new_files_ = true;
  bool needs_base_ = false;
  Instant base_retry_at_{};
  ArchiveFile base_id_;
  std::atomic<bool> is_base_unwanted_ = false;
  /// It is the last member, because its thread uses the others.
  std::future<std::optional<BackupResult>> base_;
};

ArchiveResult archive_clusters(const Flags& flags, const std::filesystem::path& root, Duration retention,
                               const RemoteCommands& remote) {
  if (std::error_code ignored; exists(root, ignored) && !is_directory(root, ignored))
    return std::unexpected(
        Failure{kExitUsage, fmt::format("--follow needs a directory, and '{}' is none", root.string())});
  for (TroubleLog troubles; !EndNoted::is_wanted();) {
    const auto cluster = find_cluster(flags);
    if (!cluster) {
      troubles.add(cluster.error());
      std::this_thread::sleep_for(kIdlePause);
      continue;
    }
    troubles.clear();
    const backup::ArchiveDirectory directory(root / cluster->name, cluster->name);
    const auto lock = take_directory(directory.path());
    if (!lock) return std::unexpected(lock.error());
    if (const auto done = ClusterArchiver(flags, *cluster, directory, retention, remote).run(); !done)
      return done;
    if (!EndNoted::is_wanted())
      say(fmt::format("warning: the endpoints now serve another cluster; {} stays as it is",
                      directory.path().string()));
  }
  return {};
}

}  // namespace

int run_archiver(const Flags& flags, const std::string& directory, Duration retention,
                 const RemoteCommands& remote) {
  const EndNoted end;
  const SignalHandlers file_size_limit({SIGXFSZ}, [](int) {});
  const ArchiveResult done = archive_clusters(flags, directory, retention, remote);
  if (done) return 0;
  say(done.error().what);
  return done.error().exit_code;
}

}  // namespace pawl::real::cli
