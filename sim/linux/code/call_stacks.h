#pragma once
// The return addresses of a stopped thread. Each is given as a place in its file, which is the same in every
// run, wherever the file was loaded.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/code/frame_rules.h"
#include "sim/linux/code/function_names.h"
#include "sim/linux/memory/memory_map.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

class CallStacks {
 public:
  /// A program or a library.
  struct Module {
    explicit Module(const std::string& path) : file(path) {}
    ElfFile file;
    std::map<std::uint64_t, std::optional<FrameRule>> rules;
    std::optional<FunctionNames> names;
  };
  struct Frame {
    Module* module = nullptr;
    std::uint64_t address = 0;
    /// The same address in the process.
    std::uint64_t loaded_at = 0;
  };

  explicit CallStacks(ThreadTable& threads) : threads_(threads) {}

  /// Innermost first, and at most ten. They end where a caller cannot be found, as in the code of a JIT.
  std::vector<Frame> callers_of(const Thread& thread);
  /// Empty if it has no symbol.
  static std::string function_of(const Frame& frame);
  /// The process has executed another program.
  void forget(const Group& group) { code_.erase(group.id); }

 private:
  std::optional<Frame> locate(const Thread& thread, std::uint64_t address);

  ThreadTable& threads_;
  /// The executable mappings of each process, by its ID.
  std::map<int, std::vector<MemoryRegion>> code_;
  /// By path and inode.
  std::map<std::pair<std::string, std::uint64_t>, Module> modules_;
};

}  // namespace pawl::sim::external
