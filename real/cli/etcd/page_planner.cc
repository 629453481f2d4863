#include "real/cli/etcd/page_planner.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <utility>

#include "core/machine/store/operations.h"

namespace pawl::real::cli::etcd_import {
namespace {

constexpr Duration kPageTime = seconds(4);
constexpr std::int64_t kPageGrowth = 4;
/// For a page that may enter another directory. etcd counts all keys up to a page's end, so these are slow.
constexpr std::int64_t kOpenPageKeys = 64;
constexpr std::int64_t kDirectoryPageKeysMax = 10'000;
constexpr std::int64_t kFlatPageKeysMax = 1024;
constexpr int kRecentEntries = 8;

/// What both keys begin with, up to the last separator, such as a slash.
std::string common_directory(const std::string& first, const std::string& last) {
  std::string shared(first.begin(), std::ranges::mismatch(first, last).in1);
  while (!shared.empty() && absl::ascii_isalnum(static_cast<unsigned char>(shared.back()))) shared.pop_back();
  return shared;
}

/// The last entries say more about the next ones than the average does.
std::int64_t expected_entry_bytes(const pb::RangeResponse& page) {
  const auto average = static_cast<std::int64_t>(page.ByteSizeLong()) / page.kvs_size();
  const int recent = std::min(page.kvs_size(), kRecentEntries);
  std::size_t bytes = 0;
  for (int at = page.kvs_size() - recent; at < page.kvs_size(); ++at) bytes += page.kvs(at).ByteSizeLong();
  return std::max(average, static_cast<std::int64_t>(bytes) / recent) + 1;
}

}  // namespace

void PagePlanner::plan(const std::string& start, pb::RangeRequest& request) {
  if (start != std::exchange(expected_start_, start) || start.empty()) {
    directory_end_.clear();
    limit_ = std::min(limit_, kOpenPageKeys);
  }
  end_ = limit_ > kOpenPageKeys ? directory_end_ : "";
  request.set_key(start.empty() ? std::string(1, '\0') : start);
  request.set_range_end(end_.empty() ? std::string(1, '\0') : end_);
  request.set_limit(limit_);
}

bool PagePlanner::shrink() { return std::exchange(limit_, std::max<std::int64_t>(limit_ / 16, 1)) > 1; }

Page PagePlanner::finish(pb::RangeResponse response, Duration elapsed) {
  const auto count = static_cast<std::uint64_t>(response.count());
  Page page{.response = std::move(response),
            .next = end_,
            .keys_left = end_.empty() ? count : std::max(keys_left_, count)};
  const auto& entries = page.response.kvs();
  keys_left_ = page.keys_left - std::min(page.keys_left, static_cast<std::uint64_t>(entries.size()));
  if (page.response.more() && !entries.empty()) {
    page.next = entries.rbegin()->key() + '\0';
    directory_end_ =
        store::range_of(common_directory(entries.begin()->key(), entries.rbegin()->key()), "", "").end;
    const std::int64_t by_time = entries.size() * kPageTime.ns / std::max<std::int64_t>(elapsed.ns, 1);
    const std::int64_t by_bytes = kPageBytes / expected_entry_bytes(page.response);
    const std::int64_t most = directory_end_.empty() ? kFlatPageKeysMax : kDirectoryPageKeysMax;
    limit_ = std::max<std::int64_t>(std::min({by_time, by_bytes, kPageGrowth * limit_, most}), 1);
  } else {
    directory_end_.clear();
    limit_ = std::min(limit_, kOpenPageKeys);
  }
  expected_start_ = page.next;
  return page;
}

}  // namespace pawl::real::cli::etcd_import
