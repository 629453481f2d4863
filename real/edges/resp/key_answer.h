#pragma once
// Turns the outcome of a key command outside MULTI into its reply.

#include <span>
#include <string>
#include <utility>

#include "real/edges/resp/continuation.h"
#include "real/redis/key_command.h"

namespace pawl::real::resp {

/// With the current time.
StepResults results_of(std::span<const machine::StepAnswer> answers, Protocol protocol);

class KeyAnswer final : public Continuation {
 public:
  KeyAnswer(ReplyWriter reply, std::string error_for_sequence)
      : reply_(std::move(reply)), error_for_sequence_(std::move(error_for_sequence)) {}
  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) override;

 private:
  ReplyWriter reply_;
  std::string error_for_sequence_;
};

/// For a SET without options. It has no state, so all commands share one.
class SetAnswer final : public Continuation {
 public:
  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) override;
};

/// The reply to GET, whether it was a query or the only step of a transaction.
void add_get_outcome(std::string& out, const machine::Outcome& outcome, Protocol protocol);

class GetAnswer final : public Continuation {
 public:
  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) override;
};

}  // namespace pawl::real::resp
