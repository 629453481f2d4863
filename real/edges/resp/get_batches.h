#pragma once
// The GET commands of one turn as one request per group (store::ValuesQuery). A command adds its key to a
// shared buffer and allocates nothing.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/machine/operation.h"
#include "real/edges/resp/answers.h"
#include "real/host/waiters.h"

namespace pawl::real::resp {

class Responder;

struct GetBatch {
  struct Reader {
    std::shared_ptr<Responder> responder;
    AnswerNumber answer = 0;
  };

  GroupId group;
  /// As store::ValuesQuery::keys, in the order of `readers`.
  std::string keys;
  std::vector<Reader> readers;
  std::size_t value_bytes = 0;
  /// All readers are one connection, and the node keeps the batch in order with its other reads.
  bool is_pipelined = false;

  /// Statistics count all commands for one of them, which `seed` chooses.
  std::pair<machine::Query, Origin> request(std::uint64_t seed) const;
};

class GetBatches {
 public:
  /// A larger value is read alone, so that others do not wait for its transfer.
  static constexpr std::size_t kValueBytesMax = 16U << 10U;

  enum class Readers : std::uint8_t { AnyConnections, OneConnection };
  explicit GetBatches(Readers readers) : readers_(readers) {}

  /// Changes whenever a batch is closed to further commands. While it stays the same, the commands of one
  /// group are in one batch, which is read at one instant. Never zero.
  std::uint64_t generation() const { return generation_; }
  /// Whether add() would close a batch.
  bool is_full(GroupId group) const;
  /// `value_bytes` is an estimate.
  void add(GroupId group, std::string_view key, std::size_t value_bytes,
           std::shared_ptr<Responder> responder);
  std::vector<GetBatch> take();
  /// Keeps the buffers of a batch that was answered.
  void recycle(GetBatch batch);

 private:
  Readers readers_;
  std::uint64_t generation_ = 1;
  std::vector<GetBatch> open_;
  /// By group: one more than the place of its newest batch in `open_`, or 0.
  std::vector<std::size_t> newest_;
  std::vector<GetBatch> spare_;
};

}  // namespace pawl::real::resp
