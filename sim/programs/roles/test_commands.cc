#include "sim/programs/roles/test_commands.h"

#include <fmt/format.h>

#include <utility>

#include "sim/programs/verdict/verdict.h"

namespace pawl::sim::external {

void TestCommands::direct() {
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    const auto slot = static_cast<Host::Slot>(HostMachine::kFirstTestSlot + i);
    const TestCommand*& command = commands_[i];
    const bool may_run = host_.is_running() && !run_.faults.was_setup_interrupted();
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
  const ExitStatus status = status_of(
      {.exit_code = output.exit_code, .was_disturbed = host_.machine().command(slot)->has_seen_disk_error()});
  const Obligation property{Obligation::Kind::Property, command.name + " exits with 0"};
  host_.machine().remove(slot);
  host_.note(fmt::format("{} {}", command.name, output.end));
  run_.composer.on_end(command, status != ExitStatus::Excused);
  if (status == ExitStatus::Failed)
    host_.fail_by_exit(property, fmt::format("ran {}, which {}", command.name, output.end));
  if (status != ExitStatus::Succeeded) return;
  ++run_.hosts[index_].ended_commands;
  run_.record.add({Observation::Type::Met, property});
  run_.record.add({Observation::Type::Watched, command_obligation(host_.setup())});
}

void TestCommands::forget_all() {
  for (const TestCommand*& command : commands_)
    if (command != nullptr) run_.composer.on_end(*std::exchange(command, nullptr), false);
}

}  // namespace pawl::sim::external
