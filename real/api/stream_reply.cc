#include "real/api/stream_reply.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>

#include <cstdint>

#include "core/base/check.h"

namespace pawl::real::api {
namespace {

void append_varint(std::uint64_t number, std::string& out) {
  constexpr std::size_t kVarintBytesMax = 10;
  std::array<std::uint8_t, kVarintBytesMax> bytes{};
  out.append(bytes.data(),
             google::protobuf::io::CodedOutputStream::WriteVarint64ToArray(number, bytes.data()));
}

}  // namespace

const std::string& StreamReply::encoded() const {
  std::call_once(encoded_.is_made, [this] {
    std::string& out = encoded_.text;
    out = message_->SerializeAsString();
    if (events_.empty()) return;
    const auto* field = message_->GetDescriptor()->FindFieldByName("events");
    PAWL_CHECK(field != nullptr);
    constexpr std::uint64_t kLengthDelimited = 2;
    for (const StreamReplyPtr& event : events_) {
      append_varint(static_cast<std::uint64_t>(field->number()) << 3U | kLengthDelimited, out);
      append_varint(event->encoded().size(), out);
      out += event->encoded();
    }
  });
  return encoded_.text;
}

}  // namespace pawl::real::api
