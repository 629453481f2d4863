#include "real/data_directory.h"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "real/base/clock.h"
#include "real/disk/members_file.h"
#include "real/disk/room.h"
#include "real/disk/unfinished_recovery.h"
#include "real/healing/outvoted.h"
#include "real/healing/renewal.h"
#include "real/healing/restore_check.h"
#include "real/host/disk_quota.h"
#include "real/host/node_options.h"

namespace pawl::real {
namespace {

std::int64_t in_ms(Duration duration) { return duration.ns / milliseconds(1).ns; }

LogMessage loaded_message(const std::string& path, const std::vector<node::Boot>& boots, Duration opening,
                          Duration reading) {
  std::uint64_t sequences = 0;
  std::uint64_t keys = 0;
  for (const node::Boot& boot : boots) {
    sequences += boot.state.sequences.count();
    keys += boot.state.requests.count();
  }
  LogMessage message = log_message(
      "loaded data directory path={} groups={} sequences={} idempotency_records={} open_ms={} read_ms={}",
      path, boots.size(), sequences, keys, in_ms(opening), in_ms(reading));
  if (boots.size() > 1) return message;
  const raft::Boot& first = boots.front().raft;
  const LogMessage position =
      log_message("term={} first_index={} last_index={} checkpoint_index={}", first.hard.term.value,
                  first.base.index.value + 1, first.base.index.value + first.log.size(), first.applied.value);
  message.fields.insert(message.fields.end(), position.fields.begin(), position.fields.end());
  return message;
}

/// With all that must be there before its contents are read.
std::expected<Folder, Failure> open_folder(const Config& config, const Log& log) {
  if (config.storage == StorageKind::Memory && !config.is_dev)
    log.warn("storage is in memory: a restart loses this node's data");
  if (auto finished = refuse_if_unfinished(config.data); !finished) return std::unexpected(finished.error());
  auto folder =
      Folder::open(config.data, {.cluster = config.cluster, .node = config.id, .storage = config.storage});
  if (!folder || folder->is_in_memory()) return folder;
  if (const auto trusted = refuse_if_outvoted(*folder); !trusted) return std::unexpected(trusted.error());
  const int without_room = folder->is_new() ? kExitCannotCreate : kExitDisk;
  if (const auto room = Room::prepare(folder->path(), without_room); !room)
    return std::unexpected(room.error());
  const auto is_renewed = renew_if_given_up(*folder);
  if (!is_renewed) return std::unexpected(is_renewed.error());
  if (*is_renewed)
    log.warn(
        "corrupt data was set aside: check the disk, and delete the corrupt data once this node is a voter "
        "again path={}",
        folder->path_of("damaged"));
  return folder;
}

}  // namespace

std::expected<void, Failure> DataDirectory::open() {
  auto opened = open_folder(config_, log_);
  if (!opened) return std::unexpected(opened.error());
  auto kept = KeptCluster::open(folder_.emplace(*std::move(opened)), config_);
  if (!kept) return std::unexpected(kept.error());
  const KnownCluster& known = cluster_.emplace(*std::move(kept)).known();
  began_ = read_monotonic();
  provenance_ = provenance_of(*folder_);
  const auto may_be_old = check_for_restore(*folder_, provenance_, known, config_.confirm, log_);
  if (!may_be_old) return std::unexpected(may_be_old.error());
  may_be_old_ = *may_be_old;
  is_doubted_ = may_be_old_ && known.addresses.size() > 1;
  return {};
}

std::expected<std::vector<node::Boot>, Failure> DataDirectory::load(ProgressReporter& progress,
                                                                    std::function<void(Failure)> failed) {
  progress.enter("verifying the journal and the checkpoint");
  auto opened = Store::open(*folder_, std::move(failed));
  if (!opened) return std::unexpected(opened.error());
  store_.emplace(*std::move(opened));
  opened_ = read_monotonic();
  progress.enter("loading the checkpoint");
  store_->rows().leave_values_on_disk();
  return store_->boot(cluster_->known().groups);
}

std::expected<node::Options, Failure> DataDirectory::prepare(const std::vector<node::Boot>& boots) {
  node::Options options = node_options(cluster_->membership(), config_.numbers);
  if (!folder_->is_in_memory()) {
    log_.write(LogLevel::Info,
               loaded_message(config_.data, boots, opened_ - began_, read_monotonic() - opened_));
    options.cache_bytes = std::uint64_t{config_.numbers.cache_mb} << 20U;
  }
  options.retention = retention_for(*folder_, options.retention);
  options.zone = config_.zone;
  options.raft.may_be_old = may_be_old_;
  options.is_copy = may_be_old_ && is_known_copy(provenance_);
  if (auto checked = check_restored_voter(*folder_, provenance_, options.raft, boots.front().raft); !checked)
    return std::unexpected(checked.error());
  if (!options.raft.may_be_old) {
    confirm();
  } else if (const auto doubted = doubt_place(*folder_, std::max(provenance_, Provenance::Touched));
             !doubted) {
    return std::unexpected(doubted.error());
  }
  return options;
}

void DataDirectory::confirm() {
  is_confirmed_ = true;
  if (record_marks(MarkedAs::Running) && is_doubted_) log_.info("data directory confirmed up to date");
}

std::vector<Scrubber::Text> DataDirectory::texts(boost::asio::io_context& loop) {
  const auto in_loop = [&loop, log = log_](auto write) {
    return [&loop, log, write] {
      boost::asio::post(loop, [log, write] {
        if (const auto written = write(); !written)
          log.warn("cannot rewrite corrupt file error={}", written.error().what);
      });
    };
  };
  return {{.path = folder_->path_of("identity"),
           .is_sound = [this](const std::string& text) { return folder_->is_its_identity(text); },
           .write_anew = in_loop([this] { return folder_->mark_ready(); })},
          {.path = folder_->path_of("members"),
           .is_sound = [](const std::string& text) { return read_members_file(text).has_value(); },
           .write_anew = in_loop([this] { return cluster_->write(); })}};
}

void DataDirectory::record_stop() {
  if (is_confirmed_) record_marks(MarkedAs::Stopped);
}

bool DataDirectory::record_marks(MarkedAs state) const {
  const auto marked = mark_place(*folder_, state);
  if (!marked) log_.warn("cannot record the data directory fingerprint error={}", marked.error().what);
  return marked.has_value();
}

}  // namespace pawl::real
