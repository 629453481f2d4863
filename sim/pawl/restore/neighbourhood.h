#pragma once
// Processes of several clusters on a few machines. They run core/identity as real/peers does, and exchange
// nothing but handshakes. Time here is separate from the simulated cluster's.

#include <cstdint>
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

  /// `members` are those in the node's log; none if it has no log.
  void start(std::uint64_t machine, identity::Membership membership,
             const std::optional<raft::Configuration>& members);
  void stop(std::uint64_t machine);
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
    identity::Acquaintances others;
    /// By machine.
    std::map<std::uint64_t, Link> links{};
    std::optional<identity::ListeningPeriod> timed{};
    Duration listens_until{};
  };

  void call(std::uint64_t machine, Process& process, NodeId node, const Address& address);
  void close(std::uint64_t target, Link& link);
  void keep_time(Process& process) const;

  Choices* choices_;
  Duration now_;
  std::uint64_t lives_ = 0;
  identity::Connection last_connection_;
  std::map<std::uint64_t, Process> processes_;
};

}  // namespace pawl::sim
