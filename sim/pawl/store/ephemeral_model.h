#pragma once
// The ephemeral keys of one group in one term, written without the core's state machine. It covers the
// requests of ephemeral_script() and of watches. Of locks it checks only that tokens rise.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/store/operations.h"
#include "core/node/ask.h"
#include "core/node/group/options.h"
#include "sim/pawl/store/request_limits.h"

namespace pawl::sim {

inline bool is_lock_request(const machine::Request& request) {
  return std::visit([]<class T>(const T&) { return machine::kChangesLocks<T>; }, request.operation);
}

class EphemeralModel {
 public:
  explicit EphemeralModel(const node::Options& options) : options_(&options) {}

  /// Executes the request at the leader's time `now`. Returns what is wrong with `actual`, or nothing.
  std::string execute(const node::Ask& ask, const machine::Outcome& actual, Instant now);

  bool remembers(const machine::Request& request) const {
    return request.key && responses_.contains(*request.key);
  }
  /// At least this much counts against the limit.
  std::uint64_t bytes() const;
  /// The revisions of the first and the latest write; 0 before the first.
  std::uint64_t first_revision() const { return first_revision_; }
  std::uint64_t last_revision() const { return last_revision_; }

 private:
  /// The space and the key.
  using Name = std::pair<std::string, std::string>;
  struct Entry {
    std::string value;
    std::uint64_t revision = 0;
    Instant expires = kNever;
  };

  /// What a watch must report. The revision of an expiry is not known, and is 0.
  struct Change {
    Name name;
    std::uint64_t revision = 0;
    /// None for a deletion.
    std::optional<std::string> value;
  };

  // Each executes one part of a request, and tells whether the given result is right.
  bool run(const machine::Transaction& transaction, const machine::Outcome& actual);
  bool run_step(const machine::StoreOperation& operation, const machine::StoreResult& actual);
  bool run(const store::GetKeyRequest& get, const store::GetKeyReply& actual) const;
  bool run(const store::ScanKeysRequest& scan, const store::ScanKeysReply& actual) const;
  bool run(const store::SetKeyRequest& set, const store::WriteReply& actual);
  bool run(const store::DeleteKeyRequest& remove, const store::WriteReply& actual);
  bool run(const store::ExtendKeyRequest& extend, const store::WriteReply& actual);
  bool run(const store::IncrementKeyRequest& increment, const store::WriteReply& actual);
  bool run(const store::DeleteRangeRequest& range, const store::DeleteRangeReply& actual);
  static bool run(const store::Receipt& receipt, const store::ReceiptReply& actual);
  bool run(const store::ReadEventsRequest& poll, const store::ReadEventsReply& actual) const;
  bool takes_token(const machine::Request& request, const machine::Outcome& actual);
  std::size_t erase_if(const auto& is_selected, std::uint64_t revision);
  bool put(const Name& name, Entry entry, const store::WriteReply& actual);
  bool takes_revision(std::uint64_t revision);
  DataView data() const;
  bool may_have_trimmed() const;
  /// A missing key has revision 0.
  Entry find(const Name& name) const;
  Instant expiry_after(std::uint64_t ttl_ms) const;

  const node::Options* options_;
  std::map<Name, Entry> keys_;
  std::vector<Change> changes_;
  std::map<std::string, machine::Outcome> responses_;
  std::uint64_t first_revision_ = 0;
  std::uint64_t last_revision_ = 0;
  // Of the current request.
  Instant now_;
  bool has_written_ = false;
};

}  // namespace pawl::sim
