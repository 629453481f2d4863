#pragma once
// How the outcome of an ask looks to a Redis client.

#include <cstdint>
#include <span>
#include <string>

#include "core/machine/operation.h"
#include "real/redis/reply.h"

namespace pawl::real::resp {

enum class Shape : std::uint8_t {
  LastNumber,    ///< INCR, INCRBY, SEQ.NEXT: the last number of the range
  Range,         ///< SEQ.RESERVE: first, last, count, increment, revision
  IsNew,         ///< SEQ.CREATE: 1 if it was made, 0 if it was there already
  Gone,          ///< SEQ.DELETE, SEQ.ALTER: OK
  Details,       ///< SEQ.GET: every field
  Page,          ///< SEQ.LIST: where to go on (empty: nowhere), and the names
  PageOfValues,  ///< the same WITHVALUES: behind each name its last number
  Token,         ///< LOCK.ACQUIRE, LOCK.RENEW: the token, of the holding or the place in line
  IsHeld,        ///< LOCK.AWAIT: 1 if the turn has come, 0 in line
  LockOrNil,     ///< LOCK.GET: token, owner and lease in ms; nil if nobody holds it
  Claims,        ///< LOCK.LIST: where to go on (empty: nowhere), and the claims with all their fields
  TimeLeft,      ///< LEASE.TTL: of a lock, in ms; -1 if it ends with its session alone, -2 if there is none
  GoesOn,        ///< LEASE.KEEPALIVE: 1, or 0 if it is over
};

/// How the answers of several asks become one of a command.
enum class Join : std::uint8_t {
  Each,   ///< one behind the other: a command each
  Array,  ///< an array of them
  Last,   ///< of the steps of a transaction: that of the last one
};

/// Appends the outcome. Whatever the shape, an error is an error.
void add_outcome(std::string& out, Shape shape, const machine::Outcome& outcome, Protocol protocol);

/// Appends what the parts come to; each is an answer as add_outcome() wrote it. An error among those that
/// belong together is the answer of all.
void add_joined(std::string& out, Join join, std::span<const std::string> parts);

/// Appends the reply of a command that ran as steps of a transaction.
void add_step_answers(std::string& out, Shape shape, Join join, std::span<const machine::StepAnswer> answers,
                      Protocol protocol);

}  // namespace pawl::real::resp
