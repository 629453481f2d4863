#pragma once
// Places in line for locks whose connections are gone. Nobody will come back to them, and whoever stands
// behind would wait a whole lease for a dead holder: so they are given up, also over a change of leader.
// Belongs to the loop's thread.

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "real/edges/resp/node_side.h"

namespace pawl::real::resp {

class LeftLines final : public Asker {
 public:
  explicit LeftLines(NodeSide& node) : node_(node) {}

  /// Without `only_in_line`, the lock is also released if it has been granted meanwhile.
  void leave(std::string lock, std::uint64_t token, bool only_in_line = true) {
    Place& place = places_[++newest_];
    place.release = {.name = std::move(lock), .token = token, .only_in_line = only_in_line};
    ask(newest_, place);
  }
  /// Those that were not taken. To be called now and then, unless is_done().
  void ask_again() {
    for (auto& [number, place] : places_)
      if (!place.is_asked) ask(number, place);
  }
  bool is_done() const { return places_.empty(); }

  void answered(std::uint64_t number, machine::Outcome&& outcome, NodeId /*leader*/) override {
    Place& place = places_.at(number);
    place.is_asked = false;
    if (outcome || outcome.error().code == ErrorCode::Fenced || --place.tries_left == 0)
      places_.erase(number);
  }

 private:
  struct Place {
    /// It harms nobody when it is done twice.
    machine::LockRelease release;
    /// Then the place ends in its own time.
    int tries_left = 20;
    bool is_asked = false;
  };

  void ask(std::uint64_t number, Place& place) {
    place.is_asked = true;
    node_.ask({this, number}, machine::Request{.key = {}, .operation = place.release},
              node::WhenNotLeader::Forward, {});
  }

  NodeSide& node_;
  std::uint64_t newest_ = 0;
  std::map<std::uint64_t, Place> places_;
};

}  // namespace pawl::real::resp
