#pragma once
// Chooses the next page of etcd's keys so that it has a few megabytes and takes a few seconds.
//
// etcd limits a page only by its number of keys, and builds all of it in memory. Keys in one directory tend
// to have values of one size. So a page of many keys stays within the directory of the previous one, and the
// next directory begins with few.

#include <cstdint>
#include <string>

#include "real/cli/etcd/support.h"

namespace pawl::real::cli::etcd_import {

struct Page {
  pb::RangeResponse response;
  /// The first key of the next page; empty after the last.
  std::string next;
  /// About how many keys there are from this page's start on.
  std::uint64_t keys_left = 0;
};

class PagePlanner {
 public:
  static constexpr std::int64_t kPageBytes = 4 << 20;

  /// Sets the key, the end and the limit.
  void plan(const std::string& start, pb::RangeRequest& request);
  /// The planned page was too large or too slow. False if it had only one key.
  bool shrink();
  Page finish(pb::RangeResponse response, Duration elapsed);

 private:
  std::int64_t limit_ = 8;
  /// The end of the previous page's directory; empty if it has none.
  std::string directory_end_;
  /// The end of the planned page; empty if it has none.
  std::string end_;
  std::string expected_start_;
  std::uint64_t keys_left_ = 0;
};

}  // namespace pawl::real::cli::etcd_import
