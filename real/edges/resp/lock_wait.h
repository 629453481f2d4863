#pragma once
// The commands of locks whose answers take more than a Shape.

#include <cstdint>
#include <string>
#include <utility>

#include "real/edges/resp/continuation.h"

namespace pawl::real::resp {

/// LOCK.ACQUIRE ... WAIT: takes a place in line, asks until its turn has come, and answers with a whole
/// lease.
class LockWait final : public Continuation {
 public:
  /// Of a LockAcquire.
  explicit LockWait(const machine::Request& request);

  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) override;
  bool finds_the_leader() const override { return token_ != 0; }

 private:
  /// Gives up the place if the caller has lost its right since it began to wait.
  bool is_revoked(const Single& single, Asks& asks, std::string& out) const;
  bool refused(const Error& error, const Single& single, Asks& asks, std::string& out);
  void ask_on(const Single& single, Asks& asks) const;

  std::string name_;
  Duration lease_;
  /// What is answered under a key may have been true long ago.
  bool has_key_;
  /// 0: it has no place yet.
  std::uint64_t token_ = 0;
  bool is_turn_ = false;
  /// It was queued after this command began, so no earlier one can have told the client that it holds the
  /// lock.
  bool has_waited_ = false;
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
