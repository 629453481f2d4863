#include "core/transactions/merged_scan.h"

#include <algorithm>
#include <utility>

namespace pawl::transactions {

MergedScan::MergedScan(store::ScanKeysRequest request, Overlay overlay)
    : request_(std::move(request)), overlay_(std::move(overlay)) {
  request_.limit = limit_of(request_);
}

std::uint32_t MergedScan::limit_of(const store::ScanKeysRequest& request) {
  return request.limit != 0 ? request.limit : static_cast<std::uint32_t>(store::kPageKeys.value());
}

store::ScanKeysRequest MergedScan::next_request() const {
  constexpr std::size_t kPageKeysMax = 10'000;
  const bool only_counts = !reply_.next.empty();
  const std::size_t wanted = request_.limit - reply_.entries.size() + overlay_.size();
  store::ScanKeysRequest next = request_;
  next.limit = static_cast<std::uint32_t>(only_counts ? kPageKeysMax : std::min(wanted, kPageKeysMax));
  next.omit_values = request_.omit_values || only_counts;
  next.count = request_.count && !counts_entries() && reply_.count == 0;
  return next;
}

store::KeyCompare MergedScan::add_page(const store::ScanKeysReply& page) {
  Overlay merged(
      overlay_.lower_bound(request_.start),
      page.next.empty() ? overlay_.end() : overlay_.lower_bound(std::max(page.next, request_.start)));
  for (const store::KeyValue& entry : page.entries) merged.try_emplace(entry.key, entry);
  for (auto& [key, entry] : merged)
    if (entry) add_entry(*std::move(entry));
  reply_.count += page.count;
  if (reply_.next.empty() && reply_.entries.size() == request_.limit && !overlay_.contains(page.next))
    reply_.next = page.next;
  is_complete_ = page.next.empty() || (!reply_.next.empty() && !counts_entries());

  store::KeyCompare range{
      .space = request_.space, .prefix = request_.prefix, .start = request_.start, .end = request_.end};
  // The response also reveals that the key `next` exists.
  const std::string& last = reply_.next.empty() ? page.next : reply_.next;
  if (!request_.count && !last.empty()) range.end = last + '\0';
  request_.start = page.next;
  return range;
}

void MergedScan::add_entry(store::KeyValue entry) {
  if (counts_entries()) ++reply_.count;
  if (!reply_.next.empty()) return;
  entry.ttl_ms = 0;
  if (request_.omit_values) entry.value = {};
  bytes_ += encoded_size(entry);
  if (store::is_page_full(request_, reply_.entries.size(), bytes_))
    reply_.next = entry.key;
  else
    reply_.entries.push_back(std::move(entry));
}

}  // namespace pawl::transactions
