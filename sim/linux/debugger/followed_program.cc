#include "sim/linux/debugger/followed_program.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

/// Linux keeps so many characters of a program's name.
constexpr std::size_t kProgramNameSizeMax = 15;

}  // namespace

void FollowedProgram::add_command(ThreadTable& command) {
  commands_.push_back(&command);
  layouts_.erase(command.groups().front().pid);
}

void FollowedProgram::remove_command(const ThreadTable& command) { std::erase(commands_, &command); }

void FollowedProgram::on_exec(const Group& process) {
  const bool was_followed = contains(process);
  layouts_[process.pid] = ++last_layout_;
  // A wrapper has become the program that it starts.
  if (was_followed && threads().empty()) name_ = process.program;
}

void FollowedProgram::on_fork(const Group& parent, const Group& child) {
  layouts_[child.pid] = layout_of(parent);
}

int FollowedProgram::layout_of(const Group& process) const {
  const auto found = layouts_.find(process.pid);
  return found == layouts_.end() ? 0 : found->second;
}

bool FollowedProgram::matches(const Group& process, const std::string& wanted) {
  if (wanted.empty()) return !runs_shell(process.pid);
  return wanted == std::to_string(process.id) || wanted.substr(0, kProgramNameSizeMax) == process.program;
}

Thread* FollowedProgram::choose(const std::string& wanted) const {
  const auto resumes_of = [&](const Group& process) {
    const auto found = resume_counts_.find(layout_of(process));
    return found == resume_counts_.end() ? 0 : found->second;
  };
  // Readiness checks and hooks are younger than the host's own command.
  for (ThreadTable* const command : commands_) {
    const Group* busiest = nullptr;
    for (const Group& process : command->groups())
      if (layout_of(process) != 0 && matches(process, wanted) &&
          (busiest == nullptr || resumes_of(process) > resumes_of(*busiest)))
        busiest = &process;
    if (busiest != nullptr) return command->find(busiest->id);
  }
  return nullptr;
}

std::string FollowedProgram::listing() const {
  std::vector<std::string> processes;
  for (ThreadTable* const command : commands_)
    for (const Group& process : command->groups())
      if (layout_of(process) != 0) processes.push_back(fmt::format("{} ({})", process.id, process.program));
  return processes.empty() ? "the host has no process"
                           : fmt::format("its processes are: {}", fmt::join(processes, ", "));
}

void FollowedProgram::follow(const Group& process) {
  layout_ = layout_of(process);
  name_ = process.program;
}

void FollowedProgram::await(const std::string& name) { name_ = name.substr(0, kProgramNameSizeMax); }

bool FollowedProgram::is_successor(const Group& process) const {
  return layout_of(process) > layout_ && process.program == name_ && threads().empty();
}

std::vector<Thread*> FollowedProgram::threads() const {
  std::vector<Thread*> found;
  for (ThreadTable* const command : commands_)
    for (Thread& thread : *command)
      if (contains(*thread.group)) found.push_back(&thread);
  std::ranges::sort(found, {}, &Thread::id);
  return found;
}

Thread* FollowedProgram::find(std::uint64_t id) const {
  for (ThreadTable* const command : commands_)
    for (Thread& thread : *command)
      if (std::cmp_equal(thread.id, id) && contains(*thread.group)) return &thread;
  return nullptr;
}

}  // namespace pawl::sim::external
