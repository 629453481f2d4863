// AMQP 0-9-1, as RabbitMQ speaks it. A delivery is an exchange that the server begins.

#include <fmt/format.h>

#include <map>

#include "sim/linux/base/text.h"
#include "sim/programs/requests/payload.h"
#include "sim/programs/requests/protocol.h"

namespace pawl::sim::external {
namespace {

constexpr std::string_view kAmqpPreface("AMQP\0\0\x09\x01", 8);
constexpr std::size_t kAmqpHeadSize = 7;
constexpr std::size_t kUnsettledMax = 10'000;

enum AmqpFrameType : std::uint8_t { kMethodFrame = 1, kContentHeaderFrame = 2, kContentBodyFrame = 3 };

/// The class is in the upper half.
enum AmqpMethod : std::uint32_t {
  kConnectionStartOk = 10 << 16 | 11,
  kConnectionClose = 10 << 16 | 50,
  kChannelOpen = 20 << 16 | 10,
  kChannelClose = 20 << 16 | 40,
  kExchangeDeclare = 40 << 16 | 10,
  kQueueDeclare = 50 << 16 | 10,
  kQueueBind = 50 << 16 | 20,
  kBasicConsume = 60 << 16 | 20,
  kBasicConsumeOk = 60 << 16 | 21,
  kBasicPublish = 60 << 16 | 40,
  kBasicReturn = 60 << 16 | 50,
  kBasicDeliver = 60 << 16 | 60,
  kBasicGet = 60 << 16 | 70,
  kBasicGetOk = 60 << 16 | 71,
  kBasicGetEmpty = 60 << 16 | 72,
  kBasicAck = 60 << 16 | 80,
  kBasicReject = 60 << 16 | 90,
  kBasicNack = 60 << 16 | 120,
  kConfirmSelect = 85 << 16 | 10,
  kTransactionCommit = 90 << 16 | 20,
  kTransactionCommitOk = 90 << 16 | 21,
};

std::string short_string(FieldReader& fields) { return readable(fields.bytes(fields.big_endian(1))); }

/// `subject` is a queue, or an exchange with a routing key.
RequestKind kind_of_amqp(std::string_view verb, const std::string& subject) {
  // The server makes up the names of temporary queues.
  const std::string name = subject.contains("amq.gen-") ? "amq.gen-#" : without_numbers(subject);
  return {RequestKind::Role::Write, fmt::format("{} {}", verb, name), std::string(verb)};
}

class Amqp final : public Protocol {
 public:
  std::size_t read(Side side, std::string_view bytes, Transcript& transcript) override {
    if (side == Side::Client && !std::exchange(has_preface_, true)) return kAmqpPreface.size();
    if (bytes.size() < kAmqpHeadSize) return 0;
    FieldReader head(bytes);
    const std::uint64_t type = head.big_endian(1);
    const std::uint64_t channel = head.big_endian(2);
    const std::uint64_t size = head.big_endian(4);
    if (head.rest().size() <= size) return 0;
    FieldReader fields(head.bytes(size));
    if (head.bytes(1) != "\xce") throw OtherProtocol{};
    if (type == kMethodFrame && side == Side::Client)
      read_client_method(channels_[channel], fields, transcript);
    if (type == kMethodFrame && side == Side::Server)
      read_server_method(channels_[channel], fields, transcript);
    if (type == kContentHeaderFrame || type == kContentBodyFrame)
      read_content(side, channels_[channel], type, fields, transcript);
    return kAmqpHeadSize + size + 1;
  }

 private:
  using ExchangePtr = std::shared_ptr<Exchange>;
  using Reply = Transcript::Reply;

  /// A message whose frames are still coming.
  struct Content {
    ExchangePtr exchange{};
    std::uint64_t missing_size = 0;
    std::string start{};
  };
  struct Delivery {
    std::string queue;
    ExchangePtr exchange;
  };
  struct Channel {
    /// By side.
    std::array<Content, 2> contents{};
    /// The request that awaits its reply, and the queue that it names.
    ExchangePtr awaited{};
    std::string awaited_queue{};
    std::map<std::string, std::string> queues_by_consumer{};
    /// The number of the next publish, once the server confirms them.
    std::optional<std::uint64_t> next_publish{};
    // These two are by their tags.
    std::map<std::uint64_t, ExchangePtr> unconfirmed{};
    std::map<std::uint64_t, Delivery> unacknowledged{};
  };

  static void read_client_method(Channel& channel, FieldReader& fields, Transcript& transcript) {
    const std::uint64_t method = fields.big_endian(4);
    const auto first_name = [&] {
      fields.bytes(2);
      return short_string(fields);
    };
    switch (method) {
      case kConnectionStartOk: return read_login(fields, transcript);
      case kChannelOpen: channel = {}; return;
      case kExchangeDeclare: return tell("declare exchange " + first_name(), transcript);
      case kQueueDeclare: return tell("declare queue " + first_name(), transcript);
      case kQueueBind: return tell("bind queue " + first_name(), transcript);
      case kConfirmSelect: channel.next_publish = channel.next_publish.value_or(1); return;
      case kBasicConsume:
        channel.awaited_queue = first_name();
        channel.queues_by_consumer[short_string(fields)] = channel.awaited_queue;
        return tell("consume " + channel.awaited_queue, transcript);
      case kBasicGet:
        channel.awaited_queue = first_name();
        channel.awaited = transcript.begin_request(kind_of_amqp("get", channel.awaited_queue),
                                                   "get " + channel.awaited_queue, Reply::ByReference);
        return;
      case kTransactionCommit:
        channel.awaited =
            transcript.begin_request({RequestKind::Role::Commit, "commit"}, "commit", Reply::ByReference);
        return;
      case kBasicPublish: return read_publish(channel, first_name(), fields, transcript);
      case kBasicAck: return read_acknowledgement(channel, "ack", fields, transcript);
      case kBasicNack: return read_acknowledgement(channel, "nack", fields, transcript);
      case kBasicReject: return read_acknowledgement(channel, "reject", fields, transcript);
      default: return;
    }
  }

  static void tell(const std::string& text, Transcript& transcript) {
    transcript.begin_request({}, text, Reply::None);
  }

  static void read_login(FieldReader& fields, Transcript& transcript) {
    fields.bytes(fields.big_endian(4));
    if (short_string(fields) != "PLAIN") return tell("log in", transcript);
    FieldReader response(fields.bytes(fields.big_endian(4)));
    response.terminated();
    const std::string_view user = response.terminated();
    transcript.secrets().add_name(user);
    transcript.secrets().add_value(response.rest());
    tell("log in user=" + readable(user), transcript);
  }

  static void read_publish(Channel& channel, const std::string& exchange_name, FieldReader& fields,
                           Transcript& transcript) {
    const std::string target = exchange_name + (exchange_name.empty() ? "" : "/") + short_string(fields);
    const ExchangePtr publish =
        transcript.begin_request(kind_of_amqp("publish to", target), fmt::format("publish to {} ", target),
                                 channel.next_publish ? Reply::ByReference : Reply::None);
    channel.contents[std::to_underlying(Side::Client)] = {publish};
    if (channel.next_publish) remember(channel.unconfirmed, (*channel.next_publish)++, publish);
  }

  static void read_acknowledgement(Channel& channel, std::string_view verb, FieldReader& fields,
                                   Transcript& transcript) {
    const std::uint64_t tag = fields.big_endian(8);
    const bool includes_earlier = verb != "reject" && (fields.big_endian(1) & 1U) != 0;
    const std::vector<Delivery> settled = settle(channel.unacknowledged, tag, includes_earlier);
    const std::string queue = settled.empty() ? "no queue" : settled.back().queue;
    const ExchangePtr request = transcript.begin_request(
        kind_of_amqp(fmt::format("{} to", verb), queue),
        fmt::format("{} {}{}", verb, includes_earlier ? "up to " : "", tag), Reply::None);
    if (!settled.empty()) request->commits = settled.back().exchange->reply;
  }

  static void read_server_method(Channel& channel, FieldReader& fields, Transcript& transcript) {
    const std::uint64_t method = fields.big_endian(4);
    switch (method) {
      case kBasicConsumeOk:
        channel.queues_by_consumer.try_emplace(short_string(fields), channel.awaited_queue);
        return;
      case kBasicDeliver: {
        const std::string& queue = channel.queues_by_consumer[short_string(fields)];
        const ExchangePtr delivery = Transcript::begin_delivery(kind_of_amqp("delivery from", queue));
        delivery->request = "consume " + queue;
        return read_delivery(channel, {queue, delivery}, fields, transcript);
      }
      case kBasicGetOk:
        if (!channel.awaited) throw OtherProtocol{};
        return read_delivery(channel, {channel.awaited_queue, std::exchange(channel.awaited, {})}, fields,
                             transcript);
      case kBasicGetEmpty:
        return answer(std::exchange(channel.awaited, {}), "empty", CallResult::Succeeded, transcript);
      case kTransactionCommitOk:
        return answer(std::exchange(channel.awaited, {}), "OK", CallResult::Succeeded, transcript);
      case kBasicReturn:
        channel.contents[std::to_underlying(Side::Server)] = {};
        return transcript.add_unasked(fmt::format("returned with {} ", fields.big_endian(2)));
      case kBasicAck:
      case kBasicNack: {
        const std::uint64_t tag = fields.big_endian(8);
        for (const ExchangePtr& publish : settle(channel.unconfirmed, tag, (fields.big_endian(1) & 1U) != 0))
          method == kBasicAck ? answer(publish, "confirmed", CallResult::Succeeded, transcript)
                              : answer(publish, "not confirmed", CallResult::Failed, transcript);
        return;
      }
      case kChannelClose:
      case kConnectionClose: {
        const std::uint64_t code = fields.big_endian(2);
        const std::string text = fmt::format("closed with {}: {}", code, short_string(fields));
        answer(std::exchange(channel.awaited, {}), text, CallResult::Failed, transcript);
        for (const ExchangePtr& publish : settle(channel.unconfirmed, 0, true))
          answer(publish, text, CallResult::Failed, transcript);
        return;
      }
      default: return;
    }
  }

  static void answer(const ExchangePtr& request, std::string_view text, CallResult result,
                     Transcript& transcript) {
    transcript.add_to_reply_of(request, text);
    if (request) transcript.end_reply_of(request, result);
  }

  static void read_delivery(Channel& channel, const Delivery& delivery, FieldReader& fields,
                            Transcript& transcript) {
    const std::uint64_t tag = fields.big_endian(8);
    const bool is_repeated = (fields.big_endian(1) & 1U) != 0;
    transcript.add_to_reply_of(delivery.exchange,
                               fmt::format("delivery {}{} ", tag, is_repeated ? " (again)" : ""));
    channel.contents[std::to_underlying(Side::Server)] = {delivery.exchange};
    remember(channel.unacknowledged, tag, delivery);
  }

  static void read_content(Side side, Channel& channel, std::uint64_t type, FieldReader& fields,
                           Transcript& transcript) {
    Content& content = channel.contents[std::to_underlying(side)];
    if (type == kContentHeaderFrame) {
      fields.bytes(4);
      content.missing_size = fields.big_endian(8);
    } else {
      if (content.start.size() <= kPayloadSizeMax) content.start += fields.rest();
      content.missing_size -= std::min<std::uint64_t>(content.missing_size, fields.rest().size());
    }
    if (content.missing_size > 0) return;
    const Content whole = std::exchange(content, {});
    if (side == Side::Client) return transcript.add_to_request(whole.exchange, readable(whole.start));
    answer(whole.exchange, readable(whole.start), CallResult::Succeeded, transcript);
  }

  /// A consumer may never acknowledge, so the oldest are forgotten.
  template <class Value>
  static void remember(std::map<std::uint64_t, Value>& open, std::uint64_t tag, const Value& value) {
    open.insert_or_assign(tag, value);
    if (open.size() > kUnsettledMax) open.erase(open.begin());
  }

  /// Removes what the tag names. With `includes_earlier`, 0 names all.
  template <class Value>
  static std::vector<Value> settle(std::map<std::uint64_t, Value>& open, std::uint64_t tag,
                                   bool includes_earlier) {
    const auto begin = includes_earlier ? open.begin() : open.lower_bound(tag);
    const auto end = includes_earlier && tag == 0 ? open.end() : open.upper_bound(tag);
    std::vector<Value> settled;
    for (auto it = begin; it != end; it = open.erase(it)) settled.push_back(std::move(it->second));
    return settled;
  }

  bool has_preface_ = false;
  std::map<std::uint64_t, Channel> channels_;
};

}  // namespace

Match match_amqp(Side side, std::string_view bytes) {
  return side == Side::Client ? match_start(bytes, kAmqpPreface) : Match::No;
}

std::unique_ptr<Protocol> make_amqp() { return std::make_unique<Amqp>(); }

}  // namespace pawl::sim::external
