#pragma once
// One response of a stream. Streams that send the same response share it, and so its encodings. A watch's
// response also shares each of its events with all other responses that contain it.

#include <google/protobuf/message.h>

#include <array>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace pawl::real::api {

class StreamReply;
using StreamReplyPtr = std::shared_ptr<const StreamReply>;

/// Thread-safe.
class StreamReply {
 public:
  static constexpr std::size_t kTextFormats = 2;

  /// `events` stand for the message's repeated field of that name, which is empty.
  explicit StreamReply(std::unique_ptr<const google::protobuf::Message> message,
                       std::vector<StreamReplyPtr> events = {})
      : message_(std::move(message)), events_(std::move(events)) {}

  /// Without the events.
  const google::protobuf::Message& message() const { return *message_; }
  std::span<const StreamReplyPtr> events() const { return events_; }
  /// With the events.
  const std::string& encoded() const;
  /// The events as `print` writes a message, with commas between them. An event is printed once per format.
  std::string events_text(std::size_t format, const auto& print) const {
    std::string text;
    for (const StreamReplyPtr& event : events_) {
      Cached& cached = event->texts_.at(format);
      std::call_once(cached.is_made, [&] { cached.text = print(event->message()); });
      text.append(text.empty() ? "" : ",").append(cached.text);
    }
    return text;
  }

 private:
  struct Cached {
    std::once_flag is_made;
    std::string text;
  };

  std::unique_ptr<const google::protobuf::Message> message_;
  std::vector<StreamReplyPtr> events_;
  mutable Cached encoded_;
  mutable std::array<Cached, kTextFormats> texts_;
};

template <class Reply>
StreamReplyPtr stream_reply(Reply message, std::vector<StreamReplyPtr> events = {}) {
  return std::make_shared<const StreamReply>(std::make_unique<const Reply>(std::move(message)),
                                             std::move(events));
}

}  // namespace pawl::real::api
