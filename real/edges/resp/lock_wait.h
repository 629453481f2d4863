#pragma once
// The commands of locks whose answers take more than a Shape.

#include <cstdint>
#include <string>
#include <utility>

#include "core/client/lock_wait.h"
#include "real/edges/resp/continuation.h"

namespace pawl::real::resp {

/// LOCK.ACQUIRE ... WAIT: takes a place in line, asks until its turn has come, and answers with a whole
/// lease.
class LockWait final : public Continuation {
 public:
  /// Of a LockAcquire.
  explicit LockWait(const machine::Request& request) : wait_(request) {}

  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) override;
  bool finds_the_leader() const override { return wait_.token() != 0; }

 private:
  /// Gives up the place if the caller has lost its right since it began to wait.
  bool is_revoked(const Single& single, Asks& asks, std::string& out) const;
  bool refused(const Error& error, const Single& single, Asks& asks, std::string& out);
  void ask_on(const Single& single, Asks& asks) const;

  client::LockWait wait_;
  /// Questions in a row that no leader answered.
  int failures_ = 0;
};

/// LOCK.INFO: of a listing by prefix, the claims on that very name.
class OneLock final : public Continuation {
 public:
  explicit OneLock(std::string name) : name_(std::move(name)) {}
  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) override;

 private:
  std::string name_;
};

}  // namespace pawl::real::resp
