#include "real/edges/grpc/exchange.h"

#include <algorithm>
#include <utility>

#include "real/edges/grpc/call_context.h"
#include "real/edges/grpc/status.h"

namespace pawl::real::api {
namespace {

/// Calls of one stream that may be under way; with more, reading waits.
constexpr std::uint64_t kOutstandingMax = 16384;
/// So many it may have however many the others have.
constexpr std::uint64_t kOutstandingAlways = 64;
/// Bytes of unwritten answers of one stream; with more, reading waits.
constexpr std::uint64_t kGatheredBytesMax = 4U << 20U;
/// The same where all streams together hold too much.
constexpr std::uint64_t kCrowdedBytesMax = 64U << 10U;
/// Only a single response may make a message larger than this. gRPC clients take 4 MiB.
constexpr std::uint64_t kReplyBytes = 2U << 20U;
/// Larger reads of keys are refused while the buffers are full.
constexpr std::uint64_t kLargeReadBytes = 16U << 10U;

/// What a call takes in memory beside its bytes.
constexpr std::uint64_t kCallBytes = 128;
/// Of one message in memory; with as much unanswered, reading waits.
constexpr std::uint64_t kAskedBytesMax = 32U << 20U;

/// A message that is cleared keeps all its memory for the next one, which pays for those that are small.
template <class Message>
void give_back(Message& message, std::uint64_t bytes) {
  if (bytes > kCrowdedBytesMax) Message().Swap(&message);
}

bool lists(const v1::Call& call) { return call.has_list() || call.has_list_locks(); }

}  // namespace

Exchange* Exchange::start(grpc::CallbackServerContext& context, Entrance& entrance, Exchanges& exchanges) {
  std::shared_ptr<Exchange> exchange(new Exchange(entrance, exchanges));
  exchange->self_ = exchange;
  exchange->context_ = &context;
  exchange->call_context_ = with_login(call_context(entrance.callers(), context));
  exchange->caller_ = entrance.callers().begin(context);
  exchanges.add(exchange);
  const std::lock_guard lock(exchange->mutex_);
  exchange->is_reading_ = true;
  exchange->StartRead(&exchange->request_);
  return exchange.get();
}

void Exchange::OnReadDone(bool ok) {
  {
    const std::lock_guard lock(mutex_);
    is_reading_ = false;
    has_ended_ = has_ended_ || !ok;
    call_count_ = next_call_ = 0;
    if (!has_ended_) admit_message();
  }
  take_on();
  const std::lock_guard lock(mutex_);
  // All was answered at once (damaged calls; before the node is there; after it stopped): no turn of the loop
  // will come for it.
  if (outstanding_ == 0) start_write();
  read_on();
  finish_if_over();
}

void Exchange::admit_message() {
  request_bytes_ = request_.ByteSizeLong() + kCallBytes * static_cast<std::uint64_t>(request_.calls_size());
  const std::uint64_t bytes_max = exchanges_.has_room() ? kAskedBytesMax : kCrowdedBytesMax;
  if (request_bytes_ > bytes_max || exchanges_.is_exhausted()) {
    // What was taken up before is answered first.
    has_ended_ = true;
    end_status_ = status_of(
        {ErrorCode::Overloaded,
         "the message is too large, or this node's client buffers are full: send fewer calls at a time"},
        {});
    return give_back(request_, request_bytes_);
  }
  call_count_ = request_.calls_size();
  if (call_count_ == 0) return give_back(request_, request_bytes_);
  asked_bytes_ += request_bytes_;
  exchanges_.hold(request_bytes_);
}

void Exchange::settle_call() {
  exchanges_.end_call();
  const std::uint64_t share =
      asked_bytes_ / (outstanding_-- + static_cast<std::uint64_t>(call_count_ - next_call_));
  asked_bytes_ -= share;
  exchanges_.let_go(share);
}

bool Exchange::must_wait() const {
  const std::uint64_t bytes_max = exchanges_.has_room() ? kGatheredBytesMax : kCrowdedBytesMax;
  return outstanding_ >= kOutstandingMax || gathered_bytes_ >= bytes_max ||
         (is_listing_ && lists(request_.calls(next_call_)));
}

void Exchange::take_on() {
  {
    const std::lock_guard lock(mutex_);
    if (is_taking_ || next_call_ == call_count_) return;
    is_taking_ = true;
  }
  take_calls();
}

void Exchange::take_calls() {
  while (true) {
    v1::Call call;
    bool is_too_many = false;
    {
      const std::lock_guard lock(mutex_);
      if (has_ended_ || is_cancelled_) next_call_ = call_count_;
      if (next_call_ == call_count_ || must_wait()) {
        is_taking_ = false;
        return;
      }
      call = std::move(*request_.mutable_calls(next_call_++));
      if (next_call_ == call_count_) give_back(request_, request_bytes_);
      ++outstanding_;
      exchanges_.begin_call();
      is_too_many = outstanding_ > kOutstandingAlways && exchanges_.calls() > exchanges_.calls_max();
      is_listing_ = is_listing_ || lists(call);
    }
    if (is_too_many) {
      // Behind so many it would be done when its client has given it up.
      refuse(
          call.id(), lists(call),
          {ErrorCode::Overloaded, "too many pending calls on this node: back off, and send fewer at a time"});
    } else {
      submit(std::move(call));
    }
  }
}

void Exchange::refuse(std::uint64_t id, bool is_page, const Error& error) {
  v1::Answer answer;
  answer.set_id(id);
  wire::write_error(error, {}, *answer.mutable_error());
  gather(std::move(answer), is_page);
}

void Exchange::submit(v1::Call call) {
  const std::uint64_t id = call.id();
  const bool is_page = lists(call);
  const auto kind = wire::kind_of(call);
  auto ask = wire::read_call(std::move(call));
  if (is_page && !exchanges_.has_room())
    return refuse(id, is_page,
                  {ErrorCode::Overloaded, "this node's client buffers are full: retry the listing later"});
  if (!kind || !ask)
    return refuse(id, is_page, {ErrorCode::InvalidArgument, ask ? kind.error().detail : ask.error().detail});
  const bool is_read = std::holds_alternative<machine::Query>(ask->content);
  entrance_.gateway().submit(call_context_, *std::move(ask),
                             [self = shared_from_this(), id, kind = *kind, is_read](const Answered& done) {
                               self->answered(id, kind, is_read, done);
                             });
}

void Exchange::answered(std::uint64_t id, wire::ApiCall kind, bool is_read, const Answered& answered) {
  v1::Answer answer;
  answer.set_id(id);
  if (answered.outcome) {
    wire::write_answer(kind, *answered.outcome, answer);
  } else {
    wire::write_error(answered.outcome.error(), hint_of(answered), *answer.mutable_error());
  }
  // The size of a value is unknown until it is read, and thousands of reads can be outstanding.
  if (is_read && answer.store().size() > kLargeReadBytes && !exchanges_.has_room()) {
    wire::write_error({ErrorCode::Overloaded, "this node's client buffers are full; retry later"}, {},
                      *answer.mutable_error());
  }
  if (gather(std::move(answer), kind == wire::ApiCall::List || kind == wire::ApiCall::ListLocks)) take_on();
  // A denial does not come from a turn of the loop, whose end would write it.
  if (answered.is_denial) flush();
}

bool Exchange::gather(v1::Answer answer, bool is_page) {
  bool is_first = false;
  bool has_more = false;
  {
    // In one piece: a stream that ended between the two would have done a call and not answered it.
    const std::lock_guard lock(mutex_);
    settle_call();
    if (is_page) is_listing_ = false;
    if (is_finished_ || is_cancelled_) return false;
    const std::uint64_t bytes = answer.ByteSizeLong();
    gathered_bytes_ += bytes;
    exchanges_.hold(bytes);
    *gathered_.add_answers() = std::move(answer);
    is_first = !std::exchange(is_touched_, true);
    has_more = next_call_ < call_count_;
  }
  if (is_first) exchanges_.touch(shared_from_this());
  return has_more;
}

void Exchange::flush() {
  const std::lock_guard lock(mutex_);
  is_touched_ = false;
  start_write();
  finish_if_over();
}

void Exchange::start_write() {
  if (is_writing_ || is_cancelled_ || is_finished_ || gathered_.answers_size() == 0) return;
  writing_.Clear();
  if (gathered_bytes_ <= kReplyBytes) {
    writing_.Swap(&gathered_);
    writing_bytes_ = std::exchange(gathered_bytes_, 0);
  } else {
    std::uint64_t bytes = 0;
    int count = 0;
    while (count < gathered_.answers_size()) {
      const std::uint64_t size = gathered_.answers(count).ByteSizeLong();
      if (count > 0 && bytes + size > kReplyBytes) break;
      bytes += size;
      *writing_.add_answers() = std::move(*gathered_.mutable_answers(count++));
    }
    gathered_.mutable_answers()->DeleteSubrange(0, count);
    gathered_bytes_ -= bytes;
    writing_bytes_ = bytes;
  }
  is_writing_ = true;
  unread_since_ = kNever;
  StartWrite(&writing_);
}

void Exchange::OnWriteDone(bool ok) {
  {
    const std::lock_guard lock(mutex_);
    give_back(writing_, writing_bytes_);
    exchanges_.let_go(std::exchange(writing_bytes_, 0));
  }
  if (ok) take_on();
  const std::lock_guard lock(mutex_);
  is_writing_ = false;
  if (!ok) has_ended_ = true;
  if (ok) start_write();
  read_on();
  finish_if_over();
}

/// Reads the next message, unless too much waits already.
void Exchange::read_on() {
  if (is_reading_ || has_ended_ || is_finished_ || next_call_ < call_count_) return;
  if (outstanding_ >= kOutstandingMax || gathered_bytes_ >= kGatheredBytesMax ||
      asked_bytes_ >= kAskedBytesMax)
    return;
  is_reading_ = true;
  StartRead(&request_);
}

void Exchange::finish_if_over() {
  if (is_finished_ || !has_ended_ || is_writing_) return;
  if (!is_cancelled_ && (outstanding_ > 0 || gathered_.answers_size() > 0)) return;
  is_finished_ = true;
  Finish(end_status_);
}

void Exchange::cancel_if_unread(Instant now, Duration patience) {
  {
    const std::lock_guard lock(mutex_);
    if (!is_writing_) return;
    unread_since_ = std::min(unread_since_, now);
    if (now - unread_since_ < patience) return;
  }
  const std::lock_guard lock(context_mutex_);
  if (context_ != nullptr) context_->TryCancel();
}

bool Exchange::is_drained() {
  const std::lock_guard lock(mutex_);
  return is_cancelled_ || (!is_writing_ && gathered_.answers_size() == 0);
}

void Exchange::end() {
  const std::lock_guard lock(mutex_);
  has_ended_ = true;
  // Whatever was taken up is answered and written before the end: what is not never ran, and the client may
  // ask another node for it.
  end_status_ = status_of({ErrorCode::ShuttingDown, "this node is shutting down; try another node"}, {});
  start_write();
  finish_if_over();
}

void Exchange::OnCancel() {
  const std::lock_guard lock(mutex_);
  has_ended_ = true;
  is_cancelled_ = true;
  end_status_ = {grpc::StatusCode::CANCELLED, "the client disconnected"};
  finish_if_over();
}

void Exchange::OnDone() {
  const std::shared_ptr<Exchange> last = std::move(self_);
  {
    const std::lock_guard lock(context_mutex_);
    context_ = nullptr;
  }
  {
    const std::lock_guard lock(mutex_);
    exchanges_.let_go(std::exchange(gathered_bytes_, 0) + std::exchange(asked_bytes_, 0));
  }
  entrance_.callers().end(caller_);
  exchanges_.remove(last);
}

}  // namespace pawl::real::api
