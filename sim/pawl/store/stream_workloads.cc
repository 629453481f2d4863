// The clients of streams and sequential keys. Each statement draws at most once.

#include <array>

#include "core/machine/store/operations.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/oracle.h"
#include "sim/pawl/store/workloads.h"

namespace pawl::sim {
namespace {

class StreamClient {
 public:
  explicit StreamClient(PawlSession& me) : me_(me), draw_(me) {}

  void act() {
    choose_partition();
    if (!streams().contains(stream_) && draw_.chance("stream.creates", 80)) return send(create());
    switch (draw_.below("stream.action", 12)) {
      case 1:
      case 2: return consume();
      case 3:
      case 4: return read();
      case 5: return administer();
      case 6: return transact();
      default: return send(append());
    }
  }

 private:
  const std::map<std::string, model::Streams::Stream>& streams() const {
    return me_.store_oracle().order().state().objects.back().streams.all();
  }

  /// One name is a prefix of the other.
  void choose_partition() {
    stream_ = draw_.chance("stream.name", 25) ? "s1" : "s";
    partition_ = 0;
    end_ = 0;
    if (!streams().contains(stream_)) return;
    const auto& partitions = streams().at(stream_).partitions;
    partition_ = static_cast<std::uint32_t>(draw_.below("stream.partition", partitions.size()));
    end_ = partitions[partition_].end;
    if (draw_.chance("stream.other_partition", 3)) ++partition_;
  }

  std::uint64_t some_offset() { return draw_.below("stream.offset", end_ + 2); }
  void send(machine::Operation operation) { submit_store_write(me_, draw_, std::move(operation)); }
  machine::Outcome query(store::Step step) {
    return me_.ask(machine::Query(store::operation(std::move(step))), seconds(1));
  }

  machine::StoreOperation create() {
    store::CreateStreamRequest request{stream_,
                                       static_cast<std::uint32_t>(draw_.below("stream.partitions", 4))};
    if (draw_.chance("stream.size_limit", 40)) request.retention_bytes = draw_.below("stream.bytes", 300);
    if (draw_.chance("stream.age_limit", 50)) request.retention_ms = draw_.below("stream.age", 600);
    return store::operation({request});
  }

  machine::StoreOperation append() {
    store::AppendStreamRequest request{.stream = stream_, .partition = partition_};
    for (std::uint64_t left = 1 + draw_.below("stream.records", 4); left > 0; --left)
      request.values.emplace_back(draw_.value().view());
    if (draw_.chance("stream.large", 15)) request.values.emplace_back(600, 'x');
    if (draw_.chance("stream.keyed", 30)) request.key = draw_.root();
    if (draw_.chance("stream.conditional", 10)) request.if_offset = end_;
    if (draw_.chance("stream.counted", 5)) request.partition_count = 2;
    return store::operation({request});
  }

  void read() {
    store::ReadStreamRequest request{stream_, partition_, end_};
    request.limit = static_cast<std::uint32_t>(draw_.below("stream.limit", 6));
    if (draw_.chance("stream.waits", 25))
      request.wait_ms = 1;
    else
      request.offset = some_offset();
    std::ignore = query({request});
  }

  /// Reads a page, then commits its offset together with the output.
  void consume() {
    const machine::Outcome outcome = query(
        {store::ReadStreamRequest{.stream = stream_, .partition = partition_, .consumer = "c", .limit = 3}});
    if (!outcome)
      return send(store::operation({store::CommitOffsetRequest{stream_, "c", some_offset(), partition_}}));
    const auto& page = *store::reply_as<store::ReadStreamReply>(*outcome);
    store::CommitOffsetRequest offset{stream_, "c", page.next_offset, partition_, page.state->committed};
    offset.if_stream_id = page.stream_id;
    me_.think();
    choose_partition();
    machine::Transaction transaction{{}, {append(), store::operation({offset})}};
    if (draw_.chance("stream.with_key", 50)) transaction.steps.push_back(draw_.write());
    send(transaction);
    if (draw_.chance("stream.consumes_again", 20)) send(transaction);
  }

  void transact() {
    machine::Transaction transaction = draw_.transaction();
    transaction.steps.emplace(transaction.steps.begin(), append());
    if (transaction.else_steps) transaction.else_steps->emplace_back(append());
    if (draw_.chance("stream.describes", 30))
      transaction.steps.emplace_back(
          store::operation({store::DescribeStreamRequest{stream_, std::nullopt, "c"}}));
    send(transaction);
  }

  void describe() {
    store::DescribeStreamRequest request{stream_, partition_, "c"};
    if (draw_.chance("stream.describes_all", 50)) request.partition.reset();
    std::ignore = query({request});
  }

  void administer() {
    switch (draw_.below("stream.administers", 5)) {
      case 1: return send(store::operation({store::DeleteStreamRequest{stream_}}));
      case 2: return send(create());
      case 3: std::ignore = query({store::ListStreamsRequest{stream_}}); return;
      case 4: return describe();
      default: return send(store::operation({store::TrimStreamRequest{stream_, some_offset(), partition_}}));
    }
  }

  PawlSession& me_;
  StoreGenerator draw_;
  // The partition of the next request.
  std::string stream_;
  std::uint32_t partition_ = 0;
  std::uint64_t end_ = 0;
};

machine::StoreOperation sequential_set(StoreGenerator& draw) {
  // The last two have no partition key of their own. With one digit, a/t11 can come from two prefixes.
  constexpr std::array kPrefixes{"a/t", "a/t1", "{b}t", "job_", "/q/t"};
  store::SetKeyRequest set{.value = draw.value(), .sequential = true};
  set.key = kPrefixes.at(draw.below("sequential.prefix", kPrefixes.size()));
  if (draw.chance("sequential.space", 20)) set.space = "a";
  if (draw.chance("sequential.short", 60)) set.digits = 1;
  if (draw.chance("sequential.skips", 15)) set.min_number = 11;
  if (draw.chance("sequential.expires", 20)) set.ttl_ms = 100;
  if (set.key.starts_with("a/") && draw.chance("sequential.session", 30))
    set.session = machine::Guard{"a/lock"};
  return store::operation({set});
}

}  // namespace

void streams_script(PawlSession& me) {
  for (StreamClient client(me); me.goes_on(); client.act()) me.think();
}

void sequential_keys_script(PawlSession& me) {
  StoreGenerator draw(me);
  while (me.goes_on()) {
    me.think();
    if (!draw.chance("sequential.transaction", 30)) {
      submit_store_write(me, draw, sequential_set(draw));
      continue;
    }
    machine::Transaction transaction = draw.transaction();
    transaction.steps.emplace(transaction.steps.begin(), sequential_set(draw));
    (transaction.else_steps ? *transaction.else_steps : transaction.steps).emplace_back(sequential_set(draw));
    submit_store_write(me, draw, transaction);
  }
}

}  // namespace pawl::sim
