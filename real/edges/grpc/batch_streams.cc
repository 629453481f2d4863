#include "real/edges/grpc/batch_streams.h"

#include <utility>

#include "core/wire/pawl.pb.h"
#include "real/api/client_call.h"
#include "real/edges/grpc/status.h"

namespace pawl::real::api {
namespace {

// With more of these, a stream stops reading: calls in flight, their size, and the size of unsent responses.
constexpr std::uint64_t kOutstandingMax = 16384;
constexpr std::uint64_t kUnansweredBytesMax = 32U << 20U;
constexpr std::uint64_t kUnsentBytesMax = 4U << 20U;
/// Replaces the last two while the port's budget is used up.
constexpr std::uint64_t kCrowdedBytesMax = 64U << 10U;
/// A stream may have so many calls in flight, however many the others have.
constexpr std::uint64_t kOutstandingAlways = 64;
/// Only a single response may make a message larger than this. gRPC clients take 4 MiB.
constexpr std::uint64_t kReplyBytes = 2U << 20U;
/// What a call takes in memory apart from its bytes.
constexpr std::uint64_t kCallBytes = 128;

bool is_listing(wire::ApiCall kind) {
  return kind == wire::ApiCall::List || kind == wire::ApiCall::ListLocks;
}
bool is_listing(const v1::Call& call) { return call.has_list() || call.has_list_locks(); }

}  // namespace

class BatchStreams::Stream {
 public:
  Stream(BatchStreams& owner, GrpcCall& call)
      : owner_(owner), call_(call), id_(++owner.last_stream_), memory_(owner.unanswered_) {
    // The calls are authenticated once, and have no deadline of their own.
    call.context = with_login(std::move(call.context));
    call.context.deadline = kNever;
    call.context.pipeline = new_pipeline() | node::kMixesReadsAndWrites;
    owner_.streams_.emplace(id_, this);
  }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;
  ~Stream() { owner_.streams_.erase(id_); }

  /// Every call that was submitted is answered before the stream ends. So after an error, the client knows
  /// that the other calls never ran.
  Task<bool> run() {
    while (call_.is_open()) {
      submit_calls();
      send_reply();
      if (has_ended_ && outstanding_ == 0) break;
      if (wants_message() && call_.can_read()) {
        const bool has_message = co_await call_.read(request_);
        has_ended_ = !has_message || !admit_message();
      } else if (call_.is_open()) {
        co_await call_.exchange->changed.wait();
      }
    }
    call_.finish(call_.failure);
    co_return call_.failure.ok();
  }

  void answered(const CallId& id, const Answered& answered) {
    if (is_listing(id.kind)) has_listing_ = false;
    v1::Answer answer;
    if (answered.outcome)
      wire::write_answer(id.kind, *answered.outcome, answer);
    else
      wire::write_error(answered.outcome.error(), hint_of(answered), *answer.mutable_error());
    // The size of a value is unknown until it is read, and thousands of reads can be outstanding.
    if (id.is_read && answer.store().size() > Reservation::kSmallBytes && is_crowded())
      return refuse(id.call, {ErrorCode::Overloaded, http::buffers_full().reason});
    add_answer(id.call, std::move(answer));
  }

 private:
  bool is_crowded() const { return owner_.port_.buffers.responses.is_full(); }
  std::uint64_t unsubmitted() const { return static_cast<std::uint64_t>(call_count_ - next_call_); }
  std::uint64_t unsent_bytes() const { return call_.exchange->output().size() + reply_bytes_; }

  bool wants_message() const {
    return !has_ended_ && unsubmitted() == 0 && outstanding_ < kOutstandingMax &&
           unsent_bytes() < kUnsentBytesMax && memory_.bytes() < kUnansweredBytesMax;
  }

  bool admit_message() {
    const Budget& budget = owner_.unanswered_;
    const std::uint64_t bytes =
        request_.ByteSizeLong() + kCallBytes * static_cast<std::uint64_t>(request_.calls_size());
    if (bytes > (budget.is_full() ? kCrowdedBytesMax : kUnansweredBytesMax) ||
        budget.used >= 2 * budget.limit) {
      call_.failure = status_of(
          {ErrorCode::Overloaded,
           "the message is too large, or this node's client buffers are full: send fewer calls at a time"});
      v1::ExchangeRequest().Swap(&request_);
      return false;
    }
    call_count_ = request_.calls_size();
    next_call_ = 0;
    is_request_large_ = bytes > kCrowdedBytesMax;
    if (call_count_ > 0) memory_.add(bytes);
    return true;
  }

  void submit_calls() {
    if (call_.exchange->port.is_retired && unsubmitted() > 0) {
      next_call_ = call_count_;
      has_ended_ = true;
      call_.failure = shutting_down();
    }
    // A page is large, so a stream lists one at a time.
    while (unsubmitted() > 0 && outstanding_ < kOutstandingMax &&
           unsent_bytes() < (is_crowded() ? kCrowdedBytesMax : kUnsentBytesMax) &&
           !(has_listing_ && is_listing(request_.calls(next_call_)))) {
      ++outstanding_;
      submit(std::move(*request_.mutable_calls(next_call_++)));
    }
    // A cleared message keeps its memory, which only pays for small ones.
    if (unsubmitted() == 0 && std::exchange(is_request_large_, false)) v1::ExchangeRequest().Swap(&request_);
  }

  void submit(v1::Call call) {
    const std::uint64_t id = call.id();
    if (outstanding_ > kOutstandingAlways && owner_.calls_ >= owner_.calls_max_)
      return refuse(id, {ErrorCode::Overloaded,
                         "too many pending calls on this node: back off, and send fewer at a time"});
    if (is_listing(call) && is_crowded())
      return refuse(id,
                    {ErrorCode::Overloaded, "this node's client buffers are full: retry the listing later"});
    const auto kind = wire::kind_of(call);
    auto ask = api::read_client_call(std::move(call));
    if (!kind || !ask)
      return refuse(id, {ErrorCode::InvalidArgument, ask ? kind.error().detail : ask.error().detail});
    has_listing_ = has_listing_ || is_listing(*kind);
    ++owner_.calls_;
    const CallId named{id_, id, *kind, std::holds_alternative<machine::Query>(ask->content)};
    call_.gateway.submit(call_.context, *std::move(ask),
                         [&owner = owner_, named](Answered it) { owner.gather(named, std::move(it)); });
  }

  void refuse(std::uint64_t id, const Error& error) {
    v1::Answer answer;
    wire::write_error(error, {}, *answer.mutable_error());
    add_answer(id, std::move(answer));
  }

  void add_answer(std::uint64_t id, v1::Answer answer) {
    // Each call is taken to be of average size.
    memory_.set(memory_.bytes() - memory_.bytes() / (outstanding_-- + unsubmitted()));
    answer.set_id(id);
    const std::uint64_t bytes = answer.ByteSizeLong();
    if (reply_bytes_ + bytes > kReplyBytes) send_reply();
    reply_bytes_ += bytes;
    *reply_.add_answers() = std::move(answer);
    call_.exchange->changed.notify();
  }

  void send_reply() {
    if (reply_.answers_size() == 0) return;
    call_.send(reply_);
    if (std::exchange(reply_bytes_, 0) > kCrowdedBytesMax) v1::ExchangeReply().Swap(&reply_);
    reply_.Clear();
  }

  BatchStreams& owner_;
  GrpcCall& call_;
  std::uint64_t id_;
  /// For the calls that were read and are not answered.
  Reservation memory_;
  v1::ExchangeRequest request_;
  int call_count_ = 0;
  int next_call_ = 0;
  bool is_request_large_ = false;
  v1::ExchangeReply reply_;
  std::uint64_t reply_bytes_ = 0;
  std::uint64_t outstanding_ = 0;
  bool has_listing_ = false;
  /// No further message will be read.
  bool has_ended_ = false;
};

void BatchStreams::set_limits(std::uint64_t bytes, std::uint64_t calls) {
  unanswered_.set_limit(bytes);
  calls_max_ = calls;
}

Task<bool> BatchStreams::serve(GrpcCall& call) {
  Stream stream(*this, call);
  co_return co_await stream.run();
}

void BatchStreams::gather(const CallId& id, Answered answered) {
  // These do not come from a turn of the node's loop, whose end would flush them.
  const bool is_urgent = answered.is_denial || port_.loop.is_current_thread();
  --calls_;
  {
    const std::lock_guard lock(mutex_);
    gathered_.emplace_back(id, std::move(answered));
  }
  if (is_urgent) flush();
}

void BatchStreams::flush() {
  {
    const std::lock_guard lock(mutex_);
    if (gathered_.empty() || std::exchange(is_delivery_posted_, true)) return;
  }
  port_.loop.post([this] { deliver(); });
}

void BatchStreams::deliver() {
  std::vector<std::pair<CallId, Answered>> answers;
  {
    const std::lock_guard lock(mutex_);
    answers.swap(gathered_);
    is_delivery_posted_ = false;
  }
  for (const auto& [id, answered] : answers)
    if (const auto stream = streams_.find(id.stream); stream != streams_.end())
      stream->second->answered(id, answered);
}

void BatchStreams::add_fills(std::vector<Fill>& fills) const {
  fills.push_back({"grpc_bytes", unanswered_.reported_use() + port_.buffers.responses.reported_use(),
                   unanswered_.reported_limit()});
  fills.push_back({"grpc_calls", calls_, calls_max_});
}

}  // namespace pawl::real::api
