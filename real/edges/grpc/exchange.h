#pragma once
// One Exchange stream on the server: many calls in a message, many answers in a message. Answers gather while
// the loop turns and while a write is under way; then they leave together. Called by gRPC's threads and by
// the loop's.

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include <cstdint>
#include <memory>
#include <mutex>

#include "core/wire/api.h"
#include "core/wire/pawl.pb.h"
#include "real/edges/grpc/entrance.h"
#include "real/edges/grpc/exchanges.h"
#include "real/host/edge.h"

namespace pawl::real::api {

class Exchange final : public grpc::ServerBidiReactor<v1::ExchangeRequest, v1::ExchangeReply>,
                       public std::enable_shared_from_this<Exchange> {
 public:
  /// Begins to read. It lives until gRPC is done with it and no answer is outstanding.
  static Exchange* start(grpc::CallbackServerContext& context, Entrance& entrance, Exchanges& exchanges);

  /// Writes the answers that gathered, unless a write is under way: then they follow it.
  void flush();
  /// Ends a stream whose client has not taken a message since a call of this that lies `patience` back.
  void cancel_if_unread(Instant now, Duration patience);
  /// Whether no answer waits to be written.
  bool is_drained();
  /// No more calls: writes what is there and ends the stream, saying that nothing else was taken up. The node
  /// has closed its door before.
  void end();

  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnCancel() override;
  void OnDone() override;

 private:
  Exchange(Entrance& entrance, Exchanges& exchanges) : entrance_(entrance), exchanges_(exchanges) {}

  /// Brings the message's calls before the node, as far as may be under way; the rest follows their answers.
  void take_calls();
  void take_on();
  void admit_message();
  void settle_call();
  bool must_wait() const;
  void submit(v1::Call call);
  void refuse(std::uint64_t id, bool is_page, const Error& error);
  void answered(std::uint64_t id, wire::ApiCall kind, bool is_read, const Answered& answered);
  /// True: calls wait to be taken.
  bool gather(v1::Answer answer, bool is_page);
  void start_write();
  void read_on();
  void finish_if_over();

  Entrance& entrance_;
  Exchanges& exchanges_;
  CallContext call_context_;
  int caller_ = -1;
  std::shared_ptr<Exchange> self_;  // until OnDone
  v1::ExchangeRequest request_;
  v1::ExchangeReply writing_;

  /// gRPC may be done with the stream within the call that cancels it.
  std::recursive_mutex context_mutex_;
  grpc::CallbackServerContext* context_ = nullptr;  // until OnDone

  std::mutex mutex_;  // all below
  Instant unread_since_ = kNever;
  v1::ExchangeReply gathered_;
  std::uint64_t gathered_bytes_ = 0;
  std::uint64_t writing_bytes_ = 0;
  std::uint64_t request_bytes_ = 0;
  /// Of the calls that were read and are not answered, as far as one can tell: each is taken for an average
  /// one.
  std::uint64_t asked_bytes_ = 0;
  std::uint64_t outstanding_ = 0;
  /// Of request_: how many calls it brought, and which is to be submitted next. While gRPC reads they are
  /// equal, and request_ is gRPC's.
  int call_count_ = 0;
  int next_call_ = 0;
  bool is_taking_ = false;   // some thread is in take_calls()
  bool is_listing_ = false;  // a page is long: one at a time
  grpc::Status end_status_ = grpc::Status::OK;
  bool is_touched_ = false;  // flush() will come
  bool is_writing_ = false;
  bool is_reading_ = false;
  bool has_ended_ = false;     // nothing more will be read
  bool is_cancelled_ = false;  // the client has gone: nobody reads answers
  bool is_finished_ = false;   // Finish was called
};

}  // namespace pawl::real::api
