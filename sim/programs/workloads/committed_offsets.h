#pragma once
// What the kafka workload's clients have committed, and which committed offsets a node may therefore list.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace pawl::sim::external {

/// Offsets by key.
using LogPositions = std::map<std::string, std::int64_t>;

class CommittedOffsets {
 public:
  /// A send or a poll has shown that the log has a message at this offset.
  void saw_message(const std::string& key, std::int64_t offset);
  /// Returns the number of the commit. Until it is acknowledged, it may take effect at any time or never.
  std::uint64_t begin_commit(const LogPositions& offsets);
  void acknowledge(std::uint64_t commit);

  /// Says why a consumer that starts at the listed offset would skip messages. Empty if it would not.
  std::string skip_of(const std::string& key, std::int64_t listed) const;
  /// For each key with an acknowledged commit, the lowest offset that can be its committed one by now. A node
  /// may keep the highest commit or the last.
  LogPositions lowest_current() const;

 private:
  struct Commit {
    std::int64_t offset = 0;
    /// Commits with a higher number began after this one was acknowledged.
    std::uint64_t last_concurrent = UINT64_MAX;
  };
  struct Log {
    std::optional<std::int64_t> first_message;
    std::optional<std::int64_t> highest_commit;
    /// 0: none.
    std::uint64_t newest_acknowledged = 0;
    /// By number.
    std::map<std::uint64_t, Commit> commits;
  };

  std::map<std::string, Log> logs_;
  std::uint64_t last_commit_ = 0;
};

}  // namespace pawl::sim::external
