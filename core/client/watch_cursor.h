#pragma once
// The cursor of a watch: one position per watched group, as text that is safe in URLs and headers.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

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

}  // namespace pawl::client
