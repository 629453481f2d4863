#include "sim/linux/kernel.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cerrno>

#include "core/base/check.h"
#include "sim/linux/call_table.h"

namespace pawl::sim::external {
namespace {

/// Such as "ioctl(TIOCGWINSZ)". A row for all other options gives the number.
std::string call_text(const Thread& thread, const CallRow& row) {
  const std::string name = system_call_name(thread.call());
  if (!row.selector.tests.empty()) return fmt::format("{}({})", name, row.selector.option);
  // The last row with an option shows which arguments select one.
  std::vector<std::uint64_t> values;
  for (const CallRow* other : rows_of(thread.call())) {
    if (!other->selector.tests.empty()) values.clear();
    for (const ArgumentTest& test : other->selector.tests)
      values.push_back(thread.argument(test.index) & test.mask);
  }
  return values.empty() ? name : fmt::format("{}({:#x})", name, fmt::join(values, ", "));
}

void refuse_unknown_call(Thread& thread) {
  if (rows_of(thread.call()).empty()) return thread.decline(ENOSYS, system_call_name(thread.call()));
  thread.decline(EINVAL, call_text(thread, {}));
}

}  // namespace

Kernel::Kernel(const ProcessSetup& setup, ProcessDisk& disk)
    : host(setup.host),
      streams(setup),
      tracer(setup, streams.program_ends(), image),
      threads(tracer.first_process(), setup.number, setup.program.is_init),
      machine(setup, clock),
      scheduling(threads, setup.cpu_count),
      descriptors(setup, disk, tracer, threads, streams, timers),
      paths(setup, tracer, threads),
      mapped_writes(disk, tracer, threads),
      files({io, disk, paths, mapped_writes}),
      attributes(disk, tracer, clock, paths),
      names(disk, tracer, descriptors, paths, files, attributes),
      status(disk, tracer, paths, files),
      listings(setup.seed, tracer, status, paths),
      watches(ipc, disk, tracer, paths),
      proc_files(setup, threads, clock, paths, status),
      system_files(setup, tracer, paths, proc_files, status, machine),
      local_sockets({io, ipc, disk, paths, names}),
      sockets({io, streams, datagrams, host != nullptr ? &local_sockets : nullptr}),
      processes({tracer, threads, clock, family, futexes, timers, loader, streams,
                 setup.host != nullptr || setup.program.is_of_user, setup.program.keeps_background}) {
  threads.signals_other_commands =
      setup.container() != nullptr || (host != nullptr && setup.program.is_of_user);
  if (setup.container() == nullptr) return;
  Group& first = threads.groups().front();
  first.container = setup.container();
  first.user = setup.program.user.value_or(first.container->settings.user);
  for (const auto& [resource, limit] : first.container->settings.limits) set_limit(first, resource, limit);
}

void Kernel::handle_call(Thread& thread) {
  PAWL_CHECK(thread.is_at_call);
  PAWL_CHECK(thread.wait == Wait::None);
  if (ipc.has_watches) threads.note_io();
  mapped_writes.on_call(thread);
  const CallRow* const row = row_for(thread);
  if (row == nullptr) return refuse_unknown_call(thread);
  if (row->is_for_hosts && host == nullptr) return;
  switch (row->treatment) {
    case Treatment::Simulated: return row->handler(*this, thread);
    case Treatment::PassedOn: return;
    case Treatment::Ignored:
    case Treatment::Replaced: return thread.answer(-row->error);
    case Treatment::Refused: return thread.decline(row->error, call_text(thread, *row));
    case Treatment::Unsupported: thread.refuse(row->reason);
  }
}

}  // namespace pawl::sim::external
