#pragma once
// One response of a stream. Streams that send the same response share it, and so its encoding.

#include <google/protobuf/message.h>

#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace pawl::real::api {

/// Thread-safe.
class StreamReply {
 public:
  explicit StreamReply(std::unique_ptr<const google::protobuf::Message> message)
      : message_(std::move(message)) {}

  const google::protobuf::Message& message() const { return *message_; }
  const std::string& encoded() const {
    std::call_once(is_encoded_, [this] { encoded_ = message_->SerializeAsString(); });
    return encoded_;
  }

 private:
  std::unique_ptr<const google::protobuf::Message> message_;
  mutable std::once_flag is_encoded_;
  mutable std::string encoded_;
};

using StreamReplyPtr = std::shared_ptr<const StreamReply>;

template <class Reply>
StreamReplyPtr stream_reply(Reply message) {
  return std::make_shared<const StreamReply>(std::make_unique<const Reply>(std::move(message)));
}

}  // namespace pawl::real::api
