#pragma once
// Holds the threads of one command as the plan of its host says, and tells that plan what they run.
//
// A process gets breakpoints only once it has company, so a program with one thread is never touched, and
// the start-up of the others costs nothing. Shells neither count as company nor are held.

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "sim/linux/code/call_stacks.h"
#include "sim/linux/holds/address_space.h"
#include "sim/linux/holds/hold_plan.h"
#include "sim/linux/kernel.h"

namespace pawl::sim::external {

class ThreadHolds {
 public:
  enum class Outcome : std::uint8_t { NotOurs, GoesOn, IsHeld };

  ThreadHolds(HoldPlan& plan, Kernel& kernel, std::string disk);

  void begin_turn(Thread& thread);
  /// Before the thread's call is handled.
  void on_call(Thread& thread);
  void on_clone(const Thread& parent);
  void on_exec(Thread& thread);
  /// The thread has executed the instruction of a breakpoint.
  Outcome on_breakpoint(Thread& thread);
  /// It has stopped at a debug register. Returns whether it is now held.
  bool on_debug_trap(Thread& thread);

 private:
  struct Held {
    /// In HoldPlan::holds().
    std::size_t index = 0;
    CodeAddress where;
  };
  /// The memory that a held thread is about to use.
  struct Watch {
    int holder = 0;
    int process = 0;
    std::uint64_t address = 0;
    bool is_write = false;
    std::optional<MemoryRegion> shared_region;
  };

  AddressSpace* space_of(const Thread& thread) const;
  bool has_company() const;
  bool needs_watching(const Thread& thread) const;
  void watch(Thread& thread, unsigned reasons);
  void refresh(Thread& thread, AddressSpace& space);
  void add_files(const std::vector<CodeFile*>& files, unsigned reasons);
  void scan_stack(const Thread& thread, const AddressSpace& space);
  void enter(CodeAddress where);
  bool hold(Thread& thread, CodeAddress where, const HoldPlan::Due& due);
  void set_debug_registers(Thread& thread, const AddressSpace& space);
  CodeText text_of(const Thread& thread, CodeAddress where);

  HoldPlan& plan_;
  Kernel& kernel_;
  std::string disk_;
  /// Whether holds get callers and a watchpoint, which only a short list is worth.
  bool gathers_evidence_;
  CallStacks stacks_;
  /// By the ID of a process. The child of vfork shares its parent's.
  std::map<int, std::shared_ptr<AddressSpace>> spaces_;
  std::set<int> shells_;
  /// By the ID of a thread.
  std::map<int, Held> held_;
  std::optional<Watch> watch_;
};

}  // namespace pawl::sim::external
