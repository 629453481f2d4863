#pragma once
// Lets a connection with expensive commands yield to the other connections.

#include <utility>

#include "real/edges/resp/responder.h"

namespace pawl::real::resp {

class Turn {
 public:
  explicit Turn(Responder& responder) : responder_(responder) {}

  /// Stops the connection until grant(). Returns false, which a command handler returns to run again.
  bool wait() {
    is_wanted_ = true;
    responder_.touch();
    return false;
  }
  bool is_wanted() const { return is_wanted_; }
  void grant() { is_granted_ = std::exchange(is_wanted_, false) || is_granted_; }
  /// Uses up a granted turn; false if there is none.
  bool take() { return std::exchange(is_granted_, false); }

 private:
  Responder& responder_;
  bool is_wanted_ = false;
  bool is_granted_ = false;
};

}  // namespace pawl::real::resp
