#pragma once
// Builds one page of a scan from stored pages and a transaction's own writes.

#include <map>
#include <optional>
#include <string>

#include "core/machine/store/operations.h"

namespace pawl::transactions {

class MergedScan {
 public:
  /// The written keys of the range; no entry for a deletion.
  using Overlay = std::map<std::string, std::optional<store::KeyValue>>;

  /// The request's limit may exceed that of a stored page.
  MergedScan(store::ScanKeysRequest request, Overlay overlay);

  /// The most entries of a page.
  static std::uint32_t limit_of(const store::ScanKeysRequest& request);

  bool is_complete() const { return is_complete_; }
  store::ScanKeysRequest next_request() const;
  /// Takes the response to next_request(). Returns the range on which the result now also depends.
  store::KeyCompare add_page(const store::ScanKeysReply& page);
  const store::ScanKeysReply& reply() const { return reply_; }

 private:
  void add_entry(store::KeyValue entry);
  /// With own writes in the range, only reading all of it gives the count.
  bool counts_entries() const { return request_.count && !overlay_.empty(); }

  /// Its `start` advances with each page.
  store::ScanKeysRequest request_;
  Overlay overlay_;
  store::ScanKeysReply reply_;
  std::size_t bytes_ = 0;
  bool is_complete_ = false;
};

}  // namespace pawl::transactions
