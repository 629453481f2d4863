#pragma once
// The JSON messages that Antithesis' SDKs write, and the library through which they prefer to.

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::sim::external {

inline constexpr const char* kVoidstarPath = "/usr/lib/libvoidstar.so";
/// In a container, the same file is here as the program that asks for a time without faults.
inline constexpr const char* kStopFaultsPath = "/.pawl-stop-faults";
/// The content of the library; see voidstar.c.
std::string_view voidstar_library();

/// Whether this write is one whole message of guidance. The simulator does not use those, and an assertion in
/// a loop may send one in each round.
bool is_guidance(std::string_view bytes);

/// Removes the complete messages from what one process has written. They are split by their braces, because a
/// line feed may come late, never, or inside a string. Other text is taken by lines.
std::vector<std::string> take_messages(std::string& buffer);

struct AntithesisLine {
  /// The program says that it is ready.
  bool is_setup_complete = false;
  /// It asks for so many seconds without faults.
  std::optional<std::uint32_t> quiet_seconds;
  /// It has evaluated an assertion, and not only declared one.
  bool is_hit = false;
  /// Of an assertion.
  std::optional<std::string> message;
  /// It must be reached at least once in a campaign, and whether it just has been.
  bool must_be_reached = false;
  bool is_reached = false;
  /// It is about every moment of a run, as `always` and `unreachable` are.
  bool is_invariant = false;
  bool has_failed = false;
  std::string details;
};

/// Guidance and other kinds of line give an empty result. The error says what is wrong with the line.
std::expected<AntithesisLine, std::string> parse_antithesis_line(std::string_view line);

}  // namespace pawl::sim::external
