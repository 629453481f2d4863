#pragma once
// What a handler works with: its caller's rights, and requests to the node that survive a leader change.

#include <map>
#include <string>

#include "core/base/address.h"
#include "core/base/check.h"
#include "core/base/choices.h"
#include "real/api/gateway.h"
#include "real/disk/reclaim_space.h"
#include "real/edges/etcd/call.h"
#include "real/edges/etcd/keys.h"
#include "real/edges/etcd/watch_feed.h"
#include "real/edges/port/budget.h"

namespace pawl::real::etcd {

/// What all calls share.
struct Backend {
  Loop& loop;
  api::Gateway& gateway;
  Budget& budget;
  Choices& choices;
  Address advertised;
  bool uses_tls = false;
  WatchFeed feed{loop, gateway};
  /// For the watches themselves.
  Budget watch_budget{budget.total()};
  /// The fields of a response header other than the revision.
  pb::ResponseHeader header{};
  /// As last read, by their keys in kMetaSpace.
  std::map<std::string, std::string> client_urls{};
  /// By token.
  std::map<std::string, auth::LoginPtr> logins{};
  /// Null if the node has no disk.
  ReclaimSpace reclaim_space{};
  int txn_operations_max = 0;
  /// Added to this node's clock in idempotency keys, once one has expired on arrival.
  Duration clock_lag{};
  bool is_sending_snapshot = false;
  /// The group has had no leader for longer than an ordinary election takes.
  bool is_leaderless = false;
  bool is_retired = false;
};

class Context {
 public:
  /// Without a call, it is for the adapter's own work and has all rights.
  explicit Context(Backend& shared, Call* served = nullptr)
      : backend(shared), call(served), memory(shared.budget) {}

  // None of these checks rights. An error other than TimedOut and AlreadyDone means that nothing changed.
  Task<machine::Outcome> query(machine::Query query);
  /// Takes effect at most once.
  Task<machine::Outcome> write(machine::Operation operation);
  /// For an operation that does no harm if it takes effect twice.
  Task<machine::Outcome> write_repeatable(machine::Operation operation);
  template <class Request>
  Task<machine::Outcome> run(const Request& request) {
    machine::StoreOperation operation = store::operation({request});
    return Request::kWrites ? write(std::move(operation)) : query(std::move(operation));
  }
  Task<Status> read_space(store::SpaceReply& space);
  Task<Status> read_revision(pb::ResponseHeader& header);

  /// Logs a denial.
  bool permits(auth::Right right, const store::KeyRange& range) const;
  bool is_canceled() const { return call != nullptr && !call->is_open(); }

  void send(auto& response) {
    response.mutable_header()->MergeFrom(backend.header);
    call->send(response);
  }

  Backend& backend;
  Call* const call;
  /// Such as "KV/Txn". Static.
  std::string_view method;
  auth::LoginPtr login;
  /// Null while access control is off.
  auth::UserPtr user;
  /// What the call has read for its response.
  Reservation memory;
  /// For how long one request is retried.
  Duration timeout = seconds(7);
  /// Queries go to this node's replica, which may be out of date.
  bool reads_replica = false;
  /// Known after the first request.
  std::uint64_t group_count = 1;

 private:
  Task<machine::Outcome> submit(node::Ask ask);
  Task<machine::Outcome> read_replica(machine::Query query);
};

/// The node guarantees that an answer has the reply type of its request.
template <class Reply>
const Reply& reply_in(const auto& answer) {
  const auto* reply = store::reply_as<Reply>(answer);
  PAWL_CHECK(reply != nullptr);
  return *reply;
}

inline bool failed_with(const machine::Outcome& outcome, ErrorCode code) {
  return !outcome && outcome.error().code == code;
}

inline Status status_of(const machine::Outcome& outcome) {
  return outcome ? Status{} : status_of(outcome.error());
}

}  // namespace pawl::real::etcd
