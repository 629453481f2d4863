#include "real/cli/etcd/size_check.h"

#include <algorithm>
#include <map>

#include "core/machine/store/cold_value.h"
#include "core/machine/store/space.h"
#include "real/base/store_limits.h"
#include "real/cli/discovery.h"

namespace pawl::real::cli::etcd_import {
namespace {

constexpr std::uint64_t kProblemsShownMax = 10;
/// Upper bounds of what a value that is not in memory, and a lease, count for.
constexpr std::uint64_t kColdValueBytes = 128;
constexpr std::uint64_t kLeaseBytes = 480;

struct Need {
  const char* flag;
  std::uint64_t bytes = 0;
};

std::uint64_t mebibytes(std::uint64_t bytes) { return (bytes + (1U << 20U) - 1) >> 20U; }

/// The first node that lacks room, for each limit.
std::vector<std::string> quota_problems(const Flags& flags, const std::map<std::string_view, Need>& needs,
                                        std::uint64_t cold_bytes) {
  std::map<std::string, std::string> problems;
  for (const NodeAnswer& node :
       Discovery(flags.endpoints)
           .collect(Discovery::Goal::AllMembers, std::min(flags.timeout, seconds(2)), {})) {
    for (const v1::Fill& fill : node.status.fills()) {
      const auto need = needs.find(fill.name());
      if (need == needs.end() || fill.max() == 0) continue;
      std::uint64_t bytes = need->second.bytes;
      // Values that the cache has no room for stay on disk.
      if (fill.name() == kMemoryQuotaLimit)
        bytes -= std::min(bytes, cold_bytes - std::min(cold_bytes, node.status.cache_room_bytes()));
      if (fill.used() + bytes > fill.max())
        problems.emplace(
            fill.name(),
            fmt::format("the data needs {} MiB, and node {} has {} MiB left; raise {}", mebibytes(bytes),
                        node.endpoint, (fill.max() - std::min(fill.used(), fill.max())) >> 20U,
                        need->second.flag));
    }
  }
  std::vector<std::string> texts;
  for (auto& [limit, text] : problems) texts.push_back(std::move(text));
  return texts;
}

}  // namespace

Sizes check_sizes(Source& source, const Flags& flags, std::uint64_t imported_bytes) {
  Sizes sizes;
  std::vector<std::string> problems;
  std::uint64_t too_large = 0;
  std::uint64_t bytes = 0;
  std::uint64_t cold_bytes = 0;
  ProgressLine line;
  std::string start;
  do {
    const Page page = *source.page(start, 0);
    line.show("checked the sizes of {} of {} keys", sizes.keys, sizes.keys + page.keys_left);
    for (const pb::KeyValue& entry : page.response.kvs()) {
      const std::size_t size = entry.value().size();
      ++sizes.keys;
      sizes.payload_bytes += entry.key().size() + size;
      bytes += store::key_memory(entry.key().size(), size, entry.lease() != 0);
      if (size > store::kSmallValueBytesMax) cold_bytes += size - kColdValueBytes;
      if (std::string problem = size_problem(entry); !problem.empty() && ++too_large <= kProblemsShownMax)
        problems.push_back(std::move(problem));
    }
    start = page.next;
  } while (!start.empty());
  if (too_large > kProblemsShownMax)
    problems.push_back(fmt::format("{} more keys are too large", too_large - kProblemsShownMax));
  sizes.leases = source.lease_ids().size();
  bytes -= std::min(bytes, imported_bytes);
  const std::map<std::string_view, Need> needs{
      {kMemoryQuotaLimit, {"--quota-mb", bytes}},
      {kDiskQuotaLimit, {"--disk-quota-mb, or enlarge the volume", bytes}},
      {"lock_bytes", {"--quota-mb, of which leases get a quarter", sizes.leases * kLeaseBytes}}};
  std::ranges::move(quota_problems(flags, needs, cold_bytes), std::back_inserter(problems));
  if (problems.empty()) return sizes;
  throw Failure{
      {too_large > 0 ? ErrorCode::InvalidArgument : ErrorCode::QuotaExceeded,
       fmt::format("etcd's data does not fit, and nothing was changed:\n  {}", fmt::join(problems, "\n  "))}};
}

}  // namespace pawl::real::cli::etcd_import
