#pragma once
// What a restored or recovered cluster knows of the clusters before it. A cluster and all that were restored
// from it, directly or not, form a family, of which only the latest may serve. Two things enforce that:
//
//   - A response carries the cluster's mark, and a client sends back the greatest mark that it has seen. A
//     node refuses a request with a later mark of its own family.
//   - On an operator's order, the successor calls the old addresses, and tells the nodes there (takeover.cc).

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"

namespace pawl::identity {

inline constexpr std::size_t kOldAddressesMax = 64;

/// The members of a cluster exchange it in their handshakes. Each part only advances, so they converge.
struct Succession {
  enum class Stage : std::uint8_t {
    Restored,  ///< No operator has declared the old nodes replaced.
    Declared,  ///< The cluster keeps calling the old addresses.
    Ended,     ///< The old nodes are gone for good.
    Drill,     ///< The cluster replaces nothing, and has no mark.
  };

  /// The name of the first ancestor. It is empty, and the rest unused, unless the cluster was restored.
  std::string family{};
  /// It is later than that of the cluster's source.
  std::uint64_t restored_at_us = 0;
  Stage stage = Stage::Restored;
  /// For each peer address of an earlier cluster, whether the node there is known to serve that cluster no
  /// more.
  std::map<std::string, bool> old_addresses{};

  /// Returns false if the text is no address that can be called, or there are too many.
  bool add_address(const std::string& address);
  /// Takes what another member of the same cluster knows.
  void merge(const Succession& other);
  std::vector<std::string> untold_addresses() const;
  /// Whether a node of an earlier cluster may still serve.
  bool awaits_takeover() const;
  bool operator==(const Succession&) const = default;
};

/// One line without a line end. It is empty for a cluster that was never restored.
std::string encode_succession(const Succession& succession);
/// Any text that encode_succession() did not write means a cluster that was never restored.
Succession decode_succession(std::string_view text);

/// What a backup or a data directory passes on to a cluster that is restored from it.
struct Ancestry {
  std::string family{};
  std::uint64_t restored_at_us = 0;
  std::vector<std::string> peer_addresses{};
};

/// The result is empty if the source names no family.
Succession succeed(const Ancestry& source, WallTime now, Succession::Stage stage);

/// The mark of the cluster with this name: the time of its restore in 20 digits, a dash, and its family. So a
/// later mark is greater as text. It is empty for a drill, and for a cluster that has no name yet.
std::string cluster_mark(const Succession& succession, const std::string& name);
/// Whether both texts are marks of one family, and the first is of a later restore.
bool is_later_mark(std::string_view mark, std::string_view than);

}  // namespace pawl::identity
