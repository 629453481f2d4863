#pragma once
// Reads the names that the scripts of a batch have declared in parallel, so that the scripts do not wait for
// a round trip each. The commit validates these reads like any others.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/transactions/rerun.h"

namespace pawl::transactions {

/// For one run of a batch. The first read of a declared name fetches all of them. Any other request, and a
/// read that could not be fetched, goes to `backend`.
class Prefetch final : public Backend {
 public:
  Prefetch(Backend& backend, std::uint64_t groups, std::string space, std::set<std::string> keys);

  machine::Outcome submit(Ask ask) override;
  std::uint64_t group_count() const override { return backend_.group_count(); }

 private:
  store::GetKeyRequest read_of(const std::string& key) const;
  std::optional<machine::Outcome> take(const machine::Query& query);
  void fetch_keys();
  void fetch_sequences();

  Backend& backend_;
  std::uint64_t groups_;
  std::string space_;
  /// Empty once they have been fetched.
  std::set<std::string> declared_;
  std::map<std::string, machine::StoreResult> keys_;
  std::map<std::string, machine::Outcome> sequences_;
};

}  // namespace pawl::transactions
