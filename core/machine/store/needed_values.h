#pragma once
// Finds the evictable values whose bytes the state machine may read or copy when it applies requests. They
// must be in memory first. Values that a request only returns are not among them.

#include <cstdint>
#include <map>
#include <string>

#include "core/machine/state_machine.h"
#include "core/machine/store/version.h"

namespace pawl::store {

struct KeyRange;

class NeededValues {
 public:
  /// What a leader admits in one request, and the size at which it starts a new entry.
  static constexpr std::uint64_t kRequestBytesMax = 64U << 20U;
  static constexpr std::uint64_t kEntryBytes = 8U << 20U;

  void add(const machine::StateMachine& machine, const machine::Request& request);
  /// For the prepared transactions and queued requests, which any entry may run.
  void add_waiting(const machine::StateMachine& machine);
  void merge(const NeededValues& other);

  /// Cold or not.
  const std::map<machine::StoreRowKey, Bytes>& values() const { return values_; }
  std::uint64_t bytes() const { return bytes_; }

 private:
  void add_transaction(const KeyTable& keys, const machine::Transaction& transaction);
  void add_step(const KeyTable& keys, const Step& step);
  void add_range(const KeyTable& keys, const std::string& space, const KeyRange& range);
  void add_value(const machine::StoreRowKey& row, const Bytes& value);

  std::map<machine::StoreRowKey, Bytes> values_;
  std::uint64_t bytes_ = 0;
};

}  // namespace pawl::store
