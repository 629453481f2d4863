#pragma once
// A node's side of Backups.ReadLog. The serving loop only collects pointers to entries, and another thread
// encodes them.

#include <vector>

#include "core/node/node.h"
#include "core/wire/backup.pb.h"

namespace pawl::recovery {

struct LogExcerpt {
  /// Without the entries, and without what only they can tell.
  v1::GroupLog log;
  std::vector<raft::Entry> entries;
};

/// Does a bounded amount of work. The request names only groups that exist.
std::vector<LogExcerpt> collect_logs(const v1::ReadLogRequest& request, const node::Node& node, Now now);

v1::ReadLogReply encode_logs(const v1::ReadLogRequest& request, std::vector<LogExcerpt> excerpts);

}  // namespace pawl::recovery
