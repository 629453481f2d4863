#pragma once
// The files that a command reads, and those that its options tell it to write. No output may replace an
// input. Both are named before any run begins. Each complaint is a sentence, or empty.

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <system_error>

namespace pawl::sim {

/// Complains if an earlier option writes the same file.
std::string claim_output(const std::string& option, const std::string& path);
/// The option writes and removes any files whose paths begin like this.
void claim_outputs_starting_with(const std::string& option, const std::string& prefix);
/// Complains if an option would overwrite the file.
std::string claim_input(const std::string& path);
bool is_input(const std::string& path);

/// Marks a file or a directory that pawl-sim has written, with an extended attribute. A later command does
/// not repeat this one's options, so it knows the results only by that mark.
void mark_as_result(const std::string& path);
/// Creates a directory with its parents, and marks the outermost one that is new.
std::error_code create_result_directory(const std::string& path);
/// True for what is marked, and for the outputs of this command. Its standard output and error get the mark
/// here.
bool is_result(const std::string& path);

struct InputKind {
  /// Such as "a scenario".
  std::string_view name;
  std::uint64_t mib_max = 0;
};

/// Claims a text file, which may be a pipe, and reads it as UTF-8.
std::expected<std::string, std::string> read_input(const std::string& path, const InputKind& kind);
/// The same without the claim, for a file that the command may write again.
std::expected<std::string, std::string> read_text_file(const std::string& path, const InputKind& kind);

/// A digest of the file's bytes, in hexadecimal.
std::string content_hash(const std::string& path);

}  // namespace pawl::sim
