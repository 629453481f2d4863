#pragma once
// The numbers of all kinds of objects and of requests where they are hashed. What is hashed lives on disks
// and is compared between versions: a number is never used again.

#include <cstdint>

#include "core/base/digest.h"

namespace pawl::machine {

/// The first field of every row's hash, so that rows of different kinds never share one.
enum class RowKind : std::uint64_t {
  Sequence = 1,
  Request = 2,
  Head = 3,
  Lock = 4,
  RootExpired = 5,
  Root = 6,
  KeyVersion = 7,
  StoreRecord = 8
};

/// The same for what a request asks for.
enum class RequestKind : std::uint64_t {
  Create = 1,
  Reserve = 2,
  Delete = 3,
  Alter = 4,
  Transaction = 5,
  Get = 6,
  LockAcquire = 7,
  LockRenew = 8,
  LockRelease = 9,
  ComparingTransaction = 10,
  Store = 11,
  Commit = 12,
  Receipt = 13
};

template <class Kind>
Hasher begin_hash(Kind kind) {
  Hasher hasher;
  hasher.add(static_cast<std::uint64_t>(kind));
  return hasher;
}

}  // namespace pawl::machine
