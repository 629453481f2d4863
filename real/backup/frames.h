#pragma once
// The frames of backup files and of an archive's segments (docs/internals/backup.md).

#include <cstdint>
#include <cstdio>
#include <expected>
#include <memory>
#include <string>
#include <string_view>

namespace pawl::real::backup {

struct CloseFile {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using File = std::unique_ptr<std::FILE, CloseFile>;

/// The head has the length of the content and a checksum of this frame's content and that of all earlier
/// ones.
inline constexpr std::size_t kFrameHeadBytes = 8;
inline constexpr std::uint64_t kFrameBytesMax = 256U << 20U;
inline constexpr std::string_view kChecksumMismatch = "checksum mismatch";

/// Returns fewer bytes at the end of the file, or after an error.
std::string read_bytes(const File& file, std::size_t count);

// Both update the running checksum, which begins at 0.
void append_frame(std::string& out, std::string_view content, std::uint32_t& checksum);
std::expected<std::string, std::string> read_frame(const File& file, std::uint32_t& checksum);

}  // namespace pawl::real::backup
