#include "sim/base/user_files.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "core/unicode/decoder.h"
#include "sim/base/strings.h"

namespace pawl::sim {
namespace {

constexpr const char* kResultAttribute = "user.pawl-sim.result";

/// A device and an inode, which all names of a file share.
using FileNumber = std::pair<std::uint64_t, std::uint64_t>;

struct ClaimedOutput {
  std::string option;
  std::string place;
  std::optional<FileNumber> file;
  bool is_prefix = false;
};

struct Claims {
  std::vector<ClaimedOutput> outputs;
  std::set<FileNumber> inputs;
};

Claims& claims() {
  static Claims all;
  return all;
}

/// Only of a regular file, because writing to a device or a pipe replaces nothing.
std::optional<FileNumber> file_number_of(const std::string& path) {
  struct stat status{};
  if (stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return std::nullopt;
  return FileNumber(status.st_dev, status.st_ino);
}

std::string canonical_place_of(const std::string& path) {
  std::error_code error;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
}

}  // namespace

std::string claim_output(const std::string& option, const std::string& path) {
  std::error_code error;
  if (path.empty() || path == "-" || std::filesystem::is_other(path, error)) return {};
  ClaimedOutput output{option, canonical_place_of(path), file_number_of(path)};
  for (const ClaimedOutput& other : claims().outputs)
    if (other.place == output.place || (output.file && other.file == output.file))
      return fmt::format("{} and {} would both write {}; choose another name for one", other.option, option,
                         path);
  claims().outputs.push_back(std::move(output));
  return {};
}

void claim_outputs_starting_with(const std::string& option, const std::string& prefix) {
  claims().outputs.push_back({option, canonical_place_of(prefix), std::nullopt, true});
}

std::string claim_input(const std::string& path) {
  const std::optional<FileNumber> file = file_number_of(path);
  if (!file) return {};
  claims().inputs.insert(*file);
  for (const ClaimedOutput& output : claims().outputs)
    if (output.is_prefix ? canonical_place_of(path).starts_with(output.place) : output.file == file)
      return fmt::format("{} would overwrite the input {}; choose another name for the output", output.option,
                         path);
  return {};
}

bool is_input(const std::string& path) {
  const std::optional<FileNumber> file = file_number_of(path);
  return file && claims().inputs.contains(*file);
}

void mark_as_result(const std::string& path) { setxattr(path.c_str(), kResultAttribute, "1", 1, 0); }

std::error_code create_result_directory(const std::string& path) {
  std::error_code error;
  std::filesystem::path outermost;
  for (std::filesystem::path each = canonical_place_of(path);
       each.has_relative_path() && !std::filesystem::exists(each, error); each = each.parent_path())
    outermost = each;
  std::filesystem::create_directories(path, error);
  if (!outermost.empty()) mark_as_result(outermost);
  return error;
}

bool is_result(const std::string& path) {
  if (lgetxattr(path.c_str(), kResultAttribute, nullptr, 0) >= 0) return true;
  const std::optional<FileNumber> file = file_number_of(path);
  static const std::array kStandardFiles{file_number_of("/dev/stdout"), file_number_of("/dev/stderr")};
  if (file && std::ranges::count(kStandardFiles, file) > 0) {
    mark_as_result(path);
    return true;
  }
  return std::ranges::any_of(claims().outputs, [&](const ClaimedOutput& output) {
    return output.is_prefix ? canonical_place_of(path).starts_with(output.place)
                            : file && output.file == file;
  });
}

std::string content_hash(const std::string& path) {
  Hasher hasher;
  std::string piece(1U << 16U, '\0');
  std::ifstream file(path, std::ios::binary);
  while (file.read(piece.data(), std::ssize(piece)) || file.gcount() > 0)
    hasher.add(std::string_view(piece.data(), static_cast<std::size_t>(file.gcount())));
  return digest_text(hasher.finish());
}

std::expected<std::string, std::string> read_input(const std::string& path, const InputKind& kind) {
  if (std::string complaint = claim_input(path); !complaint.empty()) return std::unexpected(complaint);
  return read_text_file(path, kind);
}

std::expected<std::string, std::string> read_text_file(const std::string& path, const InputKind& kind) {
  const auto refuse = [&](std::string_view why) { return std::unexpected(fmt::format("{}: {}", path, why)); };
  std::ifstream file(path, std::ios::binary);
  if (!file) return refuse("cannot be read; check the path");
  const std::uint64_t size_max = kind.mib_max << 20U;
  std::error_code error;
  bool is_too_long = std::filesystem::file_size(path, error) > size_max && !error;
  std::string text;
  std::array<char, 1U << 16U> buffer{};
  unicode::Decoder decoder;
  while (!is_too_long && file) {
    const auto count = static_cast<std::size_t>(file.read(buffer.data(), buffer.size()).gcount());
    const std::string piece = decoder.decode({buffer.data(), count}, !file);
    if (piece.contains('\0')) return refuse("the file is binary; save it as UTF-8");
    text += piece;
    is_too_long = text.size() > size_max;
  }
  if (is_too_long) return refuse(fmt::format("{} may have at most {} MiB", kind.name, kind.mib_max));
  if (file.bad() || text.empty()) return refuse("cannot be read; check that it is a file and is not empty");
  return text;
}

}  // namespace pawl::sim
