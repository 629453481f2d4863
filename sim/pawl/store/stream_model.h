#pragma once
// Streams as lists of records, as core/wire/store/streams.proto describes them.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/machine/store/messages.h"

namespace pawl::sim::model {

class Streams {
 public:
  struct Batch {
    std::vector<store::StreamRecord> records{};
    /// Zero: never.
    ClusterTime expires{};
  };
  struct Partition {
    /// Shared, because the model is copied for every request.
    std::vector<std::shared_ptr<const Batch>> batches{};
    std::uint64_t end = 0;
    std::map<std::string, std::uint64_t> consumers{};

    std::uint64_t bytes() const;
    store::PartitionState state(std::uint32_t number, const std::string& consumer) const;
  };
  struct Stream {
    store::StreamSettings settings;
    std::vector<Partition> partitions;
    /// The timestamp of its creation.
    std::uint64_t id = 0;
  };

  const std::map<std::string, Stream>& all() const { return streams_; }

  machine::Outcome read(const store::Step& step) const;
  /// Also runs reads.
  machine::Outcome apply(const store::Step& step, ClusterTime now, std::uint64_t timestamp);

 private:
  /// Null if there is none.
  const Partition* find(const std::string& stream, std::uint32_t partition) const;

  machine::Outcome list(const store::ListStreamsRequest& request) const;
  machine::Outcome describe(const store::DescribeStreamRequest& request) const;
  machine::Outcome fetch(const store::ReadStreamRequest& request) const;
  machine::Outcome create(const store::CreateStreamRequest& request, std::uint64_t timestamp);
  machine::Outcome append(const store::AppendStreamRequest& request, ClusterTime now,
                          std::uint64_t timestamp);
  machine::Outcome commit(const store::CommitOffsetRequest& request);
  machine::Outcome trim(const store::TrimStreamRequest& request);

  std::map<std::string, Stream> streams_;
};

}  // namespace pawl::sim::model
