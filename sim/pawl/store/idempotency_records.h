#pragma once
// The model of one group's idempotency records: which it has, when each goes, and which new keys it refuses
// (docs/guarantees.md, "Retention"). Keys with a time go in the order of that time, and free-form keys in the
// order in which they came.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/machine/operation.h"
#include "core/machine/requests/request_key.h"
#include "sim/pawl/store/moment.h"

namespace pawl::sim::model {

/// The time that a UUIDv7 or a port's key begins with, cut to what WallTime can say; none for a free-form
/// key.
std::optional<WallTime> time_inside(std::string_view key);

struct RecordId {
  std::string key;
  /// The partition key that it belongs to.
  std::string root;
  /// Which share of the room it counts against. A few partition keys may have the same.
  std::uint64_t share = 0;
  auto operator<=>(const RecordId&) const = default;
};

/// The request has an idempotency key.
RecordId record_id_of(const machine::Request& request);
RecordId record_id_of(std::string key, std::string root, std::uint64_t share);

/// Whether the second request may use the idempotency key of the first.
bool is_retry_of(const machine::Request& first, const machine::Request& second);

/// What a record keeps of a response; none if the request leaves its key free. A long response is kept as
/// AlreadyDone with `revision`.
std::optional<machine::Outcome> recorded_response(const Moment& moment, const machine::Request& request,
                                                  machine::Outcome response, std::uint64_t revision);

class IdempotencyRecords {
 public:
  struct Record {
    /// None for a transaction across groups, whose group sees only its decision.
    std::optional<machine::Request> request;
    machine::Outcome response;
    ClusterTime at;
    /// How much room it takes.
    std::uint64_t places = 1;
  };

  explicit IdempotencyRecords(std::uint64_t next_order) : next_order_(next_order) {}
  /// It points into itself.
  IdempotencyRecords(const IdempotencyRecords&) = delete;
  IdempotencyRecords(IdempotencyRecords&&) = default;

  /// An entry of so many requests begins: what is over its time goes, at most 16 + 2 * requests of it.
  void begin_entry(const Moment& moment, std::size_t requests);

  /// Null if there is none.
  const Record* find(const RecordId& id) const;
  /// Why a key without a record is refused; none if its request runs.
  std::optional<ErrorCode> refusal(const Moment& moment, const RecordId& id) const;
  void add(const Moment& moment, const RecordId& id, std::optional<machine::Request> request,
           machine::Outcome response);

 private:
  using Place = std::map<RecordId, Record>::const_iterator;
  struct Share {
    /// In the order in which they go. Which of one moment goes first is the state machine's to say.
    std::map<std::pair<WallTime, machine::RequestKey>, Place> keys;
    std::uint64_t places = 0;
    /// The latest time inside a key that was dropped.
    std::optional<WallTime> dropped_to;
  };

  static bool is_over(Place record, const Moment& moment) {
    return moment.now - record->second.at > moment.retention.time;
  }
  bool has_room_for_free_form(const Moment& moment, std::uint64_t share) const;
  void drop(Place record, std::uint64_t& places);
  /// Of the shares that take most the one with the smallest number. Some share has a key.
  std::uint64_t greediest() const;
  std::uint64_t timed_places() const;
  bool is_spared(const Moment& moment) const;
  void make_room(const Moment& moment, std::uint64_t wanted);
  void drop_oldest_time(Share& share);
  Share* first_to_be_over(const Moment& moment);
  void drop_port_keys(const Moment& moment, std::size_t count_max);
  void drop_first_free();

  /// The number of the next record.
  std::uint64_t next_order_;
  std::map<RecordId, Record> records_;
  /// Of the keys with a time.
  std::map<std::uint64_t, Share> shares_;
  /// The latest time inside a key that came ahead of it.
  std::optional<WallTime> ahead_to_;
  std::deque<Place> free_;
  std::uint64_t free_places_ = 0;
};

}  // namespace pawl::sim::model
