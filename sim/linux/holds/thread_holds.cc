#include "sim/linux/holds/thread_holds.h"

#include <sched.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>

#include "sim/linux/holds/function_coverage.h"

namespace pawl::sim::external {
namespace {

constexpr unsigned kHoldReasons = Breakpoints::kEntry | Breakpoints::kPoint;
/// Of a stack, so much is searched for the functions that began before the process was watched.
constexpr std::size_t kScannedStackSize = 64U << 10U;
/// An access through rbp within so many bytes of the stack pointer is to a local variable.
constexpr std::uint64_t kRedZoneSize = 128;
constexpr std::uint64_t kFrameSizeMax = 4096;

/// Anonymous shared memory is mapped without a stop, but matters only once the process forks.
bool maps_code_or_shared_memory(const Thread& thread) {
  return thread.call() == SYS_shmat || thread.call() == SYS_fork ||
         (thread.call() == SYS_clone && (thread.argument(0) & CLONE_VM) == 0) ||
         (thread.call() == SYS_mmap &&
          ((thread.argument(2) & PROT_EXEC) != 0 || (thread.argument(3) & MAP_SHARED) != 0));
}

bool is_send(Kernel& kernel, Thread& thread) {
  constexpr std::array kSends{SYS_write, SYS_writev, SYS_sendto, SYS_sendmsg};
  if (std::ranges::count(kSends, thread.call()) == 0) return false;
  const OpenFile::Kind kind = kernel.descriptors.find(thread, thread.int_argument(0)).kind;
  return kind == (kernel.host != nullptr ? OpenFile::Kind::Socket : OpenFile::Kind::Output);
}

/// The point that ends just before this address, or null.
const CodePoint* point_before(CodeAddress after) {
  CodeFile::Function* const function = after.file->function_at(after.address - 1);
  if (function == nullptr) return nullptr;
  for (const CodePoint& point : after.file->points_of(*function))
    if (point.address + point.size == after.address) return &point;
  return nullptr;
}

}  // namespace

ThreadHolds::ThreadHolds(HoldPlan& plan, Kernel& kernel, std::string disk)
    : plan_(plan),
      kernel_(kernel),
      disk_(std::move(disk)),
      gathers_evidence_(plan.settings().mode == HoldSettings::Mode::Repeated &&
                        plan.settings().repeated.size() <= kHoldsWithEvidenceMax),
      stacks_(kernel.threads) {}

AddressSpace* ThreadHolds::space_of(const Thread& thread) const {
  const auto found = spaces_.find(thread.group->id);
  return found == spaces_.end() ? nullptr : found->second.get();
}

bool ThreadHolds::has_company() const {
  int count = 0;
  for (const Thread& thread : kernel_.threads)
    if (!shells_.contains(thread.group->id) && thread.wait != Wait::Vfork && ++count > 1) return true;
  return false;
}

bool ThreadHolds::needs_watching(const Thread& thread) const {
  const AddressSpace* const space = space_of(thread);
  if (!plan_.is_watching() || (space != nullptr && (space->reasons() & kHoldReasons) != 0)) return false;
  // The parent would not know of breakpoints in the memory that it has lent.
  const auto has_lent_memory = [&](const Thread& other) {
    return other.wait == Wait::Vfork && other.new_child_id == thread.group->id;
  };
  return !shells_.contains(thread.group->id) && has_company() &&
         std::none_of(kernel_.threads.begin(), kernel_.threads.end(), has_lent_memory);
}

void ThreadHolds::begin_turn(Thread& thread) {
  plan_.begin_turn();
  const auto held = held_.extract(thread.id);
  if (watch_ && (watch_->holder == thread.id || kernel_.threads.find(watch_->holder) == nullptr))
    watch_.reset();
  std::erase_if(held_, [&](const auto& each) { return kernel_.threads.find(each.first) == nullptr; });
  for (const auto& [id, other] : held_) plan_.hold(other.index).others.insert(thread.id);
  if (needs_watching(thread)) watch(thread, kHoldReasons);
  AddressSpace* const space = space_of(thread);
  if (space == nullptr) return;
  // It must get past the point at which it was held, even if that is armed again.
  space->exempt(held ? std::optional(held.mapped().where) : std::nullopt);
  refresh(thread, *space);
}

void ThreadHolds::on_call(Thread& thread) {
  plan_.on_call();
  if (!held_.empty() && is_send(kernel_, thread))
    for (const auto& [id, held] : held_) plan_.hold(held.index).senders.insert(thread.id);
  AddressSpace* const space = space_of(thread);
  if (space == nullptr) return;
  if (space->is_stale) refresh(thread, *space);
  space->is_stale = maps_code_or_shared_memory(thread);
}

void ThreadHolds::on_clone(const Thread& parent) {
  const Thread& child = *kernel_.threads.find(parent.new_child_id.value());
  if (shells_.contains(parent.group->id)) shells_.insert(child.group->id);
  if (child.group == parent.group || space_of(parent) == nullptr) return;
  std::erase_if(spaces_, [&](const auto& each) { return kernel_.threads.find(each.first) == nullptr; });
  const std::shared_ptr<AddressSpace>& own = spaces_.at(parent.group->id);
  const bool is_shared =
      parent.wait == Wait::Vfork || (parent.call() == SYS_clone && (parent.argument(0) & CLONE_VM) != 0);
  spaces_[child.group->id] = is_shared ? own : std::make_shared<AddressSpace>(child.tid, *own);
}

void ThreadHolds::on_exec(Thread& thread) {
  spaces_.erase(thread.group->id);
  stacks_.forget(*thread.group);
  shells_.erase(thread.group->id);
  if (runs_shell(thread.tid)) return void(shells_.insert(thread.group->id));
  if (plan_.coverage() != nullptr) watch(thread, Breakpoints::kCoverage);
  if (needs_watching(thread)) watch(thread, kHoldReasons);
  if (AddressSpace* const space = space_of(thread)) refresh(thread, *space);
}

void ThreadHolds::watch(Thread& thread, unsigned reasons) {
  std::shared_ptr<AddressSpace>& space = spaces_[thread.group->id];
  if (!space) space = std::make_shared<AddressSpace>(thread.tid, plan_.breakpoints(), disk_);
  add_files(space->read_mappings(thread.tid, thread.group->container), space->reasons());
  add_files(space->files(), reasons);
  space->add_reasons(reasons);
  if (reasons != kHoldReasons || plan_.settings().mode != HoldSettings::Mode::Drawn) return;
  for (const Thread& each : kernel_.threads)
    if (each.group == thread.group) scan_stack(each, *space);
}

void ThreadHolds::refresh(Thread& thread, AddressSpace& space) {
  if (space.is_stale) add_files(space.read_mappings(thread.tid, thread.group->container), space.reasons());
  space.update();
  if (space.has_changed_code()) plan_.note_changed_code();
  if (plan_.settings().mode == HoldSettings::Mode::Repeated) set_debug_registers(thread, space);
}

void ThreadHolds::add_files(const std::vector<CodeFile*>& files, unsigned reasons) {
  for (CodeFile* file : files) {
    if ((reasons & Breakpoints::kCoverage) != 0) plan_.coverage()->watch(*file, plan_.breakpoints());
    if ((reasons & kHoldReasons) != 0) plan_.add_file(*file);
  }
}

/// The C library's `clone` cannot be unwound, so any word that follows a call counts as a return address.
void ThreadHolds::scan_stack(const Thread& thread, const AddressSpace& space) {
  if (const auto where = space.locate(thread.registers.rip)) enter(*where);
  std::array<std::uint64_t, 64> words{};
  const std::uint64_t top = thread.registers.rsp / sizeof words * sizeof words;
  for (std::uint64_t at = top; at < top + kScannedStackSize && thread.read(at, words.data(), sizeof words);
       at += sizeof words) {
    for (std::size_t i = 0; i < words.size(); ++i) {
      const auto after =
          at + i * sizeof(std::uint64_t) < thread.registers.rsp ? std::nullopt : space.locate(words[i]);
      const CodeFile::Function* const function =
          after ? after->file->function_at(after->address - 1) : nullptr;
      if (function == nullptr ||
          (plan_.breakpoints().reasons_at({after->file, function->begin}) & Breakpoints::kEntry) == 0)
        continue;
      if (const CodePoint* const call = point_before(*after); call != nullptr && !call->operand)
        enter({after->file, call->address});
    }
  }
}

/// The thread is anywhere in a function.
void ThreadHolds::enter(CodeAddress where) {
  CodeFile::Function* const function = where.file->function_at(where.address);
  if (function == nullptr) return;
  const CodeAddress entry{where.file, function->begin};
  if ((plan_.breakpoints().reasons_at(entry) & Breakpoints::kEntry) == 0) return;
  plan_.breakpoints().remove(entry, Breakpoints::kEntry);
  plan_.on_entry(*where.file, *function);
}

ThreadHolds::Outcome ThreadHolds::on_breakpoint(Thread& thread) {
  AddressSpace* const space = space_of(thread);
  const auto where = space != nullptr ? space->locate(thread.registers.rip - 1) : std::nullopt;
  if (!where || !space->has_breakpoint(*where)) return Outcome::NotOurs;
  --thread.registers.rip;
  thread.are_registers_changed = true;
  const unsigned reasons = space->reasons_at(*where);
  std::optional<HoldPlan::Due> due;
  if ((reasons & Breakpoints::kCoverage) != 0) {
    plan_.breakpoints().remove(*where, Breakpoints::kCoverage);
    plan_.coverage()->on_entry(*where);
  } else if ((reasons & Breakpoints::kEntry) != 0) {
    enter(*where);
  } else {
    plan_.breakpoints().remove(*where, Breakpoints::kPoint);
    const CodePoint& point = *where->file->point_at(where->address);
    const std::optional<std::uint64_t> target = point.target(thread.registers);
    due = plan_.on_visit(
        {.where = *where,
         .has_company = has_company(),
         .is_shared = point.is_atomic || (target && space->shared_region_at(*target) != nullptr),
         .uses_stack = target && point.operand->base == X86_REG_RBP &&
                       *target - thread.registers.rsp + kRedZoneSize < kFrameSizeMax,
         .has_threads = thread.group->threads.size() > 1});
  }
  space->update();
  return due && hold(thread, *where, *due) ? Outcome::IsHeld : Outcome::GoesOn;
}

bool ThreadHolds::on_debug_trap(Thread& thread) {
  const AddressSpace* const space = space_of(thread);
  DebugRegisters& registers = thread.debug_registers;
  if (space == nullptr) return false;
  const std::optional<CodeAddress> where = space->locate(thread.registers.rip);
  if (const Hold* const repeated = plan_.repeated_hold();
      repeated != nullptr && where && thread.registers.rip == registers.address(DebugRegisters::kForHolds)) {
    registers.set(thread.tid, DebugRegisters::kForHolds, 0);
    thread.registers.eflags &= ~kResumeFlag;
    thread.are_registers_changed = true;
    return hold(thread, *where, {repeated->name, repeated->length});
  }
  if (!watch_ || registers.breaks_at(thread.registers.rip)) return false;
  // The CPU stops after the instruction that has used the memory.
  if (const CodePoint* const point = where ? point_before(*where) : nullptr;
      point != nullptr && point->operand)
    plan_.hold(held_.at(watch_->holder).index).other_access = {
        thread.id, point->is_write, text_of(thread, {where->file, point->address})};
  if (plan_.hold(held_.at(watch_->holder).index).other_access) watch_.reset();
  registers.set(thread.tid, DebugRegisters::kForWatching, 0);
  return false;
}

bool ThreadHolds::hold(Thread& thread, CodeAddress where, const HoldPlan::Due& due) {
  const std::optional<std::size_t> index = plan_.begin_hold(due);
  if (!index) return false;
  Hold& hold = plan_.hold(*index);
  hold.thread = thread.id;
  hold.where = text_of(thread, where);
  held_[thread.id] = {*index, where};
  kernel_.clock.begin_wait(thread, Wait::Pause, hold.length);
  const CodePoint* const point = gathers_evidence_ ? where.file->point_at(where.address) : nullptr;
  if (const auto target = point != nullptr ? point->target(thread.registers) : std::nullopt) {
    const MemoryRegion* const region = space_of(thread)->shared_region_at(*target);
    watch_ = {thread.id, thread.group->id, *target, point->is_write,
              region != nullptr ? std::optional(*region) : std::nullopt};
  }
  return true;
}

void ThreadHolds::set_debug_registers(Thread& thread, const AddressSpace& space) {
  DebugRegisters& registers = thread.debug_registers;
  const Hold* const hold = plan_.repeated_hold();
  registers.set(thread.tid, DebugRegisters::kForHolds,
                hold != nullptr ? space.address_of(hold->name.place.file, hold->name.place.offset) : 0);
  // A busy loop may need the register.
  if (registers.breaks_at(registers.address(DebugRegisters::kForWatching))) return;
  std::uint64_t watched = 0;
  if (watch_ && watch_->process == thread.group->id)
    watched = watch_->address;
  else if (watch_ && watch_->shared_region)
    watched = space.address_of_shared(*watch_->shared_region, watch_->address).value_or(0);
  using enum DebugRegisters::Trigger;
  registers.set(thread.tid, DebugRegisters::kForWatching, watched,
                watch_ && watch_->is_write ? Access : Write);
}

CodeText ThreadHolds::text_of(const Thread& thread, CodeAddress where) {
  std::vector<CodeAddress> stack{where};
  if (gathers_evidence_)
    for (const CallStacks::Frame& frame : stacks_.callers_of(thread))
      if (const auto caller = space_of(thread)->locate(frame.loaded_at)) stack.push_back(*caller);
  return [stack](bool with_source) { return code_text(stack, with_source); };
}

}  // namespace pawl::sim::external
