#pragma once
// Submits the requests of one connection so that each command sees the earlier ones.
//
// Writes keep their order in the log. A read that follows pending writes, or has a write behind it in the
// received bytes, goes through the log with them; other reads query the leader without writing anything.

#include <cstdint>
#include <memory>
#include <string_view>

#include "real/edges/resp/asks.h"
#include "real/edges/resp/responder.h"
#include "real/edges/resp/sequence_command.h"

namespace pawl::real::resp {

inline bool is_sound_name(std::string_view name) { return !name.empty() && name.size() <= kNameBytesMax; }

/// A method that returns false has done nothing: call it again when responses have arrived.
class Pipeline {
 public:
  static constexpr std::size_t kPendingMax = 8192;

  Pipeline(Asks& asks, Responder& responder) : asks_(asks), responder_(responder) {}

  /// Begins a command; `ahead` was received behind it.
  void begin_command(std::string_view ahead) {
    ahead_ = ahead;
    is_blocked_ = false;
  }
  /// Whether the last command must finish before the next one begins.
  bool is_blocked() const { return is_blocked_ && responder_.pending_count() > 0; }
  bool awaits_change() const { return responder_.pending_count() > 0 && asked_kind_ == Kind::Change; }
  bool may_change();

  /// The fast paths of INCR and GET, which are combined across connections.
  bool run_increment(std::string_view name, std::int64_t by);
  bool run_look(std::string_view name);
  bool ask(SequenceCommand command);
  /// Requires may_change().
  bool ask_transaction(machine::Request whole, std::shared_ptr<Continuation> then);
  bool list(std::shared_ptr<Continuation> then, machine::Query first);

 private:
  /// The pending requests are all of one kind.
  enum class Kind : std::uint8_t { Change, Look };

  bool is_change_ahead();
  bool ask_looks(SequenceCommand command);
  bool ask_parts(SequenceCommand command);
  bool ask_together(SequenceCommand command);
  node::WhenNotLeader when_not_leader() const {
    return responder_.wants_redirect() ? node::WhenNotLeader::Redirect : node::WhenNotLeader::Forward;
  }

  Asks& asks_;
  Responder& responder_;
  std::string_view ahead_;
  /// Consecutive searches of `ahead_` that found no write.
  int vain_looks_ahead_ = 0;
  Kind asked_kind_ = Kind::Change;
  bool is_blocked_ = false;
};

}  // namespace pawl::real::resp
