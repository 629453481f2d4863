#include "real/edges/resp/flush.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/plural.h"
#include "real/edges/resp/asks.h"

namespace pawl::real::resp {

Flush::Flush(Database database) : space_(database.space()) { PAWL_CHECK(!database.is_default()); }

machine::Query Flush::list_page() {
  phase_ = Phase::Listing;
  return store::operation(
      {store::ScanKeysRequest{.space = space_, .start = start_, .limit = kPageKeys, .omit_values = true}});
}

bool Flush::answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) {
  std::optional<node::Ask> next;
  if (outcome) {
    next = after(*outcome);
  } else if (phase_ == Phase::Skipping && outcome.error().code == ErrorCode::Compacted) {
    // The keys that exist now include the remaining old ones.
    revision_.reset();
    next = list_page();
  } else {
    // A deletion with an unknown outcome is not repeated: it could take effect after the reply OK.
    add_failure(out, outcome.error());
    return true;
  }
  if (!next) {
    add_simple(out, "OK");
    return true;
  }
  asks.ask(single, *std::move(next), node::WhenNotLeader::Forward);
  return false;
}

std::optional<node::Ask> Flush::after(const machine::Answer& answer) {
  if (phase_ == Phase::Deleting) return after_deletion(*store::reply_as<store::DeleteRangeReply>(answer));
  const auto& page = *store::reply_as<store::ScanKeysReply>(answer);
  return phase_ == Phase::Listing ? delete_page(page) : skip_to_old_key(page);
}

std::optional<node::Ask> Flush::delete_page(const store::ScanKeysReply& page) {
  if (page.entries.empty() && page.next.empty()) return std::nullopt;
  if (!revision_) revision_ = page.revision;
  page_had_old_key_ = std::ranges::any_of(
      page.entries, [&](const store::KeyValue& entry) { return entry.create_revision <= *revision_; });
  phase_ = Phase::Deleting;
  store::DeleteRangeRequest range{
      .space = space_, .start = std::exchange(start_, page.next), .end = page.next};
  return machine::Request{{}, store::operation({std::move(range)})};
}

std::optional<node::Ask> Flush::after_deletion(const store::DeleteRangeReply& reply) {
  deleted_count_ += reply.deleted;
  if (start_.empty()) return std::nullopt;
  if (page_had_old_key_) return list_page();
  // Without this, a client that creates ascending keys fast enough would keep the flush from ending.
  phase_ = Phase::Skipping;
  return machine::Query(store::operation({store::ScanKeysRequest{
      .space = space_, .start = start_, .limit = 1, .revision = *revision_, .omit_values = true}}));
}

std::optional<node::Ask> Flush::skip_to_old_key(const store::ScanKeysReply& page) {
  start_ = page.entries.empty() ? page.next : page.entries.front().key;
  if (start_.empty()) return std::nullopt;
  return list_page();
}

void Flush::add_failure(std::string& out, const Error& error) const {
  if (deleted_count_ == 0) return add_error(out, error);
  // The error's own code might say that nothing was changed.
  add_error(out, fmt::format("ERR FLUSHDB stopped after deleting {}, send it again: {}: {}",
                             quantity(deleted_count_, "key"), name(error.code), error.detail));
}

}  // namespace pawl::real::resp
