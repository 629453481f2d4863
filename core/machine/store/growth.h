#pragma once
// What a write would add to the data that the quotas limit, judged by a leader before the write enters the
// log.

#include <cstdint>
#include <map>
#include <optional>

#include "core/machine/operation.h"
#include "core/machine/sequences/sequence_table.h"
#include "core/machine/store/key_table.h"

namespace pawl::store {

/// Follows the steps of one branch of a request.
class Growth {
 public:
  Growth(const KeyTable& keys, const machine::SequenceTable& sequences)
      : keys_(keys), sequences_(sequences) {}

  void add(const machine::StoreOperation& operation);
  /// Redis INCRBY, which adds to the key of that name if there is one.
  void add(const machine::SequenceReserve& reserve);

  /// 0 if the data is no larger after the steps. Otherwise roughly the bytes that they bring.
  std::uint64_t bytes() const { return change_ > 0 ? brought_ : 0; }

 private:
  /// A key after the steps so far. If one of them may not happen, each field covers both outcomes.
  struct Size {
    std::uint64_t value_bytes = 0;
    bool has_ttl = false;
    bool has_session = false;
    /// Null once a step may have changed the value.
    const Version* stored = nullptr;
  };
  struct Written {
    std::optional<Size> size;
    /// The most memory that the key can take now.
    std::uint64_t memory = 0;
  };

  static std::optional<Size> either(const std::optional<Size>& a, const std::optional<Size>& b);

  std::optional<Size> size_of(const KeyName& name) const;
  /// A write that may not happen frees nothing.
  void write(KeyName name, std::optional<Size> after, bool is_certain, std::uint64_t brought);
  void grow(std::uint64_t brought);

  void add(const SetKeyRequest& set);
  void add(const DeleteKeyRequest& request);
  void add(const ExtendKeyRequest& extend);
  void add(const IncrementKeyRequest& increment);
  void add(const AppendKeyRequest& append);

  const KeyTable& keys_;
  const machine::SequenceTable& sequences_;
  std::map<KeyName, Written> written_;
  std::int64_t change_ = 0;
  std::uint64_t brought_ = 0;
};

}  // namespace pawl::store
