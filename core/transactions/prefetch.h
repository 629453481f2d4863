#pragma once
// Reads the keys that scripts have declared, or that the steps of a call name, with one request for each
// group. No key then costs a round trip or a change of threads. The commit validates these reads like any
// others.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/transactions/rerun.h"

namespace pawl::transactions {

/// For one run of a batch. The first read of a declared name fetches all of them. Any other request, and a
/// read that could not be fetched, goes to `backend`.
class Prefetch final : public Backend {
 public:
  Prefetch(Backend& backend, std::uint64_t groups, const Scope& scope, std::set<std::string> keys);

  machine::Outcome submit(Ask ask) override;
  std::uint64_t group_count() const override { return backend_.group_count(); }
  /// How many have gone to `backend`. The reads of one request are consistent with each other.
  std::size_t request_count() const { return request_count_; }

 private:
  store::GetKeyRequest read_of(const std::string& key) const;
  std::optional<machine::Outcome> take(const machine::Query& query);
  void fetch_keys();
  void fetch_sequences();

  Backend& backend_;
  std::uint64_t groups_;
  std::string space_;
  /// Empty once they have been fetched.
  std::set<std::string> declared_;
  std::map<std::string, machine::StoreResult> keys_;
  std::map<std::string, machine::Outcome> sequences_;
  std::size_t request_count_ = 0;
};

/// For one call of an interactive transaction. A transaction request cannot read at a snapshot, so this reads
/// the current keys on the condition that they have not changed since. If one has, they are read one by one.
class SnapshotPrefetch {
 public:
  SnapshotPrefetch() = default;
  /// `reads` are those of Optimistic::first_reads().
  explicit SnapshotPrefetch(const std::vector<machine::Query>& reads);

  /// Returns the request for further keys of the group that has just answered `done`, if there are some. That
  /// read has made sure that the group gives no later write a timestamp within the snapshot.
  std::optional<machine::Request> request_after(const machine::Query& done, std::uint64_t groups);
  void supply(const machine::Request& request, const machine::Outcome& outcome);

  /// Returns the outcome of the query if it has been fetched.
  std::optional<machine::Outcome> find(const machine::Query& query) const;
  bool is_known_as_no_sequence(const std::string& name) const { return keys_.contains({"", name}); }

 private:
  std::uint64_t snapshot_ = 0;
  /// They are sorted into groups once the number of those is known.
  std::vector<Name> unsorted_;
  std::map<GroupId, std::deque<Name>> wanted_;
  std::map<Name, std::optional<store::KeyValue>> keys_;
  std::size_t bytes_ = 0;
};

}  // namespace pawl::transactions
