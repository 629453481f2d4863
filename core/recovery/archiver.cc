#include "core/recovery/archiver.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"

namespace pawl::recovery {
namespace {

bool continues_after(const v1::LogEntries& log, const v1::LogPlace& after) {
  return log.last().group() == after.group() &&
         log.last().index() == after.index() + static_cast<std::uint64_t>(log.entries_size());
}

}  // namespace

Archiver::Archiver(std::string cluster_name, std::uint64_t groups, std::uint64_t chain,
                   const Options& options)
    : cluster_name_(std::move(cluster_name)),
      chain_(chain),
      options_(options),
      groups_(groups),
      written_(groups) {
  for (std::uint64_t id = 0; id < groups; ++id) groups_[id].last.set_group(id);
}

Result<> Archiver::resume(const ArchiveBlock& block) {
  const auto take_place = [&](const v1::LogPlace& place) {
    if (place.group() >= groups_.size()) return false;
    written_[place.group()] = groups_[place.group()].last = place;
    return groups_[place.group()].has_begun = true;
  };
  if (block.has_header()) segment_ = block.header().number() + 1;
  if (!std::ranges::all_of(block.header().after(), take_place) ||
      !std::ranges::all_of(block.logs(), take_place, &v1::LogEntries::last) || !has_begun())
    return std::unexpected("the segment has other groups than the cluster");
  moment_ = block.moment();
  time_us_ = moment_.time_us();
  written_complete_us_ = moment_.complete_us();
  return {};
}

bool Archiver::has_begun() const { return std::ranges::all_of(groups_, &Group::has_begun); }

std::map<Archiver::Source, v1::ReadLogRequest> Archiver::begin_round(std::size_t source_count,
                                                                     std::uint64_t fresh_id, Instant now) {
  PAWL_CHECK(source_count > 0 && fresh_id != 0);
  source_count_ = source_count;
  const bool from_end = !has_begun();
  const bool begins_cut = should_cut(now);
  if (begins_cut) {
    cut_ = {.id = fresh_id, .base = new_base_ ? new_base_->number : moment_.base()};
    cut_began_ = now;
    has_uncut_writes_ = false;
  }
  std::map<Source, v1::ReadLogRequest> requests;
  for (Group& group : groups_) {
    if (begins_cut) group.cut_us = group.end_us = 0;
    if (from_end && group.has_begun) continue;
    group.source %= source_count;
    v1::ReadLogRequest& request = requests[group.source];
    request.set_cluster_name(cluster_name_);
    request.set_from_end(from_end);
    request.set_cut_id(cut_ ? cut_->id : 0);
    *request.add_after() = group.last;
  }
  if (begins_cut) requests.begin()->second.set_begins_cut(true);
  return requests;
}

/// A cut holds up the writes of all groups, so none begins while it would have to wait for a group without a
/// leader.
bool Archiver::should_cut(Instant now) {
  if (groups_.size() == 1 || !std::ranges::all_of(groups_, &Group::is_caught_up)) return false;
  const Duration since = now - cut_began_;
  if (cut_ && since > Duration{options_.period.ns / 2}) {
    PAWL_SOMETIMES("archive.cut-fails");
    cut_.reset();
    has_uncut_writes_ = true;
  }
  return !cut_ && (new_base_ ||
                   (has_uncut_writes_ && moment_.base() != 0 && (cuts_at_once_ || since >= options_.period)));
}

void Archiver::on_reply(const v1::ReadLogRequest& request, v1::ReadLogReply reply, Instant now) {
  const auto is_valid = [&](const v1::GroupLog& it, const v1::LogPlace& after) {
    return request.from_end() ? it.log().last().group() == after.group() : continues_after(it.log(), after);
  };
  if (!std::ranges::equal(reply.groups(), request.after(), is_valid)) return on_failure(request);
  for (v1::GroupLog& log : *reply.mutable_groups()) {
    Group& group = groups_[log.log().last().group()];
    group.has_more = log.has_more();
    group.is_caught_up = log.is_current() && !log.is_gone() && !log.has_more() && !request.from_end();
    if (log.is_gone()) {
      // The nodes that failed before get another chance.
      if (log.is_current() && !std::exchange(group.is_gone, true)) group.useless.clear();
      leave_source(group);
      continue;
    }
    if (request.from_end() && log.is_current()) {
      group.has_begun = true;
      written_[group.last.group()] = group.last = log.log().last();
    } else if (!request.from_end()) {
      take_log(group, log);
    }
    if (log.is_current() || group.current_at == kNever) group.current_at = now;
    if (now - group.current_at > options_.lag_timeout) leave_source(group);
  }
}

void Archiver::take_log(Group& group, v1::GroupLog& log) {
  if (log.is_current() || !log.log().entries().empty()) {
    group.useless.clear();
    group.is_gone = false;
  }
  group.complete_us = std::max(group.complete_us, log.complete_us());
  if (group.cut_us == 0) group.cut_us = log.cut_us();
  group.end_us = std::max(group.end_us, log.end_us());
  has_uncut_writes_ = has_uncut_writes_ || log.has_writes();
  time_us_ = std::max(time_us_, log.time_us());
  if (log.log().entries().empty()) return;
  group.last = log.log().last();
  for (const std::string& entry : log.log().entries()) segment_bytes_ += entry.size();
  *block_.add_logs() = std::move(*log.mutable_log());
}

void Archiver::on_failure(const v1::ReadLogRequest& request) {
  for (const v1::LogPlace& after : request.after()) leave_source(groups_[after.group()]);
}

void Archiver::leave_source(Group& group) {
  PAWL_SOMETIMES("archive.reads-from-another-node");
  group.useless.insert(group.source++);
  group.current_at = kNever;
  group.has_more = group.is_caught_up = false;
}

bool Archiver::has_lost_entries() const {
  return std::ranges::any_of(
      groups_, [&](const Group& it) { return it.is_gone && it.useless.size() >= source_count_; });
}

bool Archiver::is_behind() const { return std::ranges::any_of(groups_, &Group::has_more); }

std::vector<std::uint64_t> Archiver::indexes() const {
  std::vector<std::uint64_t> indexes(written_.size());
  std::ranges::transform(written_, indexes.begin(), &v1::LogPlace::index);
  return indexes;
}

std::optional<ArchiveFile> Archiver::next_base() const {
  if (!has_begun() || new_base_) return std::nullopt;
  return ArchiveFile{chain_, segment_, ArchiveFile::Kind::Base};
}

void Archiver::add_base(ArchiveFile base, std::vector<std::uint64_t> last_indexes) {
  if (base.chain == chain_ && base.number > moment_.base() && last_indexes.size() == groups_.size())
    new_base_ = {base.number, std::move(last_indexes)};
}

/// A log that has the second barrier also has the hold in which the first one has committed.
bool Archiver::complete_cut() {
  if (!cut_ || std::ranges::any_of(groups_, [](const Group& it) { return it.end_us == 0; })) return false;
  moment_.set_cut_id(cut_->id);
  moment_.set_base(cut_->base);
  moment_.set_time_us(
      std::max(moment_.time_us(), std::ranges::max_element(groups_, {}, &Group::end_us)->end_us));
  moment_.set_complete_us(
      std::max(moment_.complete_us(), std::ranges::min_element(groups_, {}, &Group::cut_us)->cut_us));
  cut_.reset();
  return true;
}

bool Archiver::advance_moment() {
  bool is_new = complete_cut();
  if (groups_.size() == 1) {
    is_new = new_base_ && groups_.front().last.index() >= new_base_->last_indexes.front();
    if (is_new) moment_.set_base(new_base_->number);
    moment_.set_time_us(time_us_);
    moment_.set_complete_us(std::max(moment_.complete_us(), time_us_));
  }
  if (new_base_ && new_base_->number == moment_.base()) new_base_.reset();
  if (!awaits_cut())
    moment_.set_complete_us(std::max(
        moment_.complete_us(), std::ranges::min_element(groups_, {}, &Group::complete_us)->complete_us));
  return is_new;
}

std::optional<ArchiveBlock> Archiver::take_block(Instant now) {
  if (!has_begun()) return std::nullopt;
  const bool is_new = advance_moment();
  const bool has_entries = !block_.logs().empty();
  if (segment_since_ == kNever || (has_entries && !is_segment_open_)) segment_since_ = now;
  // With several groups a cut ends the segment, unless it fails.
  const Duration open_max = options_.period * (groups_.size() == 1 ? 1 : 2);
  const bool is_due = is_segment_open_ || has_entries
                          ? now - segment_since_ >= open_max
                          : now - segment_since_ >= options_.idle_period && moment_.base() != 0 &&
                                moment_.complete_us() > written_complete_us_;
  const bool ends_segment = is_new || is_due || segment_bytes_ >= options_.segment_bytes;
  if (!has_entries && !ends_segment) return std::nullopt;
  if (ends_segment) segment_since_ = now;
  return finish_block(ends_segment);
}

std::optional<ArchiveBlock> Archiver::take_final_block() {
  const bool has_news = moment_.base() != 0 && moment_.complete_us() > written_complete_us_;
  if (!is_segment_open_ && !has_news) return std::nullopt;
  return finish_block(true);
}

ArchiveBlock Archiver::finish_block(bool ends_segment) {
  ArchiveBlock block = std::exchange(block_, {});
  if (!is_segment_open_) {
    wire::proto::SegmentHeader& header = *block.mutable_header();
    header.set_cluster_name(cluster_name_);
    header.set_chain(chain_);
    header.set_number(segment_);
    header.mutable_after()->Add(written_.begin(), written_.end());
  }
  for (const v1::LogEntries& log : block.logs()) written_[log.last().group()] = log.last();
  if (moment_.base() != 0) *block.mutable_moment() = moment_;
  written_complete_us_ = moment_.complete_us();
  block.set_ends_segment(ends_segment);
  is_segment_open_ = !ends_segment;
  if (ends_segment) {
    ++segment_;
    segment_bytes_ = 0;
  }
  return block;
}

}  // namespace pawl::recovery
