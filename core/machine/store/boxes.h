#pragma once
// The generated messages of the store and of atomic commit, as alternatives of the state machine's variants.
// They are held by pointer, so a new operation changes neither those variants nor the code that includes
// them.

#include <compare>
#include <cstdint>
#include <memory>
#include <string>

#include "core/base/digest.h"
#include "core/base/ids.h"
#include "core/machine/store/version_ptr.h"

namespace pawl::store {
struct KeyCompare;
struct KeyName;
struct LargeValue;
struct Step;
struct StepResult;
struct Writer;
class KeyTable;
}  // namespace pawl::store

namespace pawl::commit {
struct CommitReply;
struct CommitRequest;
struct Record;
class Ledger;
class Participant;
}  // namespace pawl::commit

namespace pawl::machine {

/// Made by store::operation().
struct StoreOperation {
  /// A name with the partition key of every key that the operation can touch; empty if there is no single
  /// one.
  std::string name;
  std::shared_ptr<const store::Step> step;
  bool operator==(const StoreOperation& other) const;
};

/// Made by store::condition().
struct StoreCondition {
  std::string name;
  std::shared_ptr<const store::KeyCompare> compare;
  bool operator==(const StoreCondition& other) const;
};

struct StoreResult {
  std::shared_ptr<const store::StepResult> result;
  bool operator==(const StoreResult& other) const;
};

/// Only nodes send these.
struct CommitOperation {
  /// Always empty.
  std::string name;
  std::shared_ptr<const commit::CommitRequest> request;
  /// Where the sending node routes it. Neither sent nor logged.
  GroupId group{};
  bool operator==(const CommitOperation& other) const;
};

struct CommitResult {
  std::shared_ptr<const commit::CommitReply> reply;
  bool operator==(const CommitResult& other) const;
};

/// A version of a key in `space`, or else a record.
struct StoreRow {
  std::string space{};
  store::VersionPtr version{};
  std::shared_ptr<const commit::Record> record{};
  bool operator==(const StoreRow& other) const;
};

/// Rows must be restored in the order of these bytes.
struct StoreRowKey {
  std::string bytes;
  auto operator<=>(const StoreRowKey&) const = default;
};

StoreRowKey key_of(const StoreRow& row);
Digest digest_of(const StoreRow& row);
/// Whether the response can hold many keys.
bool is_page(const StoreOperation& operation);
bool is_long_poll(const StoreOperation& operation);

struct StoreUsage {
  std::uint64_t keys = 0;
  /// What counts against the quota.
  std::uint64_t bytes = 0;
  /// What Retention::history_bytes limits.
  std::uint64_t history_bytes = 0;
  std::uint64_t expiring_keys = 0;
  /// Prepared transactions and pins, and the requests that wait for them.
  std::uint64_t holds = 0;
  std::uint64_t queued = 0;
  /// The part of `bytes` that need not be in memory.
  std::uint64_t evictable_bytes = 0;
  /// The share of streams in `bytes`.
  std::uint64_t stream_bytes = 0;
};

}  // namespace pawl::machine
