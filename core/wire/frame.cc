#include "core/wire/frame.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/groups.h"
#include "core/base/limits.h"
#include "core/wire/birth.h"
#include "core/wire/crc32c.h"
#include "core/wire/fixed_width.h"
#include "core/wire/forwarded.h"
#include "core/wire/members.h"
#include "core/wire/messages.h"
#include "core/wire/peer.pb.h"

namespace pawl::wire {
namespace {

constexpr std::string_view kMagic = "pawl";
constexpr std::size_t kChecksumOffset = 4;
constexpr std::size_t kSummedOffset = 8;

std::string number(std::uint64_t value) { return std::to_string(value); }

std::uint32_t checksum_of(std::string_view header, std::string_view payload) {
  return crc32c(crc32c(0, header.substr(kSummedOffset)), payload);
}

std::string make_frame(FrameOrigin origin, FrameKind kind, const google::protobuf::MessageLite& payload,
                       std::uint16_t version = kFrameVersion) {
  const std::size_t payload_bytes = payload.ByteSizeLong();
  PAWL_CHECK(payload_bytes <= kFrameBytesMax);
  std::string frame;
  frame.reserve(kFrameHeaderBytes + payload_bytes);
  frame.append(kMagic);
  append_little(frame, 0, 4);  // the checksum's place
  append_little(frame, payload_bytes, 4);
  append_little(frame, version, 2);
  append_little(frame, static_cast<std::uint64_t>(kind), 2);
  append_little(frame, origin.cluster.value, 8);
  append_little(frame, origin.sender.value, 8);
  PAWL_CHECK(frame.size() == kFrameHeaderBytes);
  PAWL_CHECK(payload.AppendToString(&frame));
  const std::string_view whole = frame;
  const std::uint32_t checksum =
      checksum_of(whole.substr(0, kFrameHeaderBytes), whole.substr(kFrameHeaderBytes));
  for (std::size_t byte = 0; byte < 4; ++byte) {
    frame[kChecksumOffset + byte] = static_cast<char>(checksum >> (8 * byte));
  }
  return frame;
}

std::expected<void, WireError> read_into(proto::PeerMessage& from, ReceivedEnvelope& to,
                                         std::uint64_t& request_bytes) {
  if (from.has_forwarded_requests()) return read_batch(*from.mutable_forwarded_requests(), to.input.messages);
  if (from.has_forwarded_numbers()) return read_batch(from.forwarded_numbers(), to.input.messages);
  const std::size_t before = to.entries.size();
  auto message = read_message(from, to.entries, request_bytes);
  if (!message) return std::unexpected(message.error());
  for (auto& entry : std::span(to.entries).subspan(before)) entry.group = {from.group()};
  to.input.messages.push_back(std::move(*message));
  return {};
}

/// What the requests of its entries count for at most (machine::size_bytes), however few bytes they take.
std::uint64_t request_bytes_of(const node::PeerMessage& message) {
  const auto* inner = std::get_if<raft::Message>(&message);
  const auto* append = inner == nullptr ? nullptr : std::get_if<raft::AppendRequest>(inner);
  if (append == nullptr) return 0;
  std::uint64_t bytes = 0;
  for (const raft::Entry& entry : append->entries) bytes += entry.bytes;
  return bytes;
}

}  // namespace

std::vector<std::string> encode_envelopes(FrameOrigin origin, std::span<const node::PeerMessage> messages,
                                          EntryCache& cache, std::int64_t sent_at, std::uint64_t bytes_max) {
  // What a message costs inside an envelope besides its own bytes: a tag and a length.
  constexpr std::size_t kAroundMessage = 6;
  std::vector<std::string> frames;
  proto::Envelope envelope;
  std::size_t envelope_bytes = 0;
  std::uint64_t request_bytes = 0;
  const auto flush = [&] {
    if (envelope.messages_size() == 0) return;
    envelope.set_sent_at(sent_at);
    frames.push_back(make_frame(origin, FrameKind::Envelope, envelope));
    envelope.Clear();
    envelope_bytes = 0;
    request_bytes = 0;
  };
  GroupId group;
  while (!messages.empty()) {
    if (const auto* about = std::get_if<node::About>(&messages.front())) {
      group = about->group;
      // One group has less under way than a reader takes of one frame, by a quarter; many together have not.
      if (request_bytes > kFrameBytesMax / 4) flush();
      messages = messages.subspan(1);
      continue;
    }
    proto::PeerMessage written;
    written.set_group(group.value);
    const std::size_t batched = write_batch(messages, written);
    if (batched == 0) write_message(messages.front(), cache, written);
    const std::size_t bytes = std::max<std::size_t>(written.ByteSizeLong() + kAroundMessage,
                                                    forwarded_bytes(messages.first(batched)));
    const std::uint64_t its_request_bytes = request_bytes_of(messages.front());
    messages = messages.subspan(std::max<std::size_t>(batched, 1));
    if (bytes > kFrameBytesMax) continue;
    if (envelope_bytes + bytes > bytes_max) flush();
    envelope_bytes += bytes;
    request_bytes += its_request_bytes;
    *envelope.add_messages() = std::move(written);
  }
  flush();
  return frames;
}

std::string encode_greeting(FrameOrigin origin, const Greeting& greeting) {
  proto::Greeting to;
  to.set_grpc_address(greeting.grpc_address);
  to.set_resp_address(greeting.resp_address);
  write_word(greeting.birth, *to.mutable_birth());
  to.set_life(greeting.life);
  to.set_peer_address(greeting.peer_address);
  to.set_is_joining(greeting.is_joining);
  to.set_was_member(greeting.was_member);
  to.set_receiver(greeting.receiver.value);
  to.set_further_groups(greeting.groups - 1);
  to.set_hears_receiver(greeting.hears_receiver);
  to.set_is_damaged(greeting.health.is_damaged);
  to.set_spared(greeting.health.spared.value);
  to.set_has_damaged_rows(greeting.health.has_damaged_rows);
  if (greeting.members) {
    write_members(greeting.members->members, *to.mutable_members());
    to.set_members_since(greeting.members->since.value);
  }
  to.set_source(greeting.source);
  to.set_order(static_cast<std::uint32_t>(greeting.order));
  to.set_earlier_cluster(greeting.earlier_cluster);
  to.set_first_admin(greeting.first_admin);
  to.set_succession(greeting.succession);
  to.set_takeover_step(static_cast<std::uint32_t>(greeting.takeover_step));
  to.set_takeover_address(greeting.takeover_address);
  to.set_is_replaced(greeting.is_replaced);
  const Levels& levels = greeting.levels;
  to.set_supported_level(levels.supported);
  to.set_directory_level(levels.directory);
  to.set_required_level(levels.required);
  return make_frame(origin, FrameKind::Greeting, to, kLevelledFrameVersion);
}

std::expected<FrameHeader, WireError> decode_header(std::string_view header) {
  if (header.size() != kFrameHeaderBytes) return wrong("frame: truncated header");
  if (!header.starts_with(kMagic)) {
    return wrong("frame: bad magic number; is the peer a pawl node?");
  }
  const std::uint64_t payload_bytes = read_little(header, 8, 4);
  const std::uint64_t version = read_little(header, 12, 2);
  const std::uint64_t kind = read_little(header, 14, 2);
  const bool is_levelled =
      version == kLevelledFrameVersion && kind == static_cast<std::uint64_t>(FrameKind::Greeting);
  if (version != kFrameVersion && !is_levelled) {
    return wrong("frame: version " + number(version) + ", this node supports " + number(kFrameVersion));
  }
  if (kind != static_cast<std::uint64_t>(FrameKind::Envelope) &&
      kind != static_cast<std::uint64_t>(FrameKind::Greeting)) {
    return wrong("frame: unknown kind " + number(kind));
  }
  if (payload_bytes > kFrameBytesMax) {
    return wrong("frame: " + number(payload_bytes) + " bytes, at most " + number(kFrameBytesMax));
  }
  return FrameHeader{
      .origin = {.cluster = {read_little(header, 16, 8)}, .sender = {read_little(header, 24, 8)}},
      .kind = static_cast<FrameKind>(kind),
      .payload_bytes = static_cast<std::uint32_t>(payload_bytes),
      .checksum = static_cast<std::uint32_t>(read_little(header, kChecksumOffset, 4))};
}

std::expected<void, WireError> check_frame(ClusterId cluster, std::string_view header,
                                           std::string_view payload) {
  const auto decoded = decode_header(header);
  if (!decoded) return std::unexpected(decoded.error());
  if (decoded->payload_bytes != payload.size()) return wrong("frame: truncated payload");
  if (decoded->checksum != checksum_of(header, payload)) return wrong("frame: checksum mismatch");
  if (decoded->origin.cluster != cluster) {
    return wrong("frame: from cluster " + number(decoded->origin.cluster.value) + ", this is cluster " +
                 number(cluster.value));
  }
  return {};
}

std::expected<ReceivedEnvelope, WireError> decode_envelope(const FrameHeader& header,
                                                           std::string_view payload) {
  if (header.kind != FrameKind::Envelope) return wrong("frame: not an envelope");
  if (payload.size() > kFrameBytesMax) return wrong("frame: too large");
  proto::Envelope from;
  if (!from.ParseFromArray(payload.data(), static_cast<int>(payload.size())))
    return wrong("Envelope: corrupt");
  ReceivedEnvelope received{
      .input = {.from = header.origin.sender, .messages = {}}, .sent_at = from.sent_at(), .entries = {}};
  // Each may have an About before it.
  const std::size_t abouts = from.messages().empty() || from.messages().rbegin()->group() == 0 ? 0 : 1;
  received.input.messages.reserve(static_cast<std::size_t>(from.messages_size()) * (1 + abouts) +
                                  count_batched(from));
  std::uint64_t batched_bytes = 0;
  std::uint64_t request_bytes = 0;
  std::uint64_t group = 0;
  for (proto::PeerMessage& one : *from.mutable_messages()) {
    if (one.group() >= kGroupsMax) return wrong("PeerMessage.group: out of range");
    if (std::exchange(group, one.group()) != one.group())
      received.input.messages.emplace_back(node::About{{group}});
    const std::size_t before = received.input.messages.size();
    if (auto read = read_into(one, received, request_bytes); !read) return std::unexpected(read.error());
    if (one.has_forwarded_requests())
      batched_bytes += forwarded_bytes(std::span(received.input.messages).subspan(before));
    if (batched_bytes > kFrameBytesMax) return wrong("Envelope: decoded batches exceed the frame size limit");
  }
  return received;
}

std::expected<Greeting, WireError> decode_greeting(const FrameHeader& header, std::string_view payload) {
  if (payload.size() > kFrameBytesMax) return wrong("frame: too large");
  proto::Greeting from;
  if (!from.ParseFromArray(payload.data(), static_cast<int>(payload.size())))
    return wrong("handshake: corrupt");
  if (from.grpc_address().size() > kAddressBytesMax || from.resp_address().size() > kAddressBytesMax ||
      from.peer_address().size() > kAddressBytesMax) {
    return wrong("handshake: an address is too long");
  }
  if (from.further_groups() >= kGroupsMax) return wrong("handshake: too many groups");
  if (from.order() > static_cast<std::uint32_t>(birth::Order::Forced) ||
      from.first_admin().size() > kAddressBytesMax || from.first_admin().contains('\n'))
    return wrong("handshake: invalid order to found a cluster");
  if (from.takeover_step() > static_cast<std::uint32_t>(TakeoverStep::Response) ||
      from.takeover_address().size() > kAddressBytesMax)
    return wrong("handshake: invalid step of a takeover");
  auto word = read_word(from.birth());
  if (!word) return std::unexpected(word.error());
  if (word->from.node != header.origin.sender) return wrong("handshake: node ID does not match the sender");
  Greeting greeting{.grpc_address = std::move(*from.mutable_grpc_address()),
                    .resp_address = std::move(*from.mutable_resp_address()),
                    .birth = *std::move(word),
                    .life = from.life(),
                    .peer_address = std::move(*from.mutable_peer_address()),
                    .is_joining = from.is_joining(),
                    .was_member = from.was_member(),
                    .hears_receiver = from.hears_receiver(),
                    .health = {.is_damaged = from.is_damaged(),
                               .has_damaged_rows = from.has_damaged_rows(),
                               .spared = {from.spared()}},
                    .receiver = {from.receiver()},
                    .groups = from.further_groups() + 1,
                    .levels = {.supported = from.supported_level(),
                               .directory = from.directory_level(),
                               .required = from.required_level()},
                    .source = from.source(),
                    .order = static_cast<birth::Order>(from.order()),
                    .earlier_cluster = from.earlier_cluster(),
                    .first_admin = from.first_admin(),
                    .succession = from.succession(),
                    .takeover_step = static_cast<TakeoverStep>(from.takeover_step()),
                    .takeover_address = from.takeover_address(),
                    .is_replaced = from.is_replaced()};
  if (greeting.levels.required > greeting.levels.directory ||
      greeting.levels.directory > greeting.levels.supported)
    return wrong("handshake: inconsistent feature levels");
  if (from.has_members()) {
    auto members = read_members(from.members());
    if (!members) return std::unexpected(members.error());
    if (from.members_since() > kNumberMax) return wrong("handshake: log index is out of range");
    greeting.members = {.since = {from.members_since()}, .members = *std::move(members)};
  }
  return greeting;
}

}  // namespace pawl::wire
