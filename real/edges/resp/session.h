#pragma once
// One client's conversation in the Redis protocol, without its socket: bytes in, answers in order out.
// Belongs to the loop's thread.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "real/edges/resp/client_state.h"
#include "real/edges/resp/pipeline.h"
#include "real/edges/resp/responder.h"
#include "real/edges/resp/server_commands.h"
#include "real/edges/resp/subscriptions.h"
#include "real/edges/resp/transaction_commands.h"
#include "real/edges/resp/turn.h"
#include "real/net/wrong_port.h"
#include "real/redis/commands.h"

namespace pawl::real::resp {

enum class Progress : std::uint8_t {
  NeedsBytes,    ///< what is left of the bytes, if anything, is the beginning of a command, or the next bite
  NeedsAnswers,  ///< go on when answers have come or the output has gone out
  Closing,       ///< take no more bytes; close once all answers have gone out
};

struct Consumed {
  std::size_t bytes = 0;
  Progress progress = Progress::NeedsBytes;
};

/// Reads commands and dispatches each to the component that owns its state.
class Session {
 public:
  /// Of a long pipeline so much is taken before it is the next one's turn: some four hundred commands.
  static constexpr std::size_t kBiteBytes = 16U << 10U;

  /// Answers are appended to `out`. It and `owner` must live until close().
  Session(Asks& asks, std::uint64_t id, std::string& out, Touched& owner);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  /// Takes commands from the beginning of `bytes` as far as it can now, and begins none behind a bite.
  Consumed consume(std::string_view bytes);
  /// Goes on with work that waits for neither bytes nor answers. Call it whenever the owner was touched.
  void resume();
  /// There is no room for the rest of the command that `bytes` begin: it is refused, and will be skipped.
  void refuse_for_room(std::string_view bytes);
  /// Tells of another leader, if the client has subscribed to that; each text is a message.
  void switch_master(std::span<const std::string> texts) { subscriptions_.switch_master(texts); }
  /// Tells the client what is wrong and ends the conversation.
  void refuse(std::string_view problem);

  Responder& responder() { return *responder_; }
  Turn& turn() { return turn_; }
  TransactionCommands& transactions() { return transactions_; }
  const Subscriptions& subscriptions() const { return subscriptions_; }
  const Pipeline& pipeline() const { return pipeline_; }

  /// Commands whose answers are not yet in the output.
  std::size_t waiting_count() const { return responder_->answers().waiting_count(); }
  /// Beside the output: queued commands, and answers that wait for others.
  std::size_t request_bytes() const {
    return subscriptions_.held_bytes() + transactions_.held_bytes() + scripts_.queue().held_bytes();
  }
  std::size_t response_bytes() const { return responder_->answers().waiting_bytes(); }
  std::size_t held_bytes() const { return request_bytes() + response_bytes(); }
  ClientFacts facts() const;

 private:
  /// Takes one command from the beginning of `bytes`, or skips some. Without bytes: why not.
  Consumed take(std::string_view bytes);
  Consumed skip(std::string_view bytes);
  Consumed refuse_grpc(std::string_view bytes);
  void leave_out(const Command& command, std::string_view problem);

  /// False, here and below: not now; the command is to be looked at again.
  bool run(const Command& command);
  bool run_key_command(const Command& command, const CommandFacts& facts);
  bool run_own(const Command& command, const CommandFacts& facts);
  bool dispatch_own(const Command& command, std::string_view name);
  bool ping(const Command& command);
  bool reset();

  Asks& asks_;
  std::shared_ptr<Responder> responder_;
  ClientState client_;
  Turn turn_{*responder_};
  Pipeline pipeline_{asks_, *responder_};
  ScriptCommands scripts_{asks_, *responder_, pipeline_};
  TransactionCommands transactions_{asks_, *responder_, pipeline_, scripts_};
  Subscriptions subscriptions_{*responder_, asks_};
  ServerCommands server_{asks_, *responder_, pipeline_};
  /// Fewer bytes hold no whole command.
  std::size_t wanted_bytes_ = 0;
  /// The command that comes is long, and not read again while something is under way.
  bool has_long_command_ = false;
  /// Of a command that was refused for its size.
  std::optional<Skipper> skipper_;
  /// Set if the client speaks HTTP/2.
  std::unique_ptr<WrongPort> wrong_port_;
  /// What the commands took that it has answered itself, in this call of consume().
  Duration own_work_;
};

}  // namespace pawl::real::resp
