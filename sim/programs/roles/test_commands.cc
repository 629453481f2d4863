#include "sim/programs/roles/test_commands.h"

#include <fmt/format.h>

#include "core/base/check.h"
#include "sim/programs/verdict/verdict.h"

namespace pawl::sim::external {

TestCommands::~TestCommands() {
  for (const Started& each : started_) run_.composer.on_end(*each.command, TestComposer::End::ByFault);
}

void TestCommands::direct() {
  const bool may_run = host_.is_running() && !run_.faults.was_setup_interrupted();
  std::erase_if(started_, [&](const Started& each) {
    const bool runs = host_.runs(each.exec);
    if (runs && may_run && !run_.composer.must_kill(*each.command)) return false;
    host_.note(each.command->name + " is killed");
    if (runs) host_.machine().remove(each.exec.slot);
    run_.composer.on_end(*each.command, runs ? TestComposer::End::ByComposer : TestComposer::End::ByFault);
    return true;
  });
  while (const TestCommand* const command = may_run ? run_.composer.take_next(index_, run_.now()) : nullptr) {
    host_.note("runs: " + command->name);
    started_.push_back({command, host_.start_exec(command->path)});
  }
}

void TestCommands::on_end(Host::Slot slot, const ProcessOutput& output) {
  const auto ended = std::ranges::find_if(
      started_, [&](const Started& each) { return each.exec.slot == slot && host_.runs(each.exec); });
  PAWL_CHECK(ended != started_.end());
  const TestCommand& command = *ended->command;
  started_.erase(ended);
  const ExitStatus status = status_of(
      {.exit_code = output.exit_code, .was_disturbed = host_.machine().command(slot)->has_seen_disk_error()});
  const Obligation property{Obligation::Kind::Property, command.property()};
  host_.machine().release(slot, output);
  host_.note(fmt::format("{} {}", command.name, output.end));
  run_.composer.on_end(
      command, status == ExitStatus::Excused ? TestComposer::End::ByFault : TestComposer::End::ByItself);
  if (status == ExitStatus::Failed)
    host_.fail_by_exit(property, fmt::format("ran {}, which {}", command.name, output.end));
  if (status != ExitStatus::Succeeded) return;
  ++run_.hosts[index_].ended_commands;
  run_.record.add({Observation::Type::Met, property});
  run_.record.add({Observation::Type::Watched, command_obligation(host_.setup())});
}

}  // namespace pawl::sim::external
