#include "sim/pawl/restore/archive_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/base/marks.h"
#include "core/recovery/barrier.h"
#include "core/recovery/log_reading.h"
#include "sim/pawl/store/oracle.h"
#include "sim/world/clock.h"

namespace pawl::sim {

using recovery::ArchiveFile;

MemoryArchive::Content& MemoryArchive::open(File file, SimTime now) {
  if (!contents_.contains(file)) files_.insert(std::ranges::upper_bound(files_, file), file);
  contents_[file].written_at = now;
  return contents_[file];
}

void MemoryArchive::add_base(File file, std::vector<v1::BackupPart> parts, SimTime now) {
  Content& content = open(file, now);
  for (const v1::BackupPart& part : parts) content.bytes += part.ByteSizeLong();
  content.parts = std::move(parts);
}

void MemoryArchive::append(File file, recovery::ArchiveBlock block, SimTime now) {
  Content& content = open(file, now);
  content.bytes += block.ByteSizeLong();
  content.blocks.push_back(std::move(block));
}

void MemoryArchive::remove(File file) {
  contents_.erase(file);
  std::erase(files_, file);
}

std::size_t MemoryArchive::length_of(File file) const {
  return file.is_base() ? contents_.at(file).parts.size() : contents_.at(file).blocks.size();
}

std::vector<recovery::StoredFile> MemoryArchive::list(SimTime now) const {
  std::vector<recovery::StoredFile> listed;
  for (const auto& [file, content] : contents_)
    listed.push_back({file, content.bytes, now - content.written_at});
  return listed;
}

std::string MemoryArchive::name_of(File file) const {
  return fmt::format("{}-{}.{}", file.chain, file.number, file.is_base() ? "base" : "segment");
}

namespace {

recovery::Result<> visit_intact(const auto& items, std::size_t intact, const auto& visit) {
  for (const auto& item : items) {
    if (intact-- == 0) return std::unexpected("a checksum is wrong");
    if (const recovery::Result<> visited = visit(item); !visited) return visited;
  }
  return {};
}

}  // namespace

recovery::Result<> MemoryArchive::read_base(
    File file, const std::function<recovery::Result<>(const v1::BackupPart&)>& visit) {
  return visit_intact(contents_.at(file).parts, contents_.at(file).intact, visit);
}

recovery::Result<> MemoryArchive::read_segment(
    File file, const std::function<recovery::Result<>(const recovery::ArchiveBlock&)>& visit) {
  return visit_intact(contents_.at(file).blocks, contents_.at(file).intact, visit);
}

ArchiveHost::ArchiveHost(PawlSession& me, TakeBase take_base)
    : me_(me), cluster_(*me.oracles().old_cluster()), take_base_(std::move(take_base)) {
  options_.period = me.choices().millis("archive.period", {150, 900}, Quiet::Most);
  options_.idle_period = options_.period * 2;
  options_.lag_timeout = milliseconds(200);
  options_.segment_bytes = me.choices().chance("archive.small_segments", 300'000) ? 2000 : 1U << 20U;
  retention_ = me.choices().millis("archive.retention", {300, 3000}, Quiet::Most);
  begin_chain();
}

std::uint64_t ArchiveHost::serial() const { return me_.store_oracle().order().state().serial(); }

void ArchiveHost::begin_chain() {
  archiver_.emplace("old", me_.run().options.groups, archiver_ ? archiver_->chain() + 1 : 1, options_);
  base_.reset();
}

/// The process is killed, and its successor has only the files.
void ArchiveHost::restart() {
  const std::uint64_t chain = archiver_->chain();
  const ArchiveFile last_base = [&] {
    const auto bases = archive_.files() | std::views::reverse;
    const auto found = std::ranges::find_if(bases, &ArchiveFile::is_base);
    return found == bases.end() ? ArchiveFile{} : *found;
  }();
  base_.reset();
  me_.sleep(me_.choices().millis("archive.downtime", {1, 600}, Quiet::Least));
  if (segment_.chain != chain) return begin_chain();
  PAWL_SOMETIMES("archive.chain-is-resumed");
  archiver_.emplace("old", me_.run().options.groups, chain, options_);
  const recovery::Result<> resumed = archive_.read_segment(
      segment_, [&](const recovery::ArchiveBlock& it) { return archiver_->resume(it); });
  if (!resumed) me_.store_oracle().report(oracle::kRestore, "a chain cannot be resumed: " + resumed.error());
  archiver_->add_base(last_base, base_indexes_);
}

void ArchiveHost::advance() {
  if (me_.choices().chance("archive.is_killed", 15'000)) restart();
  note_committed();
  continue_cut();
  read_logs();
  write(archiver_->take_block(now()));
  if (archiver_->has_lost_entries()) {
    PAWL_SOMETIMES("archive.entries-are-lost");
    write(archiver_->take_final_block());
    begin_chain();
  }
  look_after_base();
  me_.sleep(archiver_->is_behind() ? milliseconds(1)
                                   : me_.choices().millis("archive.pause", {5, 60}, Quiet::Most));
}

void ArchiveHost::read_logs() {
  const std::uint64_t id = (std::uint64_t{me_.number()} << 32U) + (1U << 31U) + ++ids_;
  for (const auto& [source, request] : archiver_->begin_round(me_.run().hosts, id, now())) {
    const HostId host{source + 1};
    const std::optional<OldCluster::Serving> serving = cluster_.serving(host);
    if (serving && request.begins_cut()) {
      cuts_[id].first = serial();
      me_.pipe(host, recovery::Barrier(id, recovery::Barrier::Kind::Cut).request(me_.run().options.groups));
      open_cut_ = {id, host, me_.newest_call()};
    }
    if (!serving || me_.choices().chance("archive.reply_is_lost", 30'000))
      archiver_->on_failure(request);
    else
      archiver_->on_reply(
          request,
          recovery::encode_logs(request, recovery::collect_logs(request, *serving->node, serving->now)),
          now());
  }
}

void ArchiveHost::continue_cut() {
  if (!open_cut_ || !me_.outcome_of(open_cut_->call)) return;
  const OpenCut cut = *std::exchange(open_cut_, std::nullopt);
  cuts_[cut.id].last = serial();
  if (me_.outcome_of(cut.call)->has_value())
    me_.pipe(cut.host,
             recovery::Barrier(cut.id, recovery::Barrier::Kind::End).request(me_.run().options.groups));
}

void ArchiveHost::write(std::optional<recovery::ArchiveBlock> block) {
  if (!block) return;
  if (block->has_header()) segment_ = {block->header().chain(), block->header().number()};
  if (block->has_moment()) {
    moments_[segment_.chain].push_back(
        {block->moment(), archiver_->indexes(), cuts_[block->moment().cut_id()], me_.now()});
    check_completeness(block->moment().complete_us());
  }
  archive_.append(segment_, *std::move(block), me_.now());
  const std::vector<recovery::StoredFile> files = archive_.list(me_.now());
  const ArchiveFile used{archiver_->chain(), archiver_->moment().base(), ArchiveFile::Kind::Base};
  if (used.number == 0) return;
  for (const ArchiveFile file : recovery::expired_files(files, retention_, used)) {
    PAWL_SOMETIMES("archive.file-expires");
    archive_.remove(file);
  }
}

void ArchiveHost::note_committed() {
  Committed committed{me_.now(), {}};
  for (const Oracles& group : me_.oracles().groups()) {
    const LogIndex last = group.logs().committed_last();
    committed.indexes.push_back(last.value);
    if (const Command* command = group.logs().committed_command(last))
      log_lead_ = std::max(log_lead_, nanoseconds(hybrid_time_of(*command) - kWallBegin.ns - me_.now().ns));
  }
  committed_.push_back(std::move(committed));
}

/// The claim rests on the nodes' clocks, so it may be wrong by as much as they have been.
void ArchiveHost::check_completeness(std::uint64_t complete_us) {
  const Duration lead = std::max(log_lead_, cluster_.clock_lead());
  const std::int64_t complete_ns = static_cast<std::int64_t>(complete_us) * 1000 - kWallBegin.ns - lead.ns;
  const auto after = std::ranges::lower_bound(committed_, SimTime{complete_ns}, {}, &Committed::at);
  if (after == committed_.begin()) return;
  if (!std::ranges::equal(archiver_->indexes(), std::prev(after)->indexes, std::greater_equal{}))
    me_.store_oracle().report(oracle::kRestore,
                              "the archive lacks an entry from before the time up to which "
                              "it is said to be complete");
}

/// Rounds can lie between choosing the name of a base and taking it, because the real archiver does both at
/// once.
void ArchiveHost::look_after_base() {
  if (!base_ && recovery::needs_base(archive_.list(me_.now()), archiver_->chain(), retention_))
    base_ = archiver_->next_base();
  if (!base_ || !me_.choices().chance("archive.takes_the_base", 600'000)) return;
  const ArchiveFile file = *std::exchange(base_, std::nullopt);
  const std::uint64_t first = serial();
  std::vector<v1::BackupPart> parts = take_base_();
  if (parts.empty()) return;
  base_serials_ = {first, serial()};
  base_indexes_.clear();
  for (const v1::BackupPart& part : parts | std::views::drop(1))
    base_indexes_.push_back(part.checkpoint().index() + static_cast<std::uint64_t>(part.entries_size()));
  archive_.add_base(file, std::move(parts), me_.now());
  archiver_->add_base(file, base_indexes_);
}

}  // namespace pawl::sim
