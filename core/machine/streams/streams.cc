// The keys of kStreamSpace, where TAG is a partition_name():
//
//   STREAM                                        partitions, retention_bytes, retention_ms
//   TAG                                           end offset, bytes ever appended
//   TAG b END-OFFSET FIRST-OFFSET BYTES-BEFORE    a batch, which expires like any key
//   TAG c CONSUMER                                committed offset
//
// The first offset and the size follow from the oldest batch's key, so expiry has nothing else to update.

#include "core/machine/streams/streams.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/store/numbers.h"
#include "core/machine/streams/batch.h"

namespace pawl::store {
namespace {

/// Bounds the work of one request.
const tunable::Limit kBatchDeletionsMax({"limit.batch-deletions", 100'000, 1, 2});
const tunable::Limit kStreamsPerPage({"limit.streams-per-page", 1000, 1, 1});
const tunable::Limit kDefaultPageRecords({"limit.default-page-records", 1000, 1, 4});

/// Visits the keys of the range until `visit` returns false.
void for_each_stream_key(const KeyTable& keys, const KeyRange& range, const auto& visit) {
  keys.space(kStreamSpace).for_each_live(range, [&](const VersionPtr& it) {
    keys.work().charge();
    return visit(*it);
  });
}

void put_numbers(Writer& writer, std::string key, std::initializer_list<std::uint64_t> numbers) {
  writer.keys.put(
      kStreamSpace,
      {.key = std::move(key), .value = Bytes(encode_numbers(numbers)), .timestamp = writer.timestamp});
}

/// Whether further work would only be rolled back. Former entries must do it all the same, because the work
/// of an entry decides which of its requests have to wait.
bool is_doomed(const Writer& writer) {
  return writer.is_in_transaction && !writer.former.finishes_doomed_steps &&
         writer.keys.work().is_exhausted();
}

void erase_stream_keys(Writer& writer, const std::vector<const Version*>& versions) {
  for (const Version* version : versions) {
    if (is_doomed(writer)) return;
    PAWL_CHECK(version->count != 0);
    writer.keys.erase(kStreamSpace, version->key(), writer.timestamp);
  }
}

StreamSettings settings_in(const Version& version) {
  return {std::string(version.key()), static_cast<std::uint32_t>(number_at(&version, 0)),
          number_at(&version, 1), number_at(&version, 2)};
}

/// Fails unless the stream has the partition.
Result<StreamSettings> find_stream(const KeyTable& keys, const std::string& stream, std::uint32_t partition) {
  const Version* version = keys.find(kStreamSpace, stream);
  if (version == nullptr) return std::unexpected(Error{ErrorCode::NotFound, "no such stream: " + stream});
  StreamSettings settings = settings_in(*version);
  if (partition < settings.partitions) return settings;
  return std::unexpected(Error{ErrorCode::NotFound, "no such partition: the stream " + stream +
                                                        " has partitions 0 to " +
                                                        std::to_string(settings.partitions - 1)});
}

/// The stream exists. Its settings are written once, with the same timestamp in every group.
std::uint64_t stream_id(const KeyTable& keys, const std::string& stream) {
  const Version* settings = keys.find(kStreamSpace, stream);
  PAWL_CHECK(settings != nullptr);
  return settings->timestamp;
}

std::unexpected<Error> beyond_end(std::uint64_t end) {
  return std::unexpected(Error{ErrorCode::FutureRevision,
                               "the offset is beyond the partition's end offset, " + std::to_string(end),
                               end});
}

std::unexpected<Error> offset_differs(std::string_view what, std::uint64_t actual) {
  return std::unexpected(Error{
      ErrorCode::Conflict, std::string("if_offset does not hold: ").append(what) + std::to_string(actual)});
}

/// A view of one partition's keys.
class StreamPartition {
 public:
  struct Batch {
    std::uint64_t end;
    std::uint64_t first;
    std::uint64_t bytes_before;
    const Version& version;
  };

  StreamPartition(const KeyTable& keys, std::string_view stream, std::uint32_t number)
      : keys_(keys), number_(number), name_(partition_name(stream, number)) {}

  const std::string& name() const { return name_; }
  std::string consumer_key(const std::string& consumer) const { return name_ + 'c' + consumer; }
  /// Null if the consumer has never committed.
  const Version* offset_of(const std::string& consumer) const {
    return keys_.find(kStreamSpace, consumer_key(consumer));
  }
  std::uint64_t end() const { return number_at(keys_.find(kStreamSpace, name_), 0); }
  std::uint64_t appended_bytes() const { return number_at(keys_.find(kStreamSpace, name_), 1); }

  /// Visits the batches that end after the offset, until `visit` returns false.
  void for_each_batch(std::uint64_t offset, const auto& visit) const {
    for_each_stream_key(
        keys_, {name_ + 'b' + encode_numbers({offset + 1}), name_ + 'c'}, [&](const Version& it) {
          const std::string_view numbers = std::string_view(it.key()).substr(name_.size() + 1);
          return visit(Batch{number_at(numbers, 0), number_at(numbers, 1), number_at(numbers, 2), it});
        });
  }

  std::vector<const Version*> oldest_while(const Writer& writer, const auto& is_selected) const {
    std::vector<const Version*> found;
    for_each_batch(0, [&](const Batch& it) {
      if (!is_selected(it) || is_doomed(writer)) return false;
      found.push_back(&it.version);
      return !kBatchDeletionsMax.is_reached_by(found.size());
    });
    return found;
  }

  PartitionState state(const std::string& consumer) const {
    PartitionState found{number_, end(), end(), 0, number_at(offset_of(consumer), 0)};
    for_each_batch(0, [&](const Batch& oldest) {
      found.first_offset = oldest.first;
      found.bytes = appended_bytes() - oldest.bytes_before;
      return false;
    });
    return found;
  }

 private:
  const KeyTable& keys_;
  std::uint32_t number_;
  std::string name_;
};

/// The newest batch always stays.
void limit_size(Writer& writer, const StreamPartition& partition, std::uint64_t bytes_max) {
  const std::uint64_t end = partition.end();
  const std::uint64_t appended = partition.appended_bytes();
  const auto excess = partition.oldest_while(writer, [&](const StreamPartition::Batch& it) {
    return it.end < end && appended - it.bytes_before > bytes_max;
  });
  PAWL_SOMETIMES("stream.trimmed-by-size", !excess.empty());
  erase_stream_keys(writer, excess);
}

}  // namespace

Result<CreateStreamReply> execute(Writer& writer, const CreateStreamRequest& create) {
  const StreamSettings wanted{create.stream, std::max(create.partitions, 1U), create.retention_bytes,
                              create.retention_ms};
  if (const Version* existing = writer.keys.find(kStreamSpace, create.stream)) {
    if (settings_in(*existing) == wanted) return CreateStreamReply{};
    return std::unexpected(Error{ErrorCode::AlreadyExists, "the stream exists with other settings"});
  }
  put_numbers(writer, create.stream, {wanted.partitions, wanted.retention_bytes, wanted.retention_ms});
  return CreateStreamReply{.created = true};
}

Result<DeleteStreamReply> execute(Writer& writer, const DeleteStreamRequest& request) {
  std::vector<const Version*> found{writer.keys.find(kStreamSpace, request.stream)};
  if (found.front() == nullptr) return DeleteStreamReply{};
  std::size_t batches = 0;
  for_each_stream_key(writer.keys, range_of(partition_prefix(request.stream), "", ""),
                      [&](const Version& it) {
                        if (is_doomed(writer)) return false;
                        found.push_back(&it);
                        return !it.key().contains("}b") || ++batches <= kBatchDeletionsMax.value();
                      });
  if (kBatchDeletionsMax.is_exceeded_by(batches))
    return std::unexpected(
        Error{ErrorCode::Exhausted,
              "nothing was deleted: the stream has more than 100000 batches in one group; trim its "
              "partitions first"});
  PAWL_SOMETIMES("stream.deleted-with-records", batches > 0);
  erase_stream_keys(writer, found);
  return DeleteStreamReply{.deleted = true};
}

Result<AppendStreamReply> execute(Writer& writer, const AppendStreamRequest& append) {
  const std::uint32_t number = append.partition.value_or(0);
  const auto settings = find_stream(writer.keys, append.stream, number);
  if (!settings) return std::unexpected(settings.error());
  if (append.partition_count != 0 && append.partition_count != settings->partitions)
    return std::unexpected(Error{ErrorCode::Conflict, "the stream was created anew during the request"});
  const StreamPartition partition(writer.keys, append.stream, number);
  const std::uint64_t first = partition.end();
  if (append.if_offset.value_or(first) != first) return offset_differs("the end offset is ", first);

  const std::uint64_t count = record_count(append.batch.view());
  const std::uint64_t bytes_before = partition.appended_bytes();
  Lifetime lifetime;
  if (settings->retention_ms != 0)
    lifetime.expires = writer.reader.now + milliseconds(static_cast<std::int64_t>(settings->retention_ms));
  writer.keys.put(kStreamSpace,
                  {.key = partition.name() + 'b' + encode_numbers({first + count, first, bytes_before}),
                   .value = append.batch,
                   .timestamp = writer.timestamp,
                   .lifetime = lifetime});
  put_numbers(writer, partition.name(), {first + count, bytes_before + append.batch.size()});
  if (settings->retention_bytes != 0) limit_size(writer, partition, settings->retention_bytes);
  PAWL_SOMETIMES("stream.append-is-prepared", writer.timestamp == kPendingTimestamp);
  if (writer.timestamp != kPendingTimestamp) writer.keys.add_news(partition.name());
  return AppendStreamReply{number, first, count, writer.timestamp};
}

Result<PartitionState> execute(Writer& writer, const CommitOffsetRequest& request) {
  if (const auto found = find_stream(writer.keys, request.stream, request.partition); !found)
    return std::unexpected(found.error());
  const StreamPartition partition(writer.keys, request.stream, request.partition);
  // The timestamp of a stream that this request has created is not known yet, so no ID matches it.
  const std::uint64_t id = stream_id(writer.keys, request.stream);
  if (request.if_stream_id != 0 && (request.if_stream_id != id || id == writer.timestamp)) {
    PAWL_SOMETIMES("stream.offset-commit-meets-another-stream");
    return std::unexpected(
        Error{ErrorCode::Conflict, "the stream was deleted and created again since the records were read"});
  }
  PartitionState state = partition.state(request.consumer);
  if (request.if_offset.value_or(state.committed) != state.committed) {
    PAWL_SOMETIMES("stream.offset-commit-conflicts");
    return offset_differs("the consumer's offset is ", state.committed);
  }
  if (request.offset > state.end_offset) return beyond_end(state.end_offset);
  put_numbers(writer, partition.consumer_key(request.consumer), {request.offset});
  state.committed = request.offset;
  return state;
}

Result<PartitionState> execute(Writer& writer, const TrimStreamRequest& trim) {
  if (const auto found = find_stream(writer.keys, trim.stream, trim.partition); !found)
    return std::unexpected(found.error());
  const StreamPartition partition(writer.keys, trim.stream, trim.partition);
  if (trim.offset > partition.end()) return beyond_end(partition.end());
  erase_stream_keys(writer, partition.oldest_while(writer, [&](const StreamPartition::Batch& it) {
    return it.end <= trim.offset;
  }));
  return partition.state("");
}

Result<ListStreamsReply> execute(const Reader& reader, const ListStreamsRequest& list) {
  ListStreamsReply page;
  // Stream names sort before the tags.
  for_each_stream_key(reader.keys, range_of(list.prefix, list.start, "{"), [&](const Version& it) {
    if (kStreamsPerPage.is_reached_by(page.streams.size()))
      page.next = it.key();
    else
      page.streams.push_back(settings_in(it));
    return page.next.empty();
  });
  return page;
}

Result<DescribeStreamReply> execute(const Reader& reader, const DescribeStreamRequest& describe) {
  const auto settings = find_stream(reader.keys, describe.stream, describe.partition.value_or(0));
  if (!settings) return std::unexpected(settings.error());
  DescribeStreamReply reply{.settings = *settings};
  for (std::uint32_t number = 0; number < settings->partitions; ++number)
    if (describe.partition.value_or(number) == number)
      reply.partitions.push_back(
          StreamPartition(reader.keys, describe.stream, number).state(describe.consumer));
  return reply;
}

Result<ReadStreamReply> execute(const Reader& reader, const ReadStreamRequest& read) {
  if (const auto found = find_stream(reader.keys, read.stream, read.partition.value_or(0)); !found)
    return std::unexpected(found.error());
  const StreamPartition partition(reader.keys, read.stream, read.partition.value_or(0));
  const PartitionState state = partition.state(read.consumer);
  const std::uint64_t from = read.offset.value_or(
      partition.offset_of(read.consumer) != nullptr ? state.committed : state.first_offset);
  if (from > state.end_offset) return beyond_end(state.end_offset);
  if (from < state.first_offset) {
    PAWL_SOMETIMES("stream.read-offset-is-trimmed");
    return std::unexpected(
        Error{ErrorCode::Compacted,
              "offset " + std::to_string(from) + " of partition " + std::to_string(state.partition) +
                  " has been trimmed; the first available offset is " + std::to_string(state.first_offset),
              state.first_offset});
  }
  const std::uint64_t until =
      from + (read.limit == 0 ? kDefaultPageRecords.cap(state.end_offset - from) : read.limit);
  ReadStreamReply page{.next_offset = from, .state = state, .stream_id = stream_id(reader.keys, read.stream)};
  std::size_t bytes = 0;
  partition.for_each_batch(from, [&](const StreamPartition::Batch& it) {
    bytes += it.version.stored_size();
    if (!page.batches.empty() && kPageBytes.is_exceeded_by(bytes)) return false;
    PAWL_SOMETIMES("stream.read-begins-inside-a-batch", it.first < from);
    page.batches.push_back({it.first, page.next_offset - it.first, it.version.timestamp, it.version.value()});
    page.next_offset = std::min(it.end, until);
    return page.next_offset < until;
  });
  return page;
}

bool replaces_offset(const KeyTable& keys, const CommitOffsetRequest& request) {
  return StreamPartition(keys, request.stream, request.partition).offset_of(request.consumer) != nullptr;
}

}  // namespace pawl::store
