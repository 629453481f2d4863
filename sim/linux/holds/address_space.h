#pragma once
// The code that one process has mapped from files, and the breakpoints in it. Generated code is left alone.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/linux/container.h"
#include "sim/linux/holds/breakpoints.h"
#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {

class AddressSpace {
 public:
  /// `disk` is the real directory of the simulated disk.
  AddressSpace(pid_t process, const Breakpoints& breakpoints, std::string disk);
  /// For a forked child.
  AddressSpace(pid_t process, const AddressSpace& parent);

  /// Reads the process's mappings, and returns the files that are new in it.
  std::vector<CodeFile*> read_mappings(pid_t tid, const ContainerView* container);
  std::vector<CodeFile*> files() const;
  std::optional<CodeAddress> locate(std::uint64_t address) const;
  /// 0 if the process has not mapped that file.
  std::uint64_t address_of(const std::string& file, std::uint64_t offset) const;
  /// Null unless the address lies in memory that processes can share and write.
  const MemoryRegion* shared_region_at(std::uint64_t address) const;
  /// Where this process sees the same byte as another one does in that region.
  std::optional<std::uint64_t> address_of_shared(const MemoryRegion& region, std::uint64_t address) const;

  /// The process gets only the breakpoints that have one of these reasons.
  unsigned reasons() const { return reasons_; }
  void add_reasons(unsigned reasons);
  /// Until the next call, this instruction has no breakpoint as a point.
  void exempt(std::optional<CodeAddress> where);
  unsigned reasons_at(CodeAddress where) const;
  /// False if the program has one of its own there.
  bool has_breakpoint(CodeAddress where) const;
  /// Makes the code agree with the breakpoints.
  void update();
  bool has_changed_code() const { return has_changed_code_; }

  /// A call may have changed the mappings.
  bool is_stale = true;

 private:
  struct Image {
    CodeFile* file = nullptr;
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::uint64_t bias = 0;
    bool operator==(const Image&) const = default;
  };

  void write(const Image& image, std::span<const CodeAddress> nearby);

  const Breakpoints& breakpoints_;
  std::string disk_;
  std::shared_ptr<FileDescriptor> memory_;
  std::vector<Image> images_;
  std::vector<MemoryRegion> shared_regions_;
  unsigned reasons_ = 0;
  std::optional<CodeAddress> exempt_;
  /// So many of Breakpoints::changes() are in the code or in `outdated_`.
  std::size_t seen_changes_;
  std::vector<CodeAddress> outdated_;
  bool has_changed_code_ = false;
};

}  // namespace pawl::sim::external
