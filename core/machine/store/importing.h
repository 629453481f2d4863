#pragma once
// Fills a named space with the keys, revisions and leases of another store, in numbered steps.
//
// Until the last step the space refuses everything else. All imported versions lie at one revision of the
// space and carry their own as Version::moved_revision; they leave the history at once. An imported lease is
// a lock without an end, which the last step gives it.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/machine/locks/lock_table.h"
#include "core/machine/store/key_table.h"
#include "core/machine/validate.h"

namespace pawl::store {

inline constexpr std::size_t kImportStepBytesMax = 2U << 20U;

/// Returns the token of a new claim on the lock.
using LeaseIssuer = std::function<std::uint64_t(const std::string& name)>;

struct ImportTarget {
  KeyTable& keys;
  machine::LockTable& locks;
  const LeaseIssuer& issue;
  std::uint64_t tokens_left = 0;
  ClusterTime now;
  std::uint64_t timestamp = 0;
};

machine::Valid validate_import(const ImportRequest& request, const machine::RequestLimits& limits);
/// A step that fails has changed nothing.
machine::Outcome run_import(const ImportRequest& request, const ImportTarget& target);

/// Whether an unfinished import has created the lock. Clients can neither renew nor release it.
inline bool is_imported_lease(const machine::Lock& lock) {
  return lock.ends == machine::kNoEnd && !lock.session;
}

Error import_in_progress(std::string_view space);

template <class Request>
bool is_refused_by_import(const KeyTable& keys, const Request& request) {
  if constexpr (std::is_same_v<Request, GetSpaceRequest> || std::is_same_v<Request, Receipt> ||
                StreamRequest<Request>) {
    return false;
  } else {
    if constexpr (requires { request.during_import; })
      if (request.during_import) return false;
    return !request.space.empty() && keys.space(request.space).is_importing();
  }
}

/// An error if a condition names a space that is being imported.
std::optional<Error> check_conditions_for_imports(const KeyTable& keys,
                                                  const machine::Transaction& transaction);

}  // namespace pawl::store
