#pragma once
// Calls that open files or change names. The real kernel makes them, and the simulated disk learns which
// names to look at.

#include <expected>
#include <optional>

#include "sim/linux/files/file_attributes.h"

namespace pawl::sim::external {

/// Its handlers need real paths.
class FileNames {
 public:
  FileNames(ProcessDisk& disk, Tracer& tracer, Descriptors& descriptors, Paths& paths, Files& files,
            FileAttributes& attributes)
      : disk_(disk),
        tracer_(tracer),
        descriptors_(descriptors),
        paths_(paths),
        files_(files),
        attributes_(attributes) {}

  void open(Thread& thread);
  /// For calls that make or remove one name.
  void change(Thread& thread);
  void make_directory(Thread& thread);
  void make_node(Thread& thread);
  void rename(Thread& thread);
  void link(Thread& thread);

 private:
  /// Where a name lies.
  struct Parent {
    NamePlace place;
    bool is_on_disk = false;
    bool is_in_memory = false;
  };

  std::expected<Parent, int> parent_of(Thread& thread, std::size_t path_index);
  std::expected<Parent, int> parent_of(Thread& thread, const CallPath& whole);
  int refusal_to_write(Thread& thread, int flags, bool& is_new);
  void note_opened(Thread& thread, int descriptor, int flags);
  void perform(Thread& thread, std::span<const Parent> parents);

  ProcessDisk& disk_;
  Tracer& tracer_;
  Descriptors& descriptors_;
  Paths& paths_;
  Files& files_;
  FileAttributes& attributes_;
};

}  // namespace pawl::sim::external
