#pragma once
// The places in lock wait queues that end with one connection.

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "real/edges/resp/left_lines.h"

namespace pawl::real::resp {

class LockPlaces {
 public:
  explicit LockPlaces(LeftLines& left) : left_(left) {}

  bool empty() const { return places_.empty(); }
  /// Records a response about a lock; `line` is Single::line.
  void update(const std::string& line, const machine::Answer& answer);
  void leave_all();
  /// Also leaves the places that later responses report.
  void close() {
    is_closed_ = true;
    leave_all();
  }

 private:
  LeftLines& left_;
  /// Tokens and locks. Two groups may issue the same token.
  std::set<std::pair<std::uint64_t, std::string>> places_;
  bool is_closed_ = false;
};

}  // namespace pawl::real::resp
