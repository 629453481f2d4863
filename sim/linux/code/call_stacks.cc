#include "sim/linux/code/call_stacks.h"

#include <algorithm>

#include "sim/linux/files/container_paths.h"

namespace pawl::sim::external {
namespace {

constexpr std::size_t kCallersMax = 10;

}  // namespace

// The place of the call itself is left out. The C library has two for most calls, and picks one by whether
// the process has threads.
std::vector<CallStacks::Frame> CallStacks::callers_of(const Thread& thread) {
  std::vector<Frame> callers;
  std::uint64_t rsp = thread.registers.rsp;
  std::uint64_t rbp = thread.registers.rbp;
  // A return address may already belong to the next function, so the byte before it stands for the call.
  std::optional<Frame> frame = locate(thread, thread.registers.rip - (thread.is_at_call ? 1 : 0));
  while (frame && callers.size() < kCallersMax) {
    const auto [known, is_new] = frame->module->rules.try_emplace(frame->address);
    if (is_new) known->second = frame_rule_at(frame->module->file, frame->address);
    const std::optional<FrameRule>& rule = known->second;
    if (!rule) break;
    rsp = (rule->is_based_on_rbp ? rbp : rsp) + static_cast<std::uint64_t>(rule->offset);
    if (rule->saved_rbp) rbp = thread.load<std::uint64_t>(rsp + static_cast<std::uint64_t>(*rule->saved_rbp));
    const auto return_address = thread.load<std::uint64_t>(rsp - sizeof(std::uint64_t));
    frame = return_address == 0 ? std::nullopt : locate(thread, return_address - 1);
    if (frame) callers.push_back(*frame);
  }
  return callers;
}

std::string CallStacks::function_of(const Frame& frame) {
  if (!frame.module->names) frame.module->names.emplace(frame.module->file);
  return frame.module->names->at(frame.address);
}

std::optional<CallStacks::Frame> CallStacks::locate(const Thread& thread, std::uint64_t address) {
  const auto holds = [&](const MemoryRegion& region) {
    return region.begin <= address && address < region.end;
  };
  std::vector<MemoryRegion>& code = code_[thread.group->id];
  if (std::ranges::none_of(code, holds)) {
    code = memory_map_of(thread.tid);
    std::erase_if(code, [](const MemoryRegion& region) { return !region.permissions.contains('x'); });
    for (MemoryRegion& region : code) region.path = readable_path(thread.group->container, region.path);
    std::erase_if(code_, [&](const auto& each) { return threads_.find_process(each.first) == nullptr; });
  }
  const auto region = std::ranges::find_if(code, holds);
  if (region == code.end() || region->inode == 0) return std::nullopt;
  Module& module = modules_.try_emplace({region->path, region->inode}, region->path).first->second;
  const auto in_file = module.file.address_of_offset(region->offset + (address - region->begin));
  return in_file ? std::optional(Frame{&module, *in_file, address}) : std::nullopt;
}

}  // namespace pawl::sim::external
