#pragma once
// Checks the responses of one watch stream: each watch gets exactly its events, in whole revisions.

#include <map>
#include <set>
#include <string>

#include "tests/etcd_sim/history.h"

namespace pawl::etcd_sim {

class WatchCheck {
 public:
  explicit WatchCheck(const History& history) : history_(history) {}

  /// The request has a new watch ID.
  void requested(const pb::WatchCreateRequest& request) {
    watches_[request.watch_id()] = {request, history_.revision()};
  }
  void requested(const pb::WatchCancelRequest& request) { canceled_.insert(request.watch_id()); }

  /// Returns what is wrong, or an empty string.
  std::string check(const pb::WatchResponse& response);

 private:
  struct Watch {
    pb::WatchCreateRequest request;
    std::int64_t revision_at_request = 0;
    bool is_created = false;
    /// All events up to this revision have arrived.
    std::int64_t complete = 0;
    std::int64_t newest_event = 0;
  };

  std::vector<pb::Event> events_until(const Watch& watch, std::int64_t revision) const;
  std::string check_progress(std::int64_t revision) const;

  const History& history_;
  std::map<std::int64_t, Watch> watches_;
  std::set<std::int64_t> canceled_;
};

}  // namespace pawl::etcd_sim
