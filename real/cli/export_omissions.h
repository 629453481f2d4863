#pragma once
// What an export leaves out of the data that it could see, so that nobody takes it for a full backup.

#include <cstdint>
#include <set>
#include <string>

namespace pawl::real::cli {

struct ExportOmissions {
  /// Named spaces, which may include the exported one and pawl's own.
  std::set<std::string> spaces{};
  std::uint64_t streams = 0;
  /// False if the spaces or the streams could not all be listed.
  bool is_complete = true;
};

/// One line for standard error, after an export of this space.
std::string omissions_text(const ExportOmissions& omissions, const std::string& exported_space);

}  // namespace pawl::real::cli
