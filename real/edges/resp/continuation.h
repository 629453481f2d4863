#pragma once
// What is made of an outcome that no Shape describes: transactions, and listings that go on by themselves.

#include <string>

#include "core/machine/operation.h"
#include "real/redis/reply.h"

namespace pawl::real::resp {

class Asks;
struct Single;

class Continuation {
 public:
  virtual ~Continuation() = default;
  /// Appends what the client is told, and returns true; or asks on, for the same answer, and returns false.
  virtual bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks,
                      std::string& out) = 0;
  /// Whether it is told NotLeader, too, instead of the client.
  virtual bool finds_the_leader() const { return false; }
};

}  // namespace pawl::real::resp
