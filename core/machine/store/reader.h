#pragma once
// The store's read operations and conditions, on one group's tables.

#include <expected>
#include <optional>

#include "core/machine/sequences/sequence_table.h"
#include "core/machine/store/key_table.h"

namespace pawl::store {

template <class T>
using Result = std::expected<T, Error>;

struct Reader {
  const KeyTable& keys;
  const machine::SequenceTable& sequences;
  ClusterTime now;
  /// A prepared transaction may still write at this revision of the default space, so events stop before it.
  std::uint64_t frontier = UINT64_MAX;
  /// As FormerRules::ignores_other_kind: a step of a transaction reads a sequence as a missing key.
  bool overlooks_sequences = false;
  /// Never within an entry, because the replicas keep different recent histories.
  bool uses_recent_history = false;

  /// The operation is valid and does not write.
  machine::Outcome read(const Step& step) const;
  bool holds(const KeyCompare& compare) const;

  /// The newest version of a key, with its remaining time to live.
  KeyValue entry_of(const Version& version, bool with_value = true) const;
  /// The sequence of that name in the form of a key, if there is one.
  std::optional<KeyValue> sequence_entry(std::string_view space, std::string_view name) const;
  /// The scheduled deletion of a sequence, if any.
  const Version* expiry_of(std::string_view name, std::uint64_t incarnation) const;
  SpaceReply describe(std::string_view space) const;
};

Error compacted(std::uint64_t earliest);
Error future_revision(std::uint64_t current);

}  // namespace pawl::store
