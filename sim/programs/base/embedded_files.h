#pragma once
// The files that pawl-sim carries with it: the shipped clients, and the scenarios of
// servers. No two have the same name.

#include <span>
#include <string_view>

namespace pawl::sim::external {

struct ExampleFile {
  /// Such as "clients/shipped/etcd_client.py".
  std::string_view path;
  std::string_view text;

  std::string_view name() const { return path.substr(path.rfind('/') + 1); }
};

/// In the order of their paths.
std::span<const ExampleFile> example_files();

/// Returns null if no file has this name.
inline const ExampleFile* find_example(std::string_view name) {
  for (const ExampleFile& file : example_files())
    if (file.name() == name) return &file;
  return nullptr;
}

}  // namespace pawl::sim::external
