#include "real/edges/etcd/snapshot/snapshot.h"

#include <google/protobuf/io/coded_stream.h>
#include <openssl/evp.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <ranges>
#include <tuple>

#include "real/edges/etcd/leases.h"
#include "real/edges/etcd/logins.h"
#include "real/edges/etcd/proto/cluster.pb.h"
#include "real/edges/etcd/range.h"
#include "real/edges/etcd/snapshot/bolt_file.h"

namespace pawl::real::etcd {
namespace {

constexpr KnownStatus kSnapshotRunning{Code::ResourceExhausted,
                                       "pawl: this node is already sending a snapshot; try again later"};
constexpr KnownStatus kSnapshotCompacted{
    Code::Aborted, "pawl: a compaction removed values that the snapshot still needed; try again"};
constexpr std::size_t kChunkBytes = 128U << 10U;
constexpr std::size_t kReadBytes = 512U << 10U;
constexpr std::size_t kReadKeys = 512;
/// The port's other calls run between two portions.
constexpr std::size_t kKeysPerPortion = 8192;

std::string big_endian(std::uint64_t number) {
  std::string bytes(sizeof number, '\0');
  for (char& byte : std::views::reverse(bytes)) byte = static_cast<char>(std::exchange(number, number >> 8U));
  return bytes;
}

std::string revision_key(std::uint64_t revision, std::uint64_t ordinal = 0) {
  return big_endian(revision) + '_' + big_endian(ordinal);
}

/// Sends the file in chunks, and then its SHA-256.
class FileSender {
 public:
  FileSender(Context& context, std::uint64_t bytes) : context_(context), remaining_(bytes) {
    EVP_DigestInit_ex(hash_.get(), EVP_sha256(), nullptr);
  }

  Task<Status> write(std::string_view bytes) {
    EVP_DigestUpdate(hash_.get(), bytes.data(), bytes.size());
    for (; !bytes.empty(); bytes.remove_prefix(std::min(kChunkBytes, bytes.size()))) {
      while (context_.call->is_open() && context_.call->is_congested())
        co_await context_.call->changed().wait();
      if (context_.is_canceled()) co_return kCanceled;
      remaining_ -= std::min(kChunkBytes, bytes.size());
      send(bytes.substr(0, kChunkBytes));
    }
    co_return kOk;
  }

  void finish() {
    PAWL_CHECK(remaining_ == 0);
    std::string digest(static_cast<std::size_t>(EVP_MD_CTX_get_size(hash_.get())), '\0');
    EVP_DigestFinal_ex(hash_.get(), reinterpret_cast<unsigned char*>(digest.data()), nullptr);
    send(digest);
  }

 private:
  void send(std::string_view bytes) {
    pb::SnapshotResponse response;
    response.set_remaining_bytes(remaining_);
    response.set_blob(bytes.data(), bytes.size());
    context_.send(response);
  }

  Context& context_;
  std::uint64_t remaining_;
  std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> hash_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
};

class Snapshot {
 public:
  explicit Snapshot(Context& context) : context_(context) {}

  Task<Status> send() {
    Status status = co_await list_keys();
    if (status.ok()) status = co_await list_leases();
    if (!status.ok()) co_return status;
    std::vector<BoltBucket> buckets;
    std::uint64_t pages = kBoltHeadPages;
    for (const auto& [name, entries] : small_buckets_) {
      BoltBucket& bucket = buckets.emplace_back(name);
      for (const BoltEntry& entry : entries) bucket.add(entry.key, entry.value.size());
      if (name == kKeyBucket) co_await plan_keys(bucket);
      pages = bucket.place(pages);
    }
    FileSender file(context_, pages * kBoltPageBytes);
    const std::string head = bolt_head(buckets, pages);
    status = co_await file.write(head);
    for (const BoltBucket& bucket : buckets)
      if (status.ok()) status = co_await send_bucket(bucket, file);
    if (status.ok()) file.finish();
    co_return status;
  }

 private:
  static constexpr const char* kKeyBucket = "key";

  struct Key {
    std::uint64_t revision = 0;
    std::string name;
    /// Of its KeyValue message.
    std::uint32_t bytes = 0;
    std::uint32_t ordinal = 0;
    bool is_deletion = false;

    /// A key can be deleted and written again at one revision.
    bool operator<(const Key& other) const {
      return std::tie(revision, other.is_deletion, name) < std::tie(other.revision, is_deletion, other.name);
    }
    std::string bolt_key() const { return revision_key(revision, ordinal) + (is_deletion ? "t" : ""); }
  };

  static pb::KeyValue deletion_of(const std::string& key) {
    pb::KeyValue deletion;
    deletion.set_key(key);
    return deletion;
  }

  /// The value is omitted.
  void add_key(const store::KeyValue& entry) {
    using google::protobuf::io::CodedOutputStream;
    const pb::KeyValue message = entry.version == 0 ? deletion_of(entry.key) : key_value(entry);
    const std::size_t value_bytes =
        entry.size == 0 ? 0 : 1 + CodedOutputStream::VarintSize64(entry.size) + entry.size;
    keys_.push_back({.revision = entry.revision,
                     .name = entry.key,
                     .bytes = static_cast<std::uint32_t>(message.ByteSizeLong() + value_bytes),
                     .is_deletion = entry.version == 0});
    std::push_heap(keys_.begin(), keys_.end());
    // A lease that the later listing lacks has ended since, and its keys must not become permanent.
    if (message.lease() != 0) leases_.emplace(static_cast<std::uint64_t>(message.lease()), kTtlSecondsMin);
  }

  Task<Status> list_keys() {
    store::SpaceReply space;
    if (Status status = co_await context_.read_space(space); !status.ok()) co_return status;
    revision_ = space.revision;
    if (revision_ > 1)
      for (const char* name : {"finishedCompactRev", "scheduledCompactRev"})
        small_buckets_.at("meta").push_back({name, revision_key(revision_)});
    Status status = co_await list_last_deletions();
    const store::ScanKeysRequest scan{
        .space = kSpace, .limit = kKeysPerPortion, .revision = revision_, .omit_values = true};
    const KeyVisitor add = [&](const store::KeyValue& entry) {
      add_key(entry);
      return true;
    };
    if (status.ok()) status = co_await for_each_key(context_, scan, add);
    if (status == kCompacted) co_return kSnapshotCompacted;
    co_return status;
  }

  /// etcd lets a watch begin at the revision of a compaction.
  Task<Status> list_last_deletions() {
    for (store::ReadEventsRequest poll{.space = kSpace, .revision = revision_}; poll.revision == revision_;) {
      const machine::Outcome outcome = co_await context_.run(poll);
      if (failed_with(outcome, ErrorCode::Compacted)) break;
      if (!outcome) co_return status_of(outcome);
      const auto& page = reply_in<store::ReadEventsReply>(*outcome);
      for (const store::Event& event : page.events)
        if (event.deleted && event.entry->revision == revision_) add_key(*event.entry);
      poll.revision = page.revision;
      poll.ordinal = page.ordinal;
    }
    co_return kOk;
  }

  Task<Status> list_leases() {
    const std::function<void(const Lease&)> add = [&](const Lease& lease) {
      leases_[static_cast<std::uint64_t>(lease.id)] = lease.ttl_seconds;
    };
    const Status status = co_await for_each_lease(context_, add);
    for (const auto& [id, ttl] : std::exchange(leases_, {})) {
      pb::StoredLease lease;
      lease.set_id(as_signed(id));
      lease.set_ttl(ttl);
      small_buckets_.at("lease").push_back({big_endian(id), lease.SerializeAsString()});
    }
    co_return status;
  }

  Task<bool> plan_keys(BoltBucket& bucket) {
    for (auto end = keys_.end(); end != keys_.begin(); --end) {
      std::pop_heap(keys_.begin(), end);
      if (static_cast<std::size_t>(keys_.end() - end) % kKeysPerPortion == kKeysPerPortion - 1)
        co_await Sleep(context_.backend.loop, {});
    }
    for (std::size_t at = 0; at < keys_.size(); ++at) {
      if (at > 0 && keys_[at - 1].revision == keys_[at].revision)
        keys_[at].ordinal = keys_[at - 1].ordinal + 1;
      bucket.add(keys_[at].bolt_key(), keys_[at].bytes);
      if (at % kKeysPerPortion == kKeysPerPortion - 1) co_await Sleep(context_.backend.loop, {});
    }
    co_return true;
  }

  Task<Status> send_bucket(const BoltBucket& bucket, FileSender& file) {
    Status status = co_await file.write(bucket.branch_pages());
    for (std::span leaves = bucket.leaves(); status.ok() && !leaves.empty();) {
      std::size_t count = 0;
      for (std::size_t bytes = 0, keys = 0;
           count < leaves.size() && bytes < kReadBytes && keys < kReadKeys;) {
        bytes += leaves[leaves.size() - ++count].bytes;
        keys += leaves[leaves.size() - count].count;
      }
      const std::span batch = leaves.last(count);
      leaves = leaves.first(leaves.size() - count);
      const std::size_t first = batch.front().first;
      std::vector<BoltEntry> read;
      if (bucket.name() == kKeyBucket)
        status = co_await read_entries(first, batch.back().first + batch.back().count, read);
      if (!status.ok()) break;
      const std::span<const BoltEntry> entries =
          bucket.name() == kKeyBucket ? std::span(read)
                                      : std::span(small_buckets_.at(bucket.name())).subspan(first);
      std::string pages;
      for (const BoltBucket::Leaf& leaf : std::views::reverse(batch))
        pages += bolt_leaf(leaf, entries.subspan(leaf.first - first, leaf.count));
      status = co_await file.write(pages);
    }
    co_return status;
  }

  Task<machine::Outcome> read_values(std::size_t first, std::size_t end) {
    machine::Transaction reads;
    for (std::size_t at = first; at < end; ++at)
      reads.steps.emplace_back(store::operation({store::GetKeyRequest{
          .space = kSpace, .key = keys_[at].name, .revision = is_compacted_ ? 0 : revision_}}));
    return context_.write_repeatable(std::move(reads));
  }

  Task<Status> read_entries(std::size_t first, std::size_t end, std::vector<BoltEntry>& entries) {
    if (first == end) co_return kOk;
    if (Status status = co_await identify(context_); !status.ok()) co_return status;
    if (!context_.permits(auth::Right::Admin, {})) co_return kPermissionDenied;
    machine::Outcome outcome = co_await read_values(first, end);
    // The keys that have not changed since are still the same.
    if (failed_with(outcome, ErrorCode::Compacted) && !std::exchange(is_compacted_, true))
      outcome = co_await read_values(first, end);
    if (!outcome) co_return status_of(outcome);
    const auto& answers = std::get<machine::Transacted>(*outcome).answers;
    for (std::size_t at = first; at < end; ++at) {
      const Key& key = keys_[at];
      const auto& found = reply_in<store::GetKeyReply>(answers[at - first]).entry;
      if (!key.is_deletion && (!found || found->revision != key.revision)) co_return kSnapshotCompacted;
      entries.push_back({key.bolt_key(),
                         (key.is_deletion ? deletion_of(key.name) : key_value(*found)).SerializeAsString()});
      if (entries.back().value.size() != key.bytes) co_return kSnapshotCompacted;
    }
    co_return kOk;
  }

  Context& context_;
  std::uint64_t revision_ = 0;
  bool is_compacted_ = false;
  /// A heap until plan_keys() has sorted them.
  std::deque<Key> keys_;
  /// TTLs by ID.
  std::map<std::uint64_t, std::int64_t> leases_;
  /// All of etcd's buckets, with their entries except for those of kKeyBucket.
  std::map<std::string, std::vector<BoltEntry>> small_buckets_{
      {"alarm", {}},    {"auth", {}},  {"authRoles", {}}, {"authUsers", {}},       {"cluster", {}},
      {kKeyBucket, {}}, {"lease", {}}, {"members", {}},   {"members_removed", {}}, {"meta", {}}};
};

}  // namespace

Task<Status> send_snapshot(Context& context) {
  pb::SnapshotRequest request;
  const bool has_request = co_await context.call->read(request);
  if (!has_request) co_return kNoRequest;
  if (!context.permits(auth::Right::Admin, {})) co_return kPermissionDenied;
  // Each takes memory for a list of all keys.
  if (std::exchange(context.backend.is_sending_snapshot, true)) co_return kSnapshotRunning;
  Snapshot snapshot(context);
  const Status status = co_await snapshot.send();
  context.backend.is_sending_snapshot = false;
  co_return status;
}

}  // namespace pawl::real::etcd
