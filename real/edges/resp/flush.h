#pragma once
// FLUSHDB: empties a database with one range deletion per page of keys, so that other clients are served in
// between. Every key that existed at the start is deleted; one that is created meanwhile may stay.

#include <cstdint>
#include <optional>
#include <string>

#include "core/machine/store/operations.h"
#include "core/node/ask.h"
#include "real/edges/resp/continuation.h"
#include "real/redis/database.h"

namespace pawl::real::resp {

class Flush final : public Continuation {
 public:
  /// A database of at most this many keys is emptied atomically.
  static constexpr std::uint32_t kPageKeys = 1000;

  /// `database` is not database 0.
  explicit Flush(Database database);

  /// Lists the next page. The flush begins with this query.
  machine::Query list_page();
  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) override;
  bool finds_the_leader() const override { return true; }

 private:
  enum class Phase : std::uint8_t { Listing, Deleting, Skipping };

  // These return the next request, or none if the flush is complete.
  std::optional<node::Ask> after(const machine::Answer& answer);
  std::optional<node::Ask> delete_page(const store::ScanKeysReply& page);
  std::optional<node::Ask> after_deletion(const store::DeleteRangeReply& reply);
  std::optional<node::Ask> skip_to_old_key(const store::ScanKeysReply& page);
  void add_failure(std::string& out, const Error& error) const;

  std::string space_;
  Phase phase_ = Phase::Listing;
  /// The keys before this one are done. Empty once the last page is being deleted.
  std::string start_ = std::string(1, '\0');
  /// A key is old if it existed at this revision. Unset until a page has been listed.
  std::optional<std::uint64_t> revision_;
  bool page_had_old_key_ = false;
  std::uint64_t deleted_count_ = 0;
};

}  // namespace pawl::real::resp
