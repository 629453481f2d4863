#include "core/wire/operations.h"

#include <utility>
#include <vector>

#include "core/base/overloaded.h"
#include "core/wire/conditions.h"
#include "core/wire/locks/operations.h"
#include "core/wire/sequences/operations.h"
#include "core/wire/store_codec.h"

namespace pawl::wire {
namespace {

/// What requests and steps of transactions have in common.
template <class Out>
struct OperationWriter {
  Out& to;
  void operator()(const machine::StoreOperation& it) const { to.set_store(encode(it)); }
  void operator()(const machine::CommitOperation& it) const { to.set_commit(encode(it)); }
  void operator()(const machine::SequenceCreate& it) const { write_create(it, *to.mutable_create()); }
  void operator()(const machine::SequenceReserve& it) const { write_reserve(it, *to.mutable_reserve()); }
  void operator()(const machine::SequenceDelete& gone) const { to.mutable_delete_()->set_name(gone.name); }
  void operator()(const machine::SequenceAlter& alter) const {
    write_alter(alter, *to.mutable_alter());
    to.mutable_alter()->set_name(alter.name);
  }
  void operator()(const machine::SequenceGet& get) const { to.mutable_get()->set_name(get.name); }
  void operator()(const machine::Transaction& transaction) const {
    write_transaction(transaction,
                      machine::is_plain(transaction) ? *to.mutable_transaction() : *to.mutable_comparing());
  }
  template <class OfLocks>
    requires machine::kChangesLocks<OfLocks>
  void operator()(const OfLocks& operation) const {
    write_lock_operation(operation, *to.mutable_lock());
    to.mutable_lock()->set_name(operation.name);
  }
};

void write_request(const machine::Request& from, proto::Request& to) {
  if (from.key) to.set_key(*from.key);
  if (from.guard) write_guard(*from.guard, *to.mutable_guard());
  std::visit(OperationWriter{to}, from.operation);
}

machine::SequenceAlter read_named_alter(proto::SequenceAlter& from) {
  machine::SequenceAlter alter = read_alter(from);
  alter.name = std::move(*from.mutable_name());
  return alter;
}

std::expected<machine::Operation, WireError> read_operation(proto::Request& from) {
  switch (from.operation_case()) {
    case proto::Request::kCreate: return read_create(*from.mutable_create());
    case proto::Request::kReserve: return read_reserve(*from.mutable_reserve());
    case proto::Request::kDelete:
      return machine::SequenceDelete{.name = std::move(*from.mutable_delete_()->mutable_name())};
    case proto::Request::kAlter: return read_named_alter(*from.mutable_alter());
    case proto::Request::kTransaction: return read_transaction(*from.mutable_transaction());
    case proto::Request::kComparing: return read_transaction(*from.mutable_comparing());
    case proto::Request::kLock: {
      std::string name = std::move(*from.mutable_lock()->mutable_name());
      return read_lock_operation(*from.mutable_lock(), std::move(name));
    }
    case proto::Request::kStore: return decode_store_operation(from.store());
    case proto::Request::kCommit: return decode_commit_operation(from.commit());
    case proto::Request::OPERATION_NOT_SET: break;
  }
  return wrong("Request.operation is missing or from a newer version");
}

std::expected<machine::Step, WireError> read_step(proto::Step& from) {
  switch (from.step_case()) {
    case proto::Step::kCreate: return read_create(*from.mutable_create());
    case proto::Step::kReserve: return read_reserve(*from.mutable_reserve());
    case proto::Step::kDelete:
      return machine::SequenceDelete{.name = std::move(*from.mutable_delete_()->mutable_name())};
    case proto::Step::kAlter: return read_named_alter(*from.mutable_alter());
    case proto::Step::kGet: return machine::SequenceGet{std::move(*from.mutable_get()->mutable_name())};
    case proto::Step::kStore: return decode_store_operation(from.store());
    case proto::Step::STEP_NOT_SET: break;
  }
  return wrong("Step.step is missing or from a newer version");
}

std::expected<void, WireError> read_steps(google::protobuf::RepeatedPtrField<proto::Step>& from,
                                          std::vector<machine::Step>& to) {
  to.reserve(static_cast<std::size_t>(from.size()));
  for (proto::Step& each : from) {
    auto step = read_step(each);
    if (!step) return std::unexpected(step.error());
    to.push_back(*std::move(step));
  }
  return {};
}

std::expected<machine::Request, WireError> read_request(proto::Request& from) {
  auto operation = read_operation(from);
  if (!operation) return std::unexpected(operation.error());
  machine::Request request{.key = std::nullopt, .operation = std::move(*operation)};
  if (from.has_key()) request.key = std::move(*from.mutable_key());
  if (from.has_guard()) request.guard = read_guard(*from.mutable_guard());
  return request;
}

void write_any_query(const machine::Query& from, proto::Query& to) {
  std::visit(Overloaded{
                 [&](const machine::SequenceGet& get) { to.mutable_get()->set_name(get.name); },
                 [&](const machine::SequenceList& it) { write_query(it, *to.mutable_list()); },
                 [&](const machine::LockGet& it) { write_query(it, *to.mutable_lock()); },
                 [&](const machine::LockAwait& it) { write_query(it, *to.mutable_await()); },
                 [&](const machine::LockList& it) { write_query(it, *to.mutable_locks()); },
                 [&](const machine::StoreOperation& it) { to.set_store(encode(it)); },
             },
             from);
}

std::expected<machine::Query, WireError> read_any_query(proto::Query& from) {
  switch (from.query_case()) {
    case proto::Query::kGet: return machine::SequenceGet{std::move(*from.mutable_get()->mutable_name())};
    case proto::Query::kList: return read_query(*from.mutable_list());
    case proto::Query::kLock: return read_query(*from.mutable_lock());
    case proto::Query::kAwait: return read_query(*from.mutable_await());
    case proto::Query::kLocks: return read_query(*from.mutable_locks());
    case proto::Query::kStore: return decode_store_operation(from.store());
    case proto::Query::QUERY_NOT_SET: break;
  }
  return wrong("Query.query is missing or from a newer version");
}

}  // namespace

void write_transaction(const machine::Transaction& from, proto::Transaction& to) {
  for (const machine::Condition& condition : from.conditions)
    write_condition(condition, *to.add_conditions());
  for (const machine::Step& step : from.steps) std::visit(OperationWriter{*to.add_steps()}, step);
  if (!from.else_steps) return;
  proto::Steps& branch = *to.mutable_else_branch();
  for (const machine::Step& step : *from.else_steps) std::visit(OperationWriter{*branch.add_steps()}, step);
}

std::expected<machine::Transaction, WireError> read_transaction(proto::Transaction& from) {
  machine::Transaction transaction;
  transaction.conditions.reserve(static_cast<std::size_t>(from.conditions_size()));
  for (proto::Condition& each : *from.mutable_conditions()) {
    auto condition = read_condition(each);
    if (!condition) return std::unexpected(condition.error());
    transaction.conditions.push_back(*std::move(condition));
  }
  auto read = read_steps(*from.mutable_steps(), transaction.steps);
  if (read && from.has_else_branch())
    read = read_steps(*from.mutable_else_branch()->mutable_steps(), transaction.else_steps.emplace());
  if (!read) return std::unexpected(read.error());
  return transaction;
}

void write_ask(const node::Ask& from, proto::Ask& to) {
  std::visit(Overloaded{
                 [&](const machine::Request& request) { write_request(request, *to.mutable_request()); },
                 [&](const machine::Query& query) { write_any_query(query, *to.mutable_query()); },
             },
             from);
}

std::expected<node::Ask, WireError> read_ask(proto::Ask& from) {
  switch (from.ask_case()) {
    case proto::Ask::kRequest: return read_request(*from.mutable_request());
    case proto::Ask::kQuery: return read_any_query(*from.mutable_query());
    case proto::Ask::ASK_NOT_SET: break;
  }
  return wrong("Ask.ask is missing or from a newer version");
}

}  // namespace pawl::wire
