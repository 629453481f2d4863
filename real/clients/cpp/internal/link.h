#pragma once
// Batches the attempts for one node on an Exchange stream, which is opened when there is something to send.
// Belongs to the thread that polls the queue.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <unordered_set>

#include "core/client/client.h"
#include "core/wire/pawl.pb.h"
#include "real/clients/cpp/internal/endpoints.h"

namespace pawl::client {

inline constexpr const char* kExchangeMethod = "/pawl.v1.Sequencer/Exchange";

/// What a link tells its owner.
class LinkEvents {
 public:
  virtual void answered(std::size_t endpoint, const v1::Answer& answer) = 0;
  /// The call with this ID will get no response.
  virtual void failed(std::size_t endpoint, std::uint64_t id, Sent sent) = 0;

 protected:
  ~LinkEvents() = default;
};

class Link {
 public:
  /// The references must outlive the link.
  Link(Endpoints& endpoints, std::size_t endpoint, EventQueue& queue, LinkEvents& events)
      : endpoints_(endpoints), endpoint_(endpoint), queue_(queue), events_(events) {}

  /// Queues a call for the next flush().
  void send(v1::Call call);
  void flush();
  /// Reports what has arrived. Call after each event of the queue.
  void collect();
  /// Fails those of the selected calls that wait for a failed node to come back.
  void withdraw(const std::function<bool(std::uint64_t id)>& is_selected);

  /// Why the last stream ended; empty if none did.
  const std::string& trouble() const { return trouble_; }
  /// Whether the last stream reached another port of pawld.
  bool is_wrong_port() const { return is_wrong_port_; }

 private:
  void write(Rpc& rpc);
  void close(const Rpc& rpc, const grpc::Status& status);
  void drop_stream(Sent unanswered);
  void fail_unsent();

  Endpoints& endpoints_;
  std::size_t endpoint_;
  EventQueue& queue_;
  LinkEvents& events_;
  std::optional<Rpc> rpc_;
  v1::ExchangeRequest unsent_;
  std::unordered_set<std::uint64_t> unanswered_;
  v1::ExchangeReply reply_;
  std::string trouble_;
  bool is_wrong_port_ = false;
};

}  // namespace pawl::client
