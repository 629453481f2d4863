#include "real/cli/under_lock.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <thread>
#include <utility>

#include "core/base/limits.h"
#include "real/base/failure.h"
#include "real/base/lease_clock.h"
#include "real/base/resolver.h"
#include "real/cli/output.h"
#include "real/cli/signal_handlers.h"
#include "real/cli/supervisor.h"
#include "real/clients/cpp/internal/lock_keeper.h"

namespace pawl::real::cli {
namespace {

/// How long a node may take, however little of the wait is left. After that the user is told of the delay.
constexpr Duration kNodeTime = seconds(2);
/// How soon an end of the program is seen.
constexpr Duration kLookEvery = milliseconds(10);
/// One bit for each signal that was received and is not forwarded yet.
std::atomic<unsigned> signals_to_forward = 0;

constexpr unsigned signal_bit(int signal) { return 1U << static_cast<unsigned>(signal); }

/// Returns the exit code of `pawl`, given that of the program.
int release_after(int code, client::LockKeeper& held, Instant lease_end) {
  held.leave();
  // If `pawl` was stopped, the lease may have expired after the program had ended.
  if (!held.lost().stop_requested() || read_lease_clock() >= lease_end) return code;
  write_error(fmt::format("pawl: the lock {} was lost before the command ended with exit code {}\n",
                          held.grant().lock.name, code));
  return kExitTryLater;
}

}  // namespace

std::expected<client::LockGrant, Error> take_lock(api::Session& session, const Command& command,
                                                  Duration patience, bool (*is_given_up)()) {
  client::Transport transport(session, patience + kNodeTime);
  std::stop_source given_up;
  client::RetryPolicy policy = transport.policy({.stop = given_up.get_token()});
  bool has_told = false;
  policy.on_wait = [&](Duration waited) {
    if (is_given_up()) given_up.request_stop();
    if (waited < kNodeTime || patience <= kNodeTime || session.call_count() == 0 ||
        std::exchange(has_told, true))
      return;
    const std::optional<Error>& error = session.last_error();
    write_error(fmt::format("pawl: no node available: {}; retrying\n{}\n",
                            error ? error->detail : "no response", session.troubles()));
  };
  const LockCommand& wanted = command.lock;
  const machine::LockAcquire request{command.name, wanted.owner.value_or(""),
                                     wanted.lease, std::clamp(patience, kLeaseMin, client::kQueueLease),
                                     wanted.slots, wanted.in_memory};
  auto grant = client::acquire_lock(transport, {request, patience, command.guard}, policy);
  if (grant && !is_given_up()) return *std::move(grant);
  if (grant) {
    client::abandon_lock(transport, grant->release(), wanted.lease);
    return std::unexpected(client::error_of(client::cancelled().error()));
  }
  // A place in the queue that could not be given up expires within seconds.
  if (grant.error().code == ErrorCode::LockHeld) grant.error().certainty = Certainty::DidNotHappen;
  return std::unexpected(client::error_of(grant.error()));
}

int run_under(api::Session& session, const client::LockGrant& taken,
              const std::vector<std::string>& program) {
  const std::initializer_list<int> forwarded{SIGHUP, SIGUSR1, SIGUSR2, SIGTERM};
  signals_to_forward = 0;
  const SignalHandlers forwarding(forwarded, [](int signal) { signals_to_forward |= signal_bit(signal); });
  // A terminal sends Ctrl-C to the command as well, which decides what it means.
  const SignalHandlers keyboard({SIGINT}, [](int) {});
  const machine::Lock& lock = taken.lock;
  ResolverChoice::hide_from_children();
  ::setenv("PAWL_LOCK", lock.name.c_str(), 1);
  ::setenv("PAWL_LOCK_TOKEN", std::to_string(lock.token).c_str(), 1);
  const Duration grace = nanoseconds(lock.lease.ns / 6);
  Instant lease_end = taken.asked + lock.lease;
  Supervisor supervisor(grace);
  if (!supervisor.start(program, lease_end)) {
    write_error(fmt::format("pawl: cannot start a process: {}\n", std::strerror(errno)));
    return kExitUnavailable;
  }
  client::LockKeeper held(std::make_shared<client::Transport>(session, kNodeTime), taken,
                          client::LockKeeper::Loss::Final);
  bool has_warned = false;
  // A loss moves `lease_end` into the past, but only the real end can explain a loss after the program's end.
  Instant granted_end = lease_end;
  while (true) {
    const std::optional<int> code = supervisor.try_wait();
    if (code && *code != kExitTryLater) return release_after(*code, held, granted_end);
    if (const Instant until = held.held_until(); !code && std::exchange(lease_end, until) != until)
      supervisor.set_lease_end(until);
    granted_end = std::max(granted_end, lease_end);
    if (read_lease_clock() >= lease_end - grace && !std::exchange(has_warned, true)) {
      write_error(fmt::format("pawl: the lock {} {}\n", lock.name,
                              held.is_held() ? "cannot be renewed; terminating the command"
                                             : "is no longer held; killing the command"));
    }
    if (code) return *code;
    const unsigned pending = signals_to_forward.exchange(0);
    for (const int signal : forwarded)
      if ((pending & signal_bit(signal)) != 0) supervisor.forward(signal);
    std::this_thread::sleep_for(std::chrono::nanoseconds(kLookEvery.ns));
  }
}

}  // namespace pawl::real::cli
