#include "real/cli/etcd/copier.h"

#include <algorithm>
#include <sstream>
#include <thread>
#include <utility>

namespace pawl::real::cli::etcd_import {
namespace {

constexpr std::size_t kKnownLeasesMax = 100'000;
constexpr std::size_t kLeasesPerLookup = 4096;
constexpr Duration kLeaseDropInterval = seconds(30);
/// After this long without a change that is due, the watch moves to another member.
constexpr Duration kWatchSilenceMax = seconds(5);

bool is_same(const pb::KeyValue& theirs, const store::KeyValue& ours) {
  return ours.value.view() == theirs.value() && std::cmp_equal(ours.revision, theirs.mod_revision()) &&
         std::cmp_equal(ours.create_revision, theirs.create_revision()) &&
         std::cmp_equal(ours.version, theirs.version()) &&
         (ours.session ? etcd::lease_id(ours.session->lock) : 0) == theirs.lease();
}

}  // namespace

Copier::Copier(Source& source, Target& target) : source_(source), target_(target) {
  const Source::Header header = source_.header();
  cluster_ = header.cluster;
  const std::string progress = target_.begin();
  if (progress.empty()) {
    start_over();
    return;
  }
  std::uint64_t cluster = 0;
  std::istringstream(progress) >> cluster >> applied_;
  if (cluster != cluster_)
    throw Failure{
        {ErrorCode::Conflict,
         fmt::format("the import under way is from etcd cluster {:x}, not {:x}", cluster, cluster_)}};
  if (const std::size_t key = progress.find(':'); key != std::string::npos)
    next_key_ = progress.substr(key + 1);
  write_error(fmt::format("pawl: resuming the import at revision {}\n", applied_));
  if (applied_ > source_.header().revision) start_over();
}

void Copier::start_over() {
  feed_.reset();
  applied_ = source_.header().revision;
  next_key_ = "";
  save_progress();
}

void Copier::save_progress() {
  // An earlier key only makes a resumed import read more.
  target_.set_progress(fmt::format("{} {}{}{}", cluster_, applied_, next_key_ ? ":" : "",
                                   next_key_.value_or("").substr(0, store::kKeySizeMax)));
}

void Copier::stage_leases(std::span<const std::int64_t> ids) {
  const std::vector<std::int64_t> ttls = source_.lease_ttls(ids);
  // The keys of a lease that has ended are about to be deleted, but belong to the state until then.
  for (std::size_t at = 0; at < ids.size(); ++at)
    target_.stage(etcd::Lease{
        .id = ids[at], .ttl_seconds = std::clamp(ttls[at], etcd::kTtlSecondsMin, etcd::kTtlSecondsMax)});
}

void Copier::stage(const std::vector<const pb::KeyValue*>& entries) {
  if (known_leases_.size() > kKnownLeasesMax) known_leases_.clear();
  std::vector<std::int64_t> new_leases;
  for (const pb::KeyValue* entry : entries)
    if (entry->lease() != 0 && known_leases_.insert(entry->lease()).second)
      new_leases.push_back(entry->lease());
  stage_leases(new_leases);
  // The comparison reports a key that is too large, if it still is by then.
  for (const pb::KeyValue* entry : entries)
    entry->version() == 0 || !size_problem(*entry).empty() ? target_.stage_deletion(entry->key())
                                                           : target_.stage(*entry);
}

std::optional<std::string> Copier::reconcile(const std::string& start, const Page& page) {
  target_.flush();
  std::optional<std::string> different;
  std::vector<const pb::KeyValue*> missing;
  auto theirs = page.response.kvs().begin();
  target_.for_each_key(start, page.next, [&](const store::KeyValue& ours) {
    for (; theirs != page.response.kvs().end() && theirs->key() < ours.key; ++theirs)
      missing.push_back(&*theirs);
    if (theirs == page.response.kvs().end() || theirs->key() != ours.key) {
      different = ours.key;
      return target_.stage_deletion(ours.key);
    }
    if (!is_same(*theirs, ours)) missing.push_back(&*theirs);
    ++theirs;
  });
  for (; theirs != page.response.kvs().end(); ++theirs) missing.push_back(&*theirs);
  stage(missing);
  if (!missing.empty()) different = missing.front()->key();
  return different;
}

void Copier::apply(const pb::WatchResponse& response) {
  std::vector<const pb::KeyValue*> entries;
  for (const pb::Event& event : response.events())
    if (!next_key_ || event.kv().key() < *next_key_) entries.push_back(&event.kv());
  stage(entries);
  if (response.events().empty() || response.fragment()) return;
  applied_ = std::max(applied_, static_cast<std::uint64_t>(response.events().rbegin()->kv().mod_revision()));
  save_progress();
}

bool Copier::apply_changes(Duration patience) {
  if (feed_ && feed_->has_ended()) {
    feed_.reset();
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    // Finds a member that responds, and renews the token.
    source_.header();
  }
  if (!feed_) feed_.emplace(source_, applied_ + 1);
  bool has_changes = false;
  for (const pb::WatchResponse& response : feed_->take(patience)) {
    has_changes = has_changes || !response.events().empty() || response.compact_revision() != 0;
    apply(response);
    if (response.compact_revision() == 0) continue;
    write_error("pawl: etcd has compacted changes that were not copied yet; reading all keys again\n");
    start_over();
    break;
  }
  return has_changes;
}

void Copier::copy_pages() {
  for (std::uint64_t copied = 0; next_key_;) {
    apply_changes({});
    if (next_key_->empty()) copied = 0;
    const Page page = *source_.page(*next_key_, 0);
    line_.show("copied {} of {} keys", copied, copied + page.keys_left);
    copied += static_cast<std::uint64_t>(page.response.kvs_size());
    reconcile(*next_key_, page);
    next_key_ = page.next;
    if (next_key_->empty()) next_key_.reset();
    save_progress();
  }
}

void Copier::catch_up() {
  do {
    copy_pages();
    const std::uint64_t wanted = source_.header().revision;
    Instant heard_at = read_monotonic();
    for (int silences = 0; applied_ < wanted && !next_key_;) {
      line_.show("applying changes: at revision {} of {}", applied_, wanted);
      if (apply_changes(milliseconds(100))) {
        heard_at = read_monotonic();
        silences = 0;
      } else if (read_monotonic() - heard_at > kWatchSilenceMax) {
        heard_at = read_monotonic();
        feed_.reset();
        source_.use_next_endpoint();
        source_.header();
        // Revisions without a change, as after a restore.
        if (++silences == 4) start_over();
      }
    }
  } while (next_key_);
  target_.flush();
}

void Copier::drop_ended_leases(const std::vector<std::int64_t>& current) {
  target_.flush();
  target_.for_each_lease([&](const etcd::Lease& lease) {
    if (!std::ranges::binary_search(current, lease.id)) target_.stage_lease_removal(lease.id);
  });
  target_.flush();
  known_leases_.clear();
}

void Copier::follow() {
  catch_up();
  if (read_monotonic() < drop_leases_at_) return;
  drop_ended_leases(source_.lease_ids());
  drop_leases_at_ = read_monotonic() + kLeaseDropInterval;
  write_error(fmt::format("pawl: up to date at revision {}\n", applied_));
}

std::optional<std::string> Copier::compare() {
  std::optional<std::string> difference;
  std::uint64_t keys = 0;
  for (std::string start;;) {
    const std::optional<Page> page = source_.page(start, applied_);
    if (!page) {
      // What was compared so far stays equal by the changes.
      catch_up();
      continue;
    }
    line_.show("compared {} of {} keys", keys, keys + page->keys_left);
    keys += static_cast<std::uint64_t>(page->response.kvs_size());
    for (const pb::KeyValue& entry : page->response.kvs())
      if (const std::string problem = size_problem(entry); !problem.empty())
        throw Failure{{ErrorCode::InvalidArgument, problem}};
    if (auto different = reconcile(start, *page)) difference = std::move(different);
    start = page->next;
    if (start.empty()) return difference;
  }
}

Copier::Result Copier::finish() {
  Result result;
  catch_up();
  if (const auto key = compare()) {
    write_error(fmt::format(
        "pawl: the comparison found differences, such as {}; they are corrected, and it runs again\n",
        quoted_key(*key)));
    if (const auto again = compare())
      throw Failure{
          {ErrorCode::Conflict, fmt::format("etcd and pawl still differ in the key {}", quoted_key(*again))}};
  }
  const std::vector<std::int64_t> leases = source_.lease_ids();
  for (std::size_t at = 0; at < leases.size(); at += kLeasesPerLookup) {
    line_.show("copied {} of {} leases", at, leases.size());
    stage_leases(std::span(leases).subspan(at, std::min(kLeasesPerLookup, leases.size() - at)));
  }
  drop_ended_leases(leases);
  result.keys = target_.describe().keys;
  result.revision = applied_;
  result.source_revision = source_.header().revision;
  result.leases = target_.finish(applied_);
  return result;
}

}  // namespace pawl::real::cli::etcd_import
