#pragma once
// CLIENT and its subcommands.

#include <vector>

#include "real/edges/resp/asks.h"
#include "real/edges/resp/client_state.h"
#include "real/edges/resp/responder.h"
#include "real/edges/resp/turn.h"

namespace pawl::real::resp {

class ClientCommand {
 public:
  ClientCommand(Asks& asks, Responder& responder, ClientState& client, Turn& turn)
      : asks_(asks), responder_(responder), client_(client), turn_(turn) {}

  /// False means: run the command again later.
  bool run(const Command& command);

 private:
  using Run = bool (ClientCommand::*)(const Command& command);

  bool agree(const Command& /*command*/) { return responder_.say_ok(); }
  bool set_client_name(const Command& command);
  bool tell_client_name(const Command& command);
  bool tell_client_id(const Command& command);
  bool tell_no_redirection(const Command& command);
  bool turn_tracking(const Command& command);
  bool choose_caching(const Command& command);
  bool tell_tracking(const Command& command);
  bool agree_to_switch(const Command& command);
  bool may_look_at_all_clients();
  bool say_clients(const std::vector<ClientFacts>& clients);
  bool tell_own_facts(const Command& command);
  bool list_clients(const Command& command);
  bool kill_clients(const Command& command);
  bool help_with_client(const Command& command);

  Asks& asks_;
  Responder& responder_;
  ClientState& client_;
  Turn& turn_;
};

}  // namespace pawl::real::resp
