#pragma once
// Submits the requests of one connection so that each command sees the earlier ones.
//
// Writes keep their order in the log. A read that follows pending writes, or has a write behind it in the
// received bytes, goes through the log with them; other reads write nothing.
// A request over several groups has no place in one log, so it runs alone.
//
// The node keeps the reads of a connection in order (core/node/pipelines.h). It cannot do that for a request
// that serves many connections, so GETs share one only if their connection has no other read pending.

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "real/edges/resp/asks.h"
#include "real/edges/resp/responder.h"
#include "real/redis/key_command.h"
#include "real/redis/sequence_command.h"

namespace pawl::machine {
struct PlainSet;
}

namespace pawl::real::resp {

struct SubmitOptions {
  /// Writing the reply is expensive, so few such commands may be pending.
  bool is_slow = false;
  /// A transaction that only reads needs no log entry if it runs alone.
  bool may_skip_log = false;
};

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

  /// The fast paths of INCR and GET, which are combined across connections. They require
  /// is_sequence_name(name), and `by` from 1 to kCombinedCountMax.
  bool run_increment(std::string_view name, std::int64_t by);
  bool run_look(std::string_view name);
  /// SET without options, which needs no plan.
  bool run_set(const machine::PlainSet& set);
  bool ask(SequenceCommand command);
  bool ask(KeyCommand command);
  /// Moves from `content` unless it returns false.
  bool submit(node::Ask& content, std::shared_ptr<Continuation> then, SubmitOptions options = {});
  bool list(std::shared_ptr<Continuation> then, machine::Query first);
  /// Begins a command that runs alone, with a query. `then` may go on to write.
  bool ask_alone(std::shared_ptr<Continuation> then, machine::Query first);
  /// Begins a command that the caller runs and settles. The caller also keeps later ones from overtaking it.
  AnswerNumber expect_change();

 private:
  /// The pending requests are all of one kind.
  enum class Kind : std::uint8_t {
    Change,
    /// Reads with a request each.
    Look,
    /// GETs in batches of this connection alone.
    PipelinedGets,
    /// GETs in requests that other connections share.
    SharedGets,
  };

  bool is_change_ahead();
  Kind kind_of_read();
  bool may_look();
  /// How a GET that needs no log entry is sent; none if it has to wait. `group` is Asks::batch_group().
  std::optional<Kind> kind_of_get(std::optional<GroupId> group);
  bool spans_groups(const node::Ask& content) const;
  void add_pending(Kind kind, std::size_t reserved_bytes);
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
  /// The size of the largest recent write, which the local replica may not show yet.
  std::size_t written_bytes_ = 0;
  Kind asked_kind_ = Kind::Change;
  /// GetBatches::generation() of the pending SharedGets; zero if they are not in a batch.
  std::uint64_t shared_generation_ = 0;
  /// A GET had to wait for shared ones, so the client is one that does not wait for its responses.
  bool has_waited_for_shared_ = false;
  /// The last is_change_ahead() met a read other than GET.
  bool is_other_read_ahead_ = false;
  bool is_blocked_ = false;
};

}  // namespace pawl::real::resp
