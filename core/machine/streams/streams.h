#pragma once
// The stream operations, on one group's key table. An operation that fails has changed nothing.

#include "core/machine/store/writer.h"

namespace pawl::store {

Result<CreateStreamReply> execute(Writer& writer, const CreateStreamRequest& create);
Result<DeleteStreamReply> execute(Writer& writer, const DeleteStreamRequest& request);
Result<AppendStreamReply> execute(Writer& writer, const AppendStreamRequest& append);
Result<PartitionState> execute(Writer& writer, const CommitOffsetRequest& request);
Result<PartitionState> execute(Writer& writer, const TrimStreamRequest& trim);

Result<ListStreamsReply> execute(const Reader& reader, const ListStreamsRequest& list);
Result<DescribeStreamReply> execute(const Reader& reader, const DescribeStreamRequest& describe);
Result<ReadStreamReply> execute(const Reader& reader, const ReadStreamRequest& read);

/// Whether the commit replaces an offset, and so needs no more of the quota.
bool replaces_offset(const KeyTable& keys, const CommitOffsetRequest& request);

}  // namespace pawl::store
