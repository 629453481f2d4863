#pragma once
// The cursor of a watch: one position per watched group, as text that is safe in URLs and headers.

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/client/watch_selection.h"

namespace pawl::client {

/// The position of an event in the history of one space and group.
struct EventPosition {
  std::uint64_t revision = 0;
  std::uint32_t ordinal = 0;
  auto operator<=>(const EventPosition&) const = default;
};

/// `scope` is a hash of what is watched. It enters the cursor's checksum.
std::string encode_cursor(std::uint64_t scope, std::span<const EventPosition> positions);

/// Nothing unless encode_cursor() made `text` from this scope and `count` positions.
std::optional<std::vector<EventPosition>> decode_cursor(std::uint64_t scope, std::size_t count,
                                                        std::string_view text);

/// Writes and reads the cursors of one cluster. They name it. Clients may have stored cursors from before
/// release 0.4.0, which do not, so those are read too.
struct CursorFormat {
  std::uint64_t groups = 1;
  /// A hash of the cluster's name.
  std::uint64_t cluster = 0;

  /// Compute it once for a watch, and pass it to write().
  struct Scope {
    std::uint64_t hash = 0;
  };
  static Scope scope_of(const WatchSpec& spec) { return {cursor_scope(spec, 0)}; }
  std::string write(Scope scope, std::span<const EventPosition> positions) const;
  /// One position for each watched group. The error is Compacted if the cursor is another cluster's.
  std::expected<std::vector<EventPosition>, Error> read(const WatchSpec& spec, std::string_view text) const;
};

}  // namespace pawl::client
