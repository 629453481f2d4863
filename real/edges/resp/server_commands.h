#pragma once
// The commands that describe the node and the cluster, or list or flush a database.

#include <string_view>

#include "real/edges/resp/asks.h"
#include "real/edges/resp/pipeline.h"
#include "real/edges/resp/responder.h"

namespace pawl::real::resp {

class ServerCommands {
 public:
  ServerCommands(Asks& asks, Responder& responder, Pipeline& pipeline)
      : asks_(asks), responder_(responder), pipeline_(pipeline) {}

  /// `name` is the command's name in the table. False means: run the command again later.
  bool run(std::string_view name, const Command& command);

 private:
  bool info(const Command& command);
  bool config(const Command& command);
  bool command_table(const Command& command);
  bool time(const Command& command);
  bool role(const Command& command);
  bool topology(const Command& command);
  bool waits_for_leaders(const NodeStatus& status);
  bool count_names(const Command& command);
  bool flush(const Command& command);
  bool scan(const Command& command);
  bool keys(const Command& command);
  bool names_in_slot(const Command& command);

  Asks& asks_;
  Responder& responder_;
  Pipeline& pipeline_;
  /// The current command waits for an election until then.
  Instant leaders_awaited_until_ = kNever;
};

}  // namespace pawl::real::resp
