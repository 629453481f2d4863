#pragma once
// CLIENT TRACKING for one connection. A server may say at any time that a name is no longer to be cached;
// this one says so behind each answer that tells of it. So no client keeps what may be stale, and no node has
// to know who read what. Pure.

#include <cstdint>
#include <string>

#include "real/redis/parser.h"
#include "real/redis/reply.h"

namespace pawl::real::resp {

class Tracking {
 public:
  bool is_on() const { return mode_ != Mode::Off; }

  /// These append the answer to their subcommand of CLIENT; its number of words has been looked at.
  void turn(std::string& out, const Command& command, Protocol protocol);
  void choose_caching(std::string& out, const Command& command);
  void add_facts(std::string& out, Protocol protocol) const;

  /// What is to follow on the answer to a command that was taken, not queued; mostly nothing.
  std::string push_behind(const Command& command);

 private:
  enum class Mode : std::uint8_t { Off, All, OptIn, OptOut };

  Mode mode_ = Mode::Off;
  /// CLIENT CACHING was said: the next command is the exception.
  bool has_exception_ = false;
  /// Only to be told: nothing is pushed because of a change, whoever made it.
  bool has_no_loop_ = false;
};

}  // namespace pawl::real::resp
