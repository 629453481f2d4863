// How an optimistic transaction ends: the requests that commit it, and what their outcomes mean.

#include <string>
#include <utility>

#include "core/machine/requests/request_key.h"
#include "core/transactions/optimistic.h"
#include "core/transactions/step_traits.h"

namespace pawl::transactions {
namespace {

constexpr const char* kPlaceholderKey = "transaction";

/// A name in a group that the commit needs anyway.
Name home_of(const machine::Transaction& work) {
  if (!work.steps.empty()) return name_of(work.steps.front());
  Name home;
  if (!work.conditions.empty()) {
    home = name_of(work.conditions.front());
    if (home.key.empty())
      home.key = std::visit([](const auto& it) { return it.name; }, work.conditions.front());
  }
  if (home.key.empty()) home.key = kPlaceholderKey;
  return home;
}

}  // namespace

machine::Transaction Optimistic::validation(store::Receipt receipt) const {
  if (receipt.key.empty()) {
    Name home = home_of(state_.work);
    receipt.space = std::move(home.space);
    receipt.key = std::move(home.key);
  }
  return {state_.work.conditions, {store::operation({std::move(receipt)})}};
}

machine::Transaction Optimistic::commit(store::Receipt receipt) const {
  machine::Transaction transaction = validation(std::move(receipt));
  transaction.steps.insert(transaction.steps.end(), state_.work.steps.begin(), state_.work.steps.end());
  return transaction;
}

machine::Transaction Optimistic::lookup(store::Receipt receipt) const {
  machine::Transaction transaction = validation(std::move(receipt));
  // The caller has the right to read this name.
  const Name name = name_of(transaction.conditions.front());
  const auto* on_keys = std::get_if<machine::StoreCondition>(&state_.work.conditions.front());
  const machine::Condition never =
      on_keys != nullptr ? comparison(*on_keys->compare, store::Target::UnchangedSince, UINT64_MAX)
                         : machine::SequenceStands{.name = name.key, .incarnation = kNumberMax};
  transaction.conditions = {never};
  return transaction;
}

std::optional<store::Receipt> Optimistic::at_first_read(store::Receipt receipt) const {
  if (!has_reads()) return std::nullopt;
  Name read = name_of(state_.work.conditions.front());
  if (read.key.empty()) {
    const store::KeyCompare& range =
        *std::get<machine::StoreCondition>(state_.work.conditions.front()).compare;
    read.key = (range.prefix.empty() ? range.start : range.prefix).substr(0, store::kKeySizeMax);
    if (read.key.empty()) read.key = kPlaceholderKey;
  }
  const Name written = home_of(state_.work);
  const bool has_same_root = read.space.empty() ? machine::root_of(read.key) == machine::root_of(written.key)
                                                : !store::is_ranged(read.space) || read.key == written.key;
  if (read.space == written.space && has_same_root) return std::nullopt;
  receipt.space = std::move(read.space);
  receipt.key = std::move(read.key);
  return receipt;
}

store::Receipt Optimistic::receipt(bool has_user_key) const {
  const std::uint64_t hash = machine::fingerprint({.key = {}, .operation = state_.work});
  return {.fingerprint = has_user_key ? 0 : hash, .response = Bytes(std::to_string(hash))};
}

std::expected<std::uint64_t, Error> Optimistic::commit_timestamp(const machine::Outcome& outcome) const {
  if (!outcome && outcome.error().code == ErrorCode::Conflict)
    return conflict("the transaction's reads are out of date: " + outcome.error().detail);
  if (!outcome) return std::unexpected(outcome.error());
  const store::ReceiptReply* reply = receipt_in(*outcome);
  if (reply == nullptr)
    return std::unexpected(Error{ErrorCode::LeadershipLost, "the leader sent a response of the wrong type"});
  if (reply->response == receipt(false).response) return reply->timestamp;
  return std::unexpected(
      Error{ErrorCode::AlreadyDone,
            "an earlier run with this idempotency key has committed; discard this run's results",
            reply->timestamp});
}

const store::ReceiptReply* receipt_in(const machine::Answer& answer) {
  const auto* done = std::get_if<machine::Transacted>(&answer);
  if (done == nullptr || done->answers.empty()) return nullptr;
  return store::reply_as<store::ReceiptReply>(done->answers.front());
}

}  // namespace pawl::transactions
