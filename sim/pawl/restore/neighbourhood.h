#pragma once
// Processes of several clusters on a few machines. They run core/identity as real/peers does, and exchange
// nothing but handshakes. Time here is separate from the simulated cluster's.

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/base/choices.h"
#include "core/identity/acquaintances.h"

namespace pawl::sim {

class Neighbourhood {
 public:
  static constexpr std::uint64_t kSpellings = 3;
  /// All spellings of a machine's address resolve to one number.
  static Address address_of(std::uint64_t machine, std::uint64_t spelling);

  explicit Neighbourhood(Choices& choices) : choices_(&choices) {}

  /// What a process starts from.
  struct Setup {
    identity::KnownCluster known;
    identity::Bootstrap bootstrap = identity::Bootstrap::AfterInit;
    /// Those in the node's log; none if it has no log.
    std::optional<raft::Configuration> members{};
  };
  /// A paused process does nothing, but its connections stay open. An isolated one runs without any.
  enum class State : std::uint8_t { Running, Paused, Isolated };

  void start(std::uint64_t machine, Setup setup);
  void stop(std::uint64_t machine);
  /// Starts the machine's process again on what it has stored.
  void restart(std::uint64_t machine);
  void set_state(std::uint64_t machine, State state);
  /// `pawl init` at that machine. Returns whether the node takes the order.
  bool initialize(std::uint64_t machine, bool is_forced, const std::string& admin);
  /// One call of `pawl takeover` at that machine.
  std::expected<void, identity::TakeoverRefusal> take_over(std::uint64_t machine,
                                                           const identity::TakeoverOrder& order);
  /// Calls `check` after each step, and returns its first result that is not empty.
  std::string run(Duration duration, const std::function<std::string()>& check);

  /// Null if no process runs there.
  const identity::Acquaintances* at(std::uint64_t machine) const;

 private:
  struct Link {
    /// Zero while it is closed.
    identity::Connection connection{};
    wire::Greeting told{};
    /// Between two attempts.
    Duration pause{};
    Duration next_attempt{};
  };
  struct Process {
    Setup setup;
    identity::Acquaintances others;
    State state = State::Running;
    /// By machine.
    std::map<std::uint64_t, Link> links{};
    Duration started_at{};
    std::map<identity::TakeoverLink, Link> takeover_links{};
  };

  void call(std::uint64_t machine, Process& process, NodeId node, const Address& address);
  void call_for_takeover(std::uint64_t machine, Process& process);
  /// Returns whether the time for another attempt has come, or the link is open.
  bool is_due(Link& link);
  void greet(std::uint64_t machine, std::uint64_t target, Link& link, const wire::Greeting& greeting);
  void close(std::uint64_t target, Link& link);
  void disconnect(std::uint64_t machine);

  Choices* choices_;
  Duration now_;
  std::uint64_t lives_ = 0;
  identity::Connection last_connection_;
  std::map<std::uint64_t, Process> processes_;
};

}  // namespace pawl::sim
