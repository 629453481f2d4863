#pragma once
// What can happen to a node or to one of its groups, and what a group can want done. Plain values: a host
// makes the first and performs the second. Which group something is of, its node fills in and looks at.

#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/machine/row_changes.h"
#include "core/machine/state_machine.h"
#include "core/node/ask.h"
#include "core/node/group/agreement.h"
#include "core/node/group/calendar.h"
#include "core/node/group/disk_watch.h"
#include "core/node/group/forwarding.h"
#include "core/node/group/inquiry.h"
#include "core/node/group/parting.h"
#include "core/node/group/rest.h"
#include "core/node/liveness.h"
#include "core/node/read_round.h"
#include "core/node/state_part.h"
#include "core/node/value_cache.h"
#include "core/raft/event.h"
#include "core/raft/message.h"

namespace pawl::node {

/// The messages that follow in an envelope are this group's; those before the first of these, group 0's.
struct About {
  GroupId group;
};

using PeerMessage = std::variant<raft::Message, ForwardedRequest, ForwardedOutcome, StateDigest, ClockReading,
                                 HowFar, Rest, Pulse, About, HoldOn, ReadRound>;

/// Everything for one peer from one step.
struct Envelope {
  NodeId to;
  std::vector<PeerMessage> messages;
};

/// What goes to that peer; all envelopes stand in the order of their peers.
std::vector<PeerMessage>& mail_to(NodeId peer, std::vector<Envelope>& mail);

// -- inputs --

struct FromPeer {
  NodeId from;
  std::vector<PeerMessage> messages;
};

/// What a node that does not lead does with a client's request. With Forward, a replica answers most reads
/// itself (group/local_reads.h).
enum class WhenNotLeader : std::uint8_t {
  Refuse,    ///< answer NotLeader with a hint where to go
  Forward,   ///< send it to the leader and bring the answer back
  Redirect,  ///< as Refuse, but it waits out an election: for who cannot go on without the hint
  /// Any replica answers a read from the state that it has, which may be out of date; otherwise NotLeader.
  ReadStale,
};

struct FromClient {
  ClientRef client;
  Ask content;
  WhenNotLeader when_not_leader = WhenNotLeader::Refuse;
  /// From this time on the node no longer proposes or forwards it.
  Instant deadline = kNever;
  ConnectionId connection = kAnyConnection;
};

/// Every Persist up to this number is durable.
struct Persisted {
  PersistSeq seq;
};

/// The rows as they stood at `applied` are durable, so that no start needs the log up to there any more.
struct RowsPersisted {
  LogIndex applied;
  GroupId group{};
};

/// The connection to a peer ended from its side (reset, closed, refused): a hint that its process is gone. A
/// host that never says so only makes failover slower.
struct PeerGone {
  NodeId peer;
};

/// A message of the peer has been arriving for a while, and is not complete yet. The host says so again and
/// again, about twice in a heartbeat interval. A host that never says so has fast links.
struct BytesArriving {
  NodeId peer;
};
/// So many bytes can still be written to this node's disk. A host that never says so has enough.
struct DiskRoom {
  std::uint64_t bytes = 0;
};

/// What ReadRows asked for: rows of the state as it was durable after entry `applied`.
struct RowsRead {
  NodeId reader;
  std::uint64_t part = 0;
  LogIndex applied;
  ClusterTime applied_time;
  /// In the order of StatePart::rows.
  std::vector<machine::Row> rows;
  /// No more rows follow.
  bool is_final = false;
  GroupId group{};
};

/// What ReadValues asked for, in the same order.
struct ValuesRead {
  std::vector<Bytes> values;
  GroupId group{};
};

/// A node is there with a data folder that the cluster does not know (core/base/member_id.h): its former one
/// was lost. Hosts say so with every step for as long as it is there.
struct GuestHeard {
  NodeId guest;
};

/// These shall belong to the group. Only a leader takes it up, and only if it can
/// (raft::Raft::change_members); that it did an event says (raft::MembersChanged).
struct ChangeMembers {
  raft::Configuration target;
};

/// Let the member `to` lead; kNobody: whoever has most of the log. As with ChangeMembers, only a leader does.
struct HandOver {
  NodeId to;
};

/// From a node to its group 0: the others have followed its joint configuration (core/node/steward.h).
struct EndChange {};

/// From a node to the groups that it leads: a member is there that was not.
struct PeerBack {};

struct TimerFired {};

/// Leave in peace: hand leadership over and refuse new requests from now on. Whose disk failed does so, too:
/// the failed write is never Persisted, and what the node holds in memory is still true.
struct Retire {};

/// The operator confirms that this node's data directory, which is a copy, lacks nothing that its member has
/// promised (group/inquiry.h).
struct ConfirmCopy {};

using Input = std::variant<FromPeer, FromClient, Persisted, RowsPersisted, PeerGone, DiskRoom, RowsRead,
                           GuestHeard, ChangeMembers, HandOver, EndChange, PeerBack, TimerFired, Retire,
                           ValuesRead, ConfirmCopy, BytesArriving>;

// -- effects --

/// The rows that changed since the last RowsWrite. They are a checkpoint: a start needs only the log behind
/// them, and nobody waits for them.
struct RowsWrite {
  machine::RowChanges changes;
  /// The index that the rows stand at once these changes are in.
  LogIndex applied;
  /// The cluster time at that index.
  ClusterTime applied_time;
  /// Of the entries that were applied since the last RowsWrite, as Options::rows_bytes counts them.
  std::uint64_t entry_bytes = 0;
};

/// Parts of a state that will take the place of all rows. They are kept beside those until the Persist whose
/// log begins anew (LogWrite::reset_to): that one makes them the rows at this position, and drops all others.
/// At a crash both have happened or neither, and parts of a state that was never whole are lost.
struct StateWrite {
  /// The first part here is the first of all; what came before belonged to another state.
  bool is_new = false;
  std::vector<std::shared_ptr<const StatePart>> parts;
};

/// `log` is to be durable, in `seq` order; then feed Persisted. The host may merge waiting ones. If must_sync
/// is false nobody waits for it and it may ride with the next one that must.
struct Persist {
  PersistSeq seq;
  raft::LogWrite log;
  /// To be written only when `log` is durable, atomically with their index, in order. When they are durable,
  /// at any time later, feed RowsPersisted; at a crash any number of the newest may be lost.
  std::optional<RowsWrite> rows;
  /// Before `rows`, which are changes of it if `log` begins anew.
  std::optional<StateWrite> state{};
  bool must_sync = false;
  /// Of a folder that may have been an old copy (raft::Options::may_be_old): once this is durable it holds
  /// all that its member may have promised, and the next start need not ask anybody.
  bool is_current = false;
  GroupId group{};
};

/// Rows for a member that is behind the log. Part 0 is the beginning of the state as it is durable at this
/// moment; each later one goes on in that very state, however much is written meanwhile. A host that can no
/// longer do so begins anew with whatever is durable then.
struct ReadRows {
  NodeId reader;
  std::uint64_t part = 0;
  /// About so many; at least one row.
  std::uint64_t bytes = 0;
  GroupId group{};
};

/// Cold values to load. Their rows are durable and stay until ValuesRead is fed, so a host that cannot find
/// one has a corrupt disk and must stop.
struct ReadValues {
  std::vector<Bytes> values;
  GroupId group{};
};

/// What a request is answered whose names may lie in several groups (machine::common_root).
Error several_roots();

struct ClientReply {
  ClientRef client;
  machine::Outcome outcome;
  /// With NotLeader: who leads the group of its name, as far as is known; kNobody if not.
  NodeId leader;
  ReadStamp stamp{};
};

/// A command was applied (for metrics and oracles).
struct Applied {
  LogIndex index;
  std::uint64_t requests = 0;
};
/// Requests were refused because too many bytes wait.
struct Refused {
  std::uint64_t requests = 0;
};
/// A prepared transaction has held its keys for a long time, or such a hold has ended.
struct HoldNotice {
  enum class Kind : std::uint8_t { Old, Completed, Dropped };
  Kind kind = Kind::Old;
  std::uint64_t number = 0;
  /// Printable.
  std::string keys;
};
/// A request has deleted a sequence, or has set it back.
struct SequenceDeleted {
  std::string name;
  std::int64_t last_value = 0;
  bool is_rewind = false;
  /// The time of its log entry, in microseconds since 1970.
  std::uint64_t time_us = 0;
};
using Event = std::variant<raft::Event, Applied, Refused, DiskNews, StateDiffers, FolderInQuestion,
                           HoldNotice, SequenceDeleted>;

/// Independent of each other: any order, any delay, in parallel.
struct Effects {
  /// Not `= default`: g++ would fill the Persist that is not there with zeros, at every step.
  Effects() {}  // NOLINT(modernize-use-equals-default)

  std::optional<Persist> persist;
  std::vector<Envelope> send;
  std::vector<ClientReply> reply;
  /// To be answered by RowsRead.
  std::vector<ReadRows> read;
  std::vector<Event> events;
  /// States that are needed no more. One may be millions of values: the host lets go of them where no turn
  /// waits for it.
  std::vector<std::shared_ptr<const machine::StateMachine>> discard;
  /// Feed TimerFired (or anything) at the latest then.
  Instant wake_at = kNever;
  /// As ReadValues::values.
  std::vector<Bytes> load;
  /// Values in memory that the node may evict after this step.
  std::vector<CachedValue> cached;
};

}  // namespace pawl::node
