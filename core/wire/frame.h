#pragma once
// Frames between nodes: a header of fixed size, then an Envelope or a Greeting (peer.proto). All numbers
// little-endian.
//
//    0        4        8        12       14       16                24                32
//    +--------+--------+--------+--------+--------+-----------------+-----------------+---------
//    | "pawl" | CRC32C | payload| version| kind   | cluster id      | sender's id     | payload
//    |        |        | bytes  |        |        |                 |                 |
//    +--------+--------+--------+--------+--------+-----------------+-----------------+---------
//                      '------------------- the checksum is of all this ------------------------

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/feature_level.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/birth/birth.h"
#include "core/node/effects.h"
#include "core/raft/memberships.h"
#include "core/wire/entry_cache.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

inline constexpr std::size_t kFrameHeaderBytes = 32;
inline constexpr std::uint16_t kFrameVersion = 7;
/// The version of a handshake. Releases without feature levels would ignore the level that it requires, but
/// they reject this version.
inline constexpr std::uint16_t kLevelledFrameVersion = 8;

/// Who sends a frame.
struct FrameOrigin {
  ClusterId cluster;
  NodeId sender;
  bool operator==(const FrameOrigin&) const = default;
};

enum class FrameKind : std::uint16_t { Envelope = 1, Greeting = 2 };

struct FrameHeader {
  FrameOrigin origin;
  FrameKind kind = FrameKind::Envelope;
  std::uint32_t payload_bytes = 0;
  std::uint32_t checksum = 0;
  bool operator==(const FrameHeader&) const = default;
};

/// What members tell each other about damaged folders.
struct Health {
  /// Its folder is damaged, and it would give it up for a new one.
  bool is_damaged = false;
  /// It would end if it had to give its state to somebody.
  bool has_damaged_rows = false;
  /// Of a leader: the damaged member that the others can do without now.
  NodeId spared{};
  bool operator==(const Health&) const = default;
};

/// A node's feature levels: supported >= directory >= required.
struct Levels {
  FeatureLevel supported = kSupportedLevel;
  /// A binary that supports less cannot open the node's data directory.
  FeatureLevel directory = kOldestLevel;
  /// The node refuses peers that support less.
  FeatureLevel required = kOldestLevel;
  bool operator==(const Levels&) const = default;
};

/// The purpose of a connection between a restored cluster and its predecessor (core/identity/takeover.cc).
enum class TakeoverStep : std::uint8_t { None, Question, Order, Response };

/// What a node says of itself, first thing on every connection that it opens, and again when it changes.
struct Greeting {
  /// Where clients find it, "host:port"; empty: it does not serve that protocol.
  std::string grpc_address;
  std::string resp_address;
  /// Which folder it is, and how far its cluster's birth has come.
  birth::Word birth;
  /// Of the process, drawn at its start; 0: it does not say.
  std::uint64_t life = 0;
  /// Where the other members find it; empty: it does not say.
  std::string peer_address{};
  /// It has a new folder and looks for a cluster that takes it in.
  bool is_joining = false;
  /// It was a member once; whether it still is the others know.
  bool was_member = false;
  /// Who belongs to the cluster for certain, with the addresses of all; none: it knows no cluster yet.
  std::optional<raft::MembersSince> members{};
  /// What the receiver sends to this node arrives at this very process.
  bool hears_receiver = false;
  Health health{};
  /// The node that it takes the receiver for; kNobody: it does not know.
  NodeId receiver{};
  /// How many its cluster has, or is to have.
  std::uint64_t groups = 1;
  Levels levels{};
  /// The texts are as in identity::KnownCluster.
  std::string source{};
  /// These two are set only until its record is settled.
  birth::Order order = birth::Order::None;
  std::string earlier_cluster{};
  std::string first_admin{};
  /// The text of identity::Succession.
  std::string succession{};
  TakeoverStep takeover_step = TakeoverStep::None;
  /// With a step: the address at which the restored cluster has called.
  std::string takeover_address{};
  /// In a response: the sender has stored that it was replaced.
  bool is_replaced = false;
  bool operator==(const Greeting&) const = default;
};

/// What an envelope held.
struct ReceivedEnvelope {
  node::FromPeer input;
  /// As encode_envelopes() was told.
  std::int64_t sent_at = 0;
  /// The bytes of every entry in it, to be stored as they are (EntryCache::put).
  struct ReceivedEntry {
    raft::Entry entry;
    EncodedEntry encoded;
    GroupId group{};
  };
  std::vector<ReceivedEntry> entries;
};

/// The messages as one or more frames of kind Envelope, each with its header, in order. A frame never exceeds
/// kFrameBytesMax; a single message that would is left out, as if the network had lost it (the node's limits
/// keep far below it). `sent_at` is when they leave by the sender's hybrid clock, in microseconds since 1970;
/// 0: it does not say. Only a single message makes a frame larger than `bytes_max`.
std::vector<std::string> encode_envelopes(FrameOrigin origin, std::span<const node::PeerMessage> messages,
                                          EntryCache& cache, std::int64_t sent_at = 0,
                                          std::uint64_t bytes_max = kFrameBytesMax);

std::string encode_greeting(FrameOrigin origin, const Greeting& greeting);

/// Reads a header from exactly kFrameHeaderBytes bytes. Errors: another protocol, another version, an unknown
/// kind, a payload above kFrameBytesMax. The checksum is not looked at before the payload is there.
std::expected<FrameHeader, WireError> decode_header(std::string_view header);

/// Whether header and payload belong together and to `cluster`. Errors: another cluster, a wrong checksum.
std::expected<void, WireError> check_frame(ClusterId cluster, std::string_view header,
                                           std::string_view payload);

/// Reads the payload of a checked frame of kind Envelope. Errors: a damaged or unknown message.
std::expected<ReceivedEnvelope, WireError> decode_envelope(const FrameHeader& header,
                                                           std::string_view payload);

/// Reads the payload of a checked frame of kind Greeting. Errors: damaged, or it says what cannot be true.
std::expected<Greeting, WireError> decode_greeting(const FrameHeader& header, std::string_view payload);

}  // namespace pawl::wire
