#pragma once
// Which servers lead, as far as their hints, logs and probes tell, and how often another one has taken over.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace pawl::sim::external {

/// Servers are given by their indexes. Those with the same `group` form one cluster, which has one leader.
class LeaderWatch {
 public:
  /// `is_after_start` is false until the faults begin, because the first elections are no failovers.
  void on_lead(const std::string& group, std::uint32_t server, bool is_after_start);
  /// It does not lead, whether or not it did.
  void on_resign(std::uint32_t server);

  /// The server's hints say that it leads this term of its block. Returns the first server that said so.
  std::uint32_t first_leader_of(const std::string& block, std::uint64_t term, std::uint32_t server) {
    return leaders_by_term_.try_emplace({block, term}, server).first->second;
  }

  /// At most one of each group.
  std::vector<std::uint32_t> leaders() const;
  bool has_seen_leader() const { return !groups_.empty(); }
  bool has_seen_leader_of(const std::string& group) const { return groups_.contains(group); }
  std::uint64_t failover_count() const { return failover_count_; }

 private:
  struct Latest {
    std::uint32_t server = 0;
    bool still_leads = false;
  };

  std::map<std::string, Latest> groups_;
  std::map<std::pair<std::string, std::uint64_t>, std::uint32_t> leaders_by_term_;
  std::uint64_t failover_count_ = 0;
};

}  // namespace pawl::sim::external
