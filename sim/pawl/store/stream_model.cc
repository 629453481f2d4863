#include "sim/pawl/store/stream_model.h"

#include <algorithm>

#include "core/base/tunable.h"
#include "core/machine/store/operations.h"
#include "core/machine/streams/batch.h"
#include "sim/pawl/store/cluster_state.h"

namespace pawl::sim::model {

using machine::Outcome;

std::uint64_t Streams::Partition::bytes() const {
  std::uint64_t total = 0;
  for (const auto& batch : batches) {
    total += 4 + batch->records.front().key.size();
    for (const store::StreamRecord& record : batch->records) total += 4 + record.value.size();
  }
  return total;
}

store::PartitionState Streams::Partition::state(std::uint32_t number, const std::string& consumer) const {
  return {number, batches.empty() ? end : batches.front()->records.front().offset, end, bytes(),
          consumers.contains(consumer) ? consumers.at(consumer) : 0};
}

const Streams::Partition* Streams::find(const std::string& stream, std::uint32_t partition) const {
  const auto found = streams_.find(stream);
  if (found == streams_.end() || partition >= found->second.partitions.size()) return nullptr;
  return &found->second.partitions[partition];
}

Outcome Streams::read(const store::Step& step) const {
  if (const auto* it = std::get_if<store::ListStreamsRequest>(&step.value)) return list(*it);
  if (const auto* it = std::get_if<store::DescribeStreamRequest>(&step.value)) return describe(*it);
  return fetch(std::get<store::ReadStreamRequest>(step.value));
}

Outcome Streams::apply(const store::Step& step, ClusterTime now, std::uint64_t timestamp) {
  if (const auto* it = std::get_if<store::CreateStreamRequest>(&step.value)) return create(*it, timestamp);
  if (const auto* it = std::get_if<store::AppendStreamRequest>(&step.value))
    return append(*it, now, timestamp);
  if (const auto* it = std::get_if<store::CommitOffsetRequest>(&step.value)) return commit(*it);
  if (const auto* it = std::get_if<store::TrimStreamRequest>(&step.value)) return trim(*it);
  if (const auto* it = std::get_if<store::DeleteStreamRequest>(&step.value))
    return store::result({store::DeleteStreamReply{streams_.erase(it->stream) != 0}});
  return read(step);
}

Outcome Streams::list(const store::ListStreamsRequest& request) const {
  store::ListStreamsReply reply;
  for (const auto& [name, stream] : streams_) {
    if (!name.starts_with(request.prefix) || name < request.start || !reply.next.empty()) continue;
    if (reply.streams.size() == tunable::value_of("limit.streams-per-page"))
      reply.next = name;
    else
      reply.streams.push_back(stream.settings);
  }
  return store::result({reply});
}

Outcome Streams::describe(const store::DescribeStreamRequest& request) const {
  if (find(request.stream, request.partition.value_or(0)) == nullptr) return failure(ErrorCode::NotFound);
  const Stream& stream = streams_.at(request.stream);
  store::DescribeStreamReply reply{stream.settings};
  for (std::uint32_t number = 0; number < stream.partitions.size(); ++number)
    if (!request.partition || request.partition == number)
      reply.partitions.push_back(stream.partitions[number].state(number, request.consumer));
  return store::result({reply});
}

Outcome Streams::fetch(const store::ReadStreamRequest& request) const {
  const Partition* partition = find(request.stream, request.partition.value_or(0));
  if (partition == nullptr) return failure(ErrorCode::NotFound);
  store::ReadStreamReply page{.state = partition->state(request.partition.value_or(0), request.consumer)};
  std::uint64_t from = page.state->first_offset;
  if (partition->consumers.contains(request.consumer)) from = page.state->committed;
  if (request.offset) from = *request.offset;
  if (from < page.state->first_offset) return failure(ErrorCode::Compacted);
  if (from > partition->end) return failure(ErrorCode::FutureRevision);
  const std::uint64_t limit =
      request.limit == 0 ? tunable::value_of("limit.default-page-records") : request.limit;
  std::uint64_t bytes = 0;
  for (const auto& batch : partition->batches) {
    if (batch->records.back().offset < from) continue;
    bytes += Partition{.batches = {batch}}.bytes();
    if (!page.records.empty() && bytes > tunable::value_of("limit.page-bytes")) break;
    for (const store::StreamRecord& record : batch->records)
      if (record.offset >= from && page.records.size() < limit) page.records.push_back(record);
  }
  page.next_offset = from + page.records.size();
  page.stream_id = streams_.at(request.stream).id;
  return store::result({page});
}

Outcome Streams::create(const store::CreateStreamRequest& request, std::uint64_t timestamp) {
  const store::StreamSettings settings{request.stream, request.partitions == 0 ? 1 : request.partitions,
                                       request.retention_bytes, request.retention_ms};
  const auto [place, is_new] = streams_.emplace(
      request.stream, Stream{settings, std::vector<Partition>(settings.partitions), timestamp});
  if (place->second.settings != settings) return failure(ErrorCode::AlreadyExists);
  return store::result({store::CreateStreamReply{is_new}});
}

Outcome Streams::append(const store::AppendStreamRequest& request, ClusterTime now, std::uint64_t timestamp) {
  const std::uint32_t number = request.partition.value_or(0);
  if (find(request.stream, number) == nullptr) return failure(ErrorCode::NotFound);
  auto& [settings, partitions, id] = streams_.at(request.stream);
  Partition& partition = partitions[number];
  if ((request.if_offset && request.if_offset != partition.end) ||
      (request.partition_count != 0 && request.partition_count != partitions.size()))
    return failure(ErrorCode::Conflict);
  Batch batch;
  if (settings.retention_ms != 0)
    batch.expires = now + milliseconds(static_cast<std::int64_t>(settings.retention_ms));
  std::string_view items = request.batch.view();
  const std::string key(*store::take_item(items));
  while (const auto value = store::take_item(items))
    batch.records.push_back({number, partition.end++, key, std::string(*value), timestamp});
  partition.batches.push_back(std::make_shared<const Batch>(batch));
  std::uint64_t deletions_left = tunable::value_of("limit.batch-deletions");
  while (settings.retention_bytes != 0 && partition.batches.size() > 1 &&
         partition.bytes() > settings.retention_bytes && deletions_left-- > 0)
    partition.batches.erase(partition.batches.begin());
  return store::result(
      {store::AppendStreamReply{number, batch.records.front().offset, batch.records.size(), timestamp}});
}

Outcome Streams::commit(const store::CommitOffsetRequest& request) {
  if (find(request.stream, request.partition) == nullptr) return failure(ErrorCode::NotFound);
  if (request.if_stream_id != 0 && request.if_stream_id != streams_.at(request.stream).id)
    return failure(ErrorCode::Conflict);
  Partition& partition = streams_.at(request.stream).partitions[request.partition];
  if (request.if_offset &&
      request.if_offset != partition.state(request.partition, request.consumer).committed)
    return failure(ErrorCode::Conflict);
  if (request.offset > partition.end) return failure(ErrorCode::FutureRevision);
  partition.consumers[request.consumer] = request.offset;
  return store::result({partition.state(request.partition, request.consumer)});
}

Outcome Streams::trim(const store::TrimStreamRequest& request) {
  if (find(request.stream, request.partition) == nullptr) return failure(ErrorCode::NotFound);
  Partition& partition = streams_.at(request.stream).partitions[request.partition];
  if (request.offset > partition.end) return failure(ErrorCode::FutureRevision);
  std::uint64_t deletions_left = tunable::value_of("limit.batch-deletions");
  while (!partition.batches.empty() && partition.batches.front()->records.back().offset < request.offset &&
         deletions_left-- > 0)
    partition.batches.erase(partition.batches.begin());
  return store::result({partition.state(request.partition, "")});
}

}  // namespace pawl::sim::model
