// Calls of the client API: from the wire to core types on the server, the other way on the client.

#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/wire/api.h"
#include "core/wire/conditions.h"

namespace pawl::wire {
namespace {

static_assert(static_cast<int>(machine::Compared::Incarnation) + 1 == v1::Compare::What_MAX);
static_assert(static_cast<int>(machine::Relation::GreaterOrEqual) + 1 == v1::Compare::Relation_MAX);

using Calls = google::protobuf::RepeatedPtrField<v1::Call>;

/// Where in a call each kind of request stands.
auto& place_of(const machine::SequenceCreate&, v1::Call& call) { return *call.mutable_create(); }
auto& place_of(const machine::SequenceReserve&, v1::Call& call) { return *call.mutable_reserve(); }
auto& place_of(const machine::SequenceDelete&, v1::Call& call) { return *call.mutable_delete_(); }
auto& place_of(const machine::SequenceAlter&, v1::Call& call) { return *call.mutable_alter(); }
auto& place_of(const machine::SequenceGet&, v1::Call& call) { return *call.mutable_get(); }
auto& place_of(const machine::SequenceList&, v1::Call& call) { return *call.mutable_list(); }
auto& place_of(const machine::Transaction&, v1::Call& call) { return *call.mutable_transact(); }
auto& place_of(const machine::LockAcquire&, v1::Call& call) { return *call.mutable_acquire(); }
auto& place_of(const machine::LockRenew&, v1::Call& call) { return *call.mutable_renew(); }
auto& place_of(const machine::LockRelease&, v1::Call& call) { return *call.mutable_release(); }
auto& place_of(const machine::LockGet&, v1::Call& call) { return *call.mutable_get_lock(); }
auto& place_of(const machine::LockAwait&, v1::Call& call) { return *call.mutable_await(); }
auto& place_of(const machine::LockList&, v1::Call& call) { return *call.mutable_list_locks(); }

using wire::write_request;
void write_request(const machine::Transaction& from, v1::TransactRequest& to);

/// Writes what is asked for, and gives the message that it became to `finish`.
template <class Asked, class Finish>
void write_asked(const Asked& asked, v1::Call& call, const Finish& finish) {
  const auto write_to = [&](auto& request) {
    write_request(asked, request);
    finish(request);
  };
  if constexpr (std::is_same_v<Asked, machine::SequenceReserve>) {
    if (asked.count == 1) return write_to(*call.mutable_next());
  }
  write_to(place_of(asked, call));
}

template <class Finish>
void write_asked(const machine::StoreOperation& asked, v1::Call& call, const Finish& finish) {
  v1::TransactRequest options;
  finish(options);
  call.set_store(write_store_call(asked, std::move(options)));
}

/// The client API has no commit messages: the call stays empty, and a server refuses it.
template <class Finish>
void write_asked(const machine::CommitOperation&, v1::Call&, const Finish&) {}

void write_steps(const std::vector<machine::Step>& from, Calls& to) {
  for (const machine::Step& step : from)
    std::visit([&](const auto& it) { write_asked(it, *to.Add(), [](auto&) {}); }, step);
}

void write_request(const machine::Transaction& from, v1::TransactRequest& to) {
  for (const machine::Condition& condition : from.conditions)
    write_condition(condition, *to.add_conditions());
  write_steps(from.steps, *to.mutable_calls());
  if (from.else_steps) write_steps(*from.else_steps, *to.mutable_else_branch()->mutable_calls());
}

/// A call inside a transaction; nothing if it is none of those that may stand there.
std::optional<machine::Step> read_step(v1::Call&& call) {
  if (call.request_case() == v1::Call::kTransact) return std::nullopt;
  auto ask = read_call(std::move(call));
  return ask ? step_in(*std::move(ask)) : std::nullopt;
}

std::expected<void, WireError> read_steps(Calls& from, std::vector<machine::Step>& to) {
  for (v1::Call& call : from) {
    auto step = read_step(std::move(call));
    if (!step) {
      return wrong(
          "TransactRequest.calls: only Create, Next, Reserve, Get, Delete and Alter are allowed, without "
          "their own idempotency keys or guards");
    }
    to.push_back(*std::move(step));
  }
  return {};
}

}  // namespace

std::optional<machine::Step> step_in(ApiAsk&& ask) {
  if (auto* query = std::get_if<machine::Query>(&ask.content)) {
    if (auto* read = std::get_if<machine::StoreOperation>(query)) return std::move(*read);
    auto* get = std::get_if<machine::SequenceGet>(query);
    return get == nullptr ? std::nullopt : std::optional<machine::Step>(std::move(*get));
  }
  auto& request = std::get<machine::Request>(ask.content);
  if (request.key || request.guard) return std::nullopt;
  return machine::step_of(std::move(request.operation));
}

std::expected<ApiAsk, WireError> read_call(v1::TransactRequest&& request) {
  machine::Transaction transaction;
  for (v1::Condition& each : *request.mutable_conditions()) {
    auto condition = read_condition(each);
    if (!condition) return std::unexpected(condition.error());
    transaction.conditions.push_back(*std::move(condition));
  }
  auto read = read_steps(*request.mutable_calls(), transaction.steps);
  if (read && request.has_else_branch())
    read = read_steps(*request.mutable_else_branch()->mutable_calls(), transaction.else_steps.emplace());
  if (!read) return std::unexpected(read.error());
  return ask_of(request, std::move(transaction));
}

std::expected<ApiAsk, WireError> read_call(v1::Call&& call) {
  switch (call.request_case()) {
    case v1::Call::kCreate: return read_call(std::move(*call.mutable_create()));
    case v1::Call::kNext: return read_call(std::move(*call.mutable_next()));
    case v1::Call::kReserve: return read_call(std::move(*call.mutable_reserve()));
    case v1::Call::kGet: return read_call(std::move(*call.mutable_get()));
    case v1::Call::kDelete: return read_call(std::move(*call.mutable_delete_()));
    case v1::Call::kList: return read_call(std::move(*call.mutable_list()));
    case v1::Call::kAlter: return read_call(std::move(*call.mutable_alter()));
    case v1::Call::kTransact: return read_call(std::move(*call.mutable_transact()));
    case v1::Call::kAcquire: return read_call(std::move(*call.mutable_acquire()));
    case v1::Call::kRenew: return read_call(std::move(*call.mutable_renew()));
    case v1::Call::kRelease: return read_call(std::move(*call.mutable_release()));
    case v1::Call::kGetLock: return read_call(std::move(*call.mutable_get_lock()));
    case v1::Call::kAwait: return read_call(std::move(*call.mutable_await()));
    case v1::Call::kListLocks: return read_call(std::move(*call.mutable_list_locks()));
    case v1::Call::kStore: return read_store_call(call.store());
    case v1::Call::REQUEST_NOT_SET: break;
  }
  return wrong("Call.request is missing or from a newer version");
}

std::expected<ApiCall, WireError> kind_of(const v1::Call& call) {
  switch (call.request_case()) {
    case v1::Call::kCreate: return ApiCall::Create;
    case v1::Call::kNext: return ApiCall::Next;
    case v1::Call::kReserve: return ApiCall::Reserve;
    case v1::Call::kGet: return ApiCall::Get;
    case v1::Call::kDelete: return ApiCall::Delete;
    case v1::Call::kList: return ApiCall::List;
    case v1::Call::kAlter: return ApiCall::Alter;
    case v1::Call::kTransact: return ApiCall::Transact;
    case v1::Call::kAcquire: return ApiCall::Acquire;
    case v1::Call::kRenew: return ApiCall::Renew;
    case v1::Call::kRelease: return ApiCall::Release;
    case v1::Call::kGetLock: return ApiCall::GetLock;
    case v1::Call::kAwait: return ApiCall::Await;
    case v1::Call::kListLocks: return ApiCall::ListLocks;
    case v1::Call::kStore: return ApiCall::Store;
    case v1::Call::REQUEST_NOT_SET: break;
  }
  return wrong("Call.request is missing or from a newer version");
}

v1::Call write_call(const node::Ask& content, node::WhenNotLeader when) {
  v1::Call to;
  if (const auto* request = std::get_if<machine::Request>(&content)) {
    const auto finish = [&](auto& written) { write_options(*request, when, written); };
    std::visit([&](const auto& it) { write_asked(it, to, finish); }, request->operation);
  } else {
    const auto finish = [&](auto& written) { write_options(when, written); };
    std::visit([&](const auto& it) { write_asked(it, to, finish); }, std::get<machine::Query>(content));
  }
  return to;
}

}  // namespace pawl::wire
