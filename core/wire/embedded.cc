#include "core/wire/embedded.h"

#include <utility>

#include "core/wire/locks/operations.h"
#include "core/wire/operations.h"
#include "core/wire/outcomes.h"

namespace pawl::wire {
namespace {

template <class T>
bool assign(std::expected<T, WireError> read, T& to) {
  if (!read) return false;
  to = *std::move(read);
  return true;
}

template <class T>
bool assign_ask(proto::Ask& ask, T& to) {
  auto read = read_ask(ask);
  if (!read) return false;
  to = std::get<T>(*std::move(read));
  return true;
}

}  // namespace

void to_proto(const machine::Guard& from, v1::Guard& to) {
  to.set_lock(from.lock);
  to.set_token(from.token);
}

void to_proto(const machine::Guard& from, proto::Guard& to) { write_guard(from, to); }
void to_proto(const machine::Transaction& from, proto::Transaction& to) { write_transaction(from, to); }
void to_proto(const machine::Outcome& from, proto::Outcome& to) { write_outcome(from, to); }

void to_proto(const machine::Request& from, proto::Request& to) {
  proto::Ask ask;
  write_ask(from, ask);
  to.Swap(ask.mutable_request());
}

void to_proto(const machine::Query& from, proto::Query& to) {
  proto::Ask ask;
  write_ask(from, ask);
  to.Swap(ask.mutable_query());
}

bool from_proto(v1::Guard& from, machine::Guard& to) {
  to = {from.lock(), from.token()};
  return true;
}

bool from_proto(proto::Guard& from, machine::Guard& to) {
  to = read_guard(from);
  return true;
}

bool from_proto(proto::Transaction& from, machine::Transaction& to) {
  return assign(read_transaction(from), to);
}

/// Commit replies do not nest, which bounds the recursion.
bool from_proto(proto::Outcome& from, machine::Outcome& to) {
  return !from.has_commit() && assign(read_outcome(from), to);
}

bool from_proto(proto::Request& from, machine::Request& to) {
  proto::Ask ask;
  from.Swap(ask.mutable_request());
  return assign_ask(ask, to);
}

bool from_proto(proto::Query& from, machine::Query& to) {
  proto::Ask ask;
  from.Swap(ask.mutable_query());
  return assign_ask(ask, to);
}

}  // namespace pawl::wire
