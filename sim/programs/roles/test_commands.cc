#include "sim/programs/roles/test_commands.h"

#include <fmt/format.h>

#include <utility>

namespace pawl::sim::external {
namespace {

std::string property_of_command(const TestCommand& command) { return command.name + " exits with 0"; }

}  // namespace

void TestCommands::direct() {
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    const auto slot = static_cast<Host::Slot>(HostMachine::kFirstTestSlot + i);
    const TestCommand*& command = commands_[i];
    const bool may_run = host_.is_running() && !run_.was_setup_interrupted();
    if (command != nullptr &&
        (!may_run || host_.machine().command(slot) == nullptr || run_.composer.must_kill(*command))) {
      host_.note(command->name + " is killed");
      host_.machine().remove(slot);
      run_.composer.on_end(*std::exchange(command, nullptr), false);
    }
    if (command != nullptr || !may_run) continue;
    command = run_.composer.take_next(index_, run_.now());
    if (command == nullptr) continue;
    host_.note("runs: " + command->name);
    host_.machine().start(slot, command->path, {.count = run_.hosts[index_].start_count});
  }
}

void TestCommands::on_end(Host::Slot slot, const ProcessOutput& output) {
  const TestCommand& command = *std::exchange(command_in(slot), nullptr);
  const bool is_excused = host_.machine().command(slot)->has_seen_disk_error();
  HostProgress& progress = run_.hosts[index_];
  host_.machine().remove(slot);
  host_.note(fmt::format("{} {}", command.name, output.end));
  run_.composer.on_end(command, output.exit_code == 0 || !is_excused);
  progress.properties[property_of_command(command)].add(
      {.is_named = true, .has_held = output.exit_code == 0});
  if (output.exit_code == 0)
    ++progress.ended_commands;
  else if (!is_excused)
    host_.fail_property(property_of_command(command), kExitStatusRule.name,
                        fmt::format("ran {}, which {}", command.name, output.end),
                        progress.last_words() + progress.gaps.text());
}

void TestCommands::forget_all() {
  for (const TestCommand*& command : commands_)
    if (command != nullptr) run_.composer.on_end(*std::exchange(command, nullptr), false);
}

}  // namespace pawl::sim::external
