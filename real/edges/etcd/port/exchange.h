#pragma once
// One HTTP request and its response, as buffers between a connection and a call.

#include <functional>
#include <memory>
#include <string>

#include "real/edges/etcd/service.h"
#include "real/edges/http/pages.h"
#include "real/edges/rest/message.h"

namespace pawl::real::etcd {

/// Holds the largest request as JSON.
inline constexpr std::size_t kInputBytesMax = 4U << 20U;

/// What the connections of the port share.
struct PortState {
  Loop& loop;
  Settings settings;
  /// Fetches a page of the monitoring port.
  std::function<void(const std::string& path, std::function<void(http::Page)> done)> fetch_page{};
  Buffers buffers{};
  std::unique_ptr<Service> service{};
};

class ByteQueue {
 public:
  explicit ByteQueue(Budget& budget) : memory_(budget) {}

  std::string_view view() const { return std::string_view(bytes_).substr(start_); }
  void append(std::string bytes);
  void consume(std::size_t count);
  bool fits() const { return memory_.fits(); }

 private:
  std::string bytes_;
  std::size_t start_ = 0;
  Reservation memory_;
};

class Exchange {
 public:
  using Fields = std::vector<std::pair<std::string_view, std::string>>;

  /// `wake` tells the connection that there is more to send.
  Exchange(PortState& port, std::function<void()> wake);

  // For the connection.
  void receive(std::string bytes);
  void end_input();
  std::string_view output() const { return output_.view(); }
  void consume_output(std::size_t count);
  bool is_finished() const { return is_finished_; }
  /// The client does not read the response, or does not complete its request.
  bool is_stalled(Instant now) const;
  void close();

  // For the call.
  void write(std::string bytes);
  void finish();
  bool is_open() const { return wake_ && !is_finished_; }
  bool has_input_ended() const { return has_input_ended_; }
  /// Input was discarded for lack of memory.
  bool has_overflowed() const { return has_overflowed_; }

  rest::HttpRequest request;
  std::string certificate_name;
  ByteQueue input;
  /// When the call began to wait for the rest of a request.
  Instant incomplete_since = kNever;
  /// Set before the first write.
  unsigned status = 200;
  std::string_view content_type = "application/json";
  Fields trailers;
  Signal changed;

 private:
  PortState& port_;
  std::function<void()> wake_;
  ByteQueue output_;
  Instant unread_since_;
  bool has_input_ended_ = false;
  bool has_overflowed_ = false;
  bool is_finished_ = false;
};

/// What gRPC and JSON calls have in common.
class ExchangeCall : public Call {
 public:
  ExchangeCall(PortState& port, std::shared_ptr<Exchange> exchange, bool is_stream);

  const Metadata& metadata() const final { return metadata_; }
  Input try_read(Message& request) final;
  bool is_open() const final { return exchange_->is_open(); }
  bool is_congested() const final;
  Signal& changed() final { return exchange_->changed; }
  void refuse_large_requests() final;

 protected:
  /// Consumes one message. False if it is incomplete.
  virtual std::expected<bool, Status> parse(Message& request) = 0;

  const std::shared_ptr<Exchange> exchange_;
  const bool is_stream_;
  std::size_t request_bytes_max_ = SIZE_MAX;

 private:
  Metadata metadata_;
  Reservation parsed_;
};

}  // namespace pawl::real::etcd
