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
#include "real/cli/output.h"
#include "real/cli/signal_handlers.h"
#include "real/cli/supervisor.h"
#include "real/edges/grpc/kept_lock.h"

namespace pawl::real::cli {
namespace {

/// For how long its place in line is taken at a time: whoever dies there holds up nobody for longer.
constexpr Duration kPlace = seconds(5);
/// How soon an end of the program is seen.
constexpr Duration kLookEvery = milliseconds(10);
/// One bit for each signal that was received and is not forwarded yet.
std::atomic<unsigned> signals_to_forward = 0;

constexpr unsigned signal_bit(int signal) { return 1U << static_cast<unsigned>(signal); }

/// Whether the nodes may only have to find a leader.
bool is_worth_another_try(ErrorCode code) {
  return code == ErrorCode::NotLeader || code == ErrorCode::Overloaded || code == ErrorCode::ShuttingDown ||
         certainty(code) == Certainty::MayHaveHappened;
}

/// Asks until somebody answers or patience ends, and says once why that takes long.
class PatientAsker {
 public:
  PatientAsker(api::Session& session, Instant until, bool (*is_given_up)())
      : session_(session), until_(until), is_given_up_(is_given_up) {}

  /// Under one key however often it is asked, so it has effect once.
  machine::Outcome change(machine::Operation operation, std::optional<machine::Guard> guard = {}) {
    // Of a renewal twice is as good as once, and nothing need be remembered.
    const bool renews = std::holds_alternative<machine::LockRenew>(operation);
    auto key = renews ? std::nullopt : std::optional(session_.make_key());
    machine::Outcome outcome = ask(machine::Request{std::move(key), std::move(operation), std::move(guard)});
    // Of a lock with a long name a repetition learns the token alone; Await tells the rest.
    if (!outcome && outcome.error().code == ErrorCode::AlreadyDone)
      return machine::InLine{outcome.error().revision};
    return outcome;
  }
  machine::Outcome ask(const client::Content& content) {
    while (true) {
      machine::Outcome outcome =
          api::call_and_wait(session_, {.content = content, .deadline = kAskedAtATime});
      if (outcome || !is_worth_another_try(outcome.error().code) || read_lease_clock() >= until_ ||
          is_given_up_())
        return outcome;
      if (!std::exchange(has_told_, true))
        write_error(fmt::format("pawl: no node available: {}; retrying\n{}\n", outcome.error().detail,
                                session_.troubles()));
    }
  }

 private:
  /// However little patience is left: that is with those who hold the lock, not with a node that is slow.
  static constexpr Duration kAskedAtATime = seconds(2);
  api::Session& session_;
  Instant until_;
  bool (*is_given_up_)();
  bool has_told_ = false;
};

}  // namespace

std::expected<Taken, Error> take_lock(api::Session& session, const Command& command, Duration patience,
                                      bool (*is_given_up)()) {
  const Instant begin = read_lease_clock();
  const Instant end = begin + patience;
  PatientAsker asker(session, end, is_given_up);
  const LockCommand& wanted = command.lock;
  const Duration place = std::clamp(patience, kLeaseMin, kPlace);
  // From when its lease counts at the latest; none: its turn came at some time.
  std::optional<Instant> since;
  Instant place_until;
  const auto acquire = [&] {
    since = read_lease_clock();
    place_until = *since + place;
    return asker.change(
        machine::LockAcquire{command.name, wanted.owner.value_or(""), wanted.lease, place, wanted.slots},
        command.guard);
  };
  const Error held_by_others{ErrorCode::LockHeld,
                             "the lock was still held when the wait timed out: try again later"};
  const auto give_up = [&](std::uint64_t token) {
    (void)asker.change(machine::LockRelease{command.name, token});
    return std::unexpected(held_by_others);
  };
  machine::Outcome outcome = acquire();
  while (outcome) {
    const Instant now = read_lease_clock();
    if (const auto* locked = std::get_if<machine::Locked>(&*outcome)) {
      const std::uint64_t token = locked->lock.token;
      if (is_given_up()) return give_up(token);
      const bool has_lease = wanted.lease > Duration{};
      if (!has_lease || (since && now < *since + nanoseconds(wanted.lease.ns / 2)))
        return Taken{.lock = locked->lock, .asked = since.value_or(begin)};
      since = now;
      outcome = asker.change(machine::LockRenew{command.name, token, wanted.lease});
    } else {
      const std::uint64_t token = std::get<machine::InLine>(*outcome).token;
      since.reset();
      if (now >= end || is_given_up()) return give_up(token);
      if (now + nanoseconds(place.ns / 2) < place_until) {
        machine::Outcome turn = asker.ask(machine::Query{machine::LockAwait{command.name, token}});
        // Whoever could not be asked has changed nothing: its place is as it was.
        if (turn || turn.error().code == ErrorCode::Fenced) outcome = std::move(turn);
      } else {
        outcome = asker.change(machine::LockRenew{command.name, token, place});
        place_until = now + place;
      }
    }
    if (outcome || outcome.error().code != ErrorCode::Fenced) continue;
    // While nobody could be asked its place or its turn went by: it stands at the end of the line again.
    if (read_lease_clock() >= end) return std::unexpected(held_by_others);
    outcome = acquire();
  }
  return std::unexpected(outcome.error());
}

int run_under(api::Session& session, const Taken& taken, const std::vector<std::string>& program) {
  const std::initializer_list<int> forwarded{SIGHUP, SIGUSR1, SIGUSR2, SIGTERM};
  signals_to_forward = 0;
  const SignalHandlers forwarding(forwarded, [](int signal) { signals_to_forward |= signal_bit(signal); });
  // A terminal sends Ctrl-C to the command as well, which decides what it means.
  const SignalHandlers keyboard({SIGINT}, [](int) {});
  const machine::Lock& lock = taken.lock;
  ::setenv("PAWL_LOCK", lock.name.c_str(), 1);
  ::setenv("PAWL_LOCK_TOKEN", std::to_string(lock.token).c_str(), 1);
  const Duration grace = nanoseconds(lock.lease.ns / 6);
  Instant lease_end = taken.asked + lock.lease;
  Supervisor supervisor(grace);
  if (!supervisor.start(program, lease_end)) {
    write_error(fmt::format("pawl: cannot start a process: {}\n", std::strerror(errno)));
    return kExitUnavailable;
  }
  const api::KeptLock held(session, lock, taken.asked);
  bool has_warned = false;
  while (true) {
    const std::optional<int> code = supervisor.try_wait();
    if (code && *code != kExitTryLater) return *code;
    if (const Instant until = held.until(); !code && std::exchange(lease_end, until) != until)
      supervisor.set_lease_end(until);
    if (read_lease_clock() >= lease_end - grace && !std::exchange(has_warned, true)) {
      write_error(fmt::format("pawl: the lock {} {}\n", lock.name,
                              held.is_lost() ? "is no longer held; killing the command"
                                             : "cannot be renewed; terminating the command"));
    }
    if (code) return *code;
    const unsigned pending = signals_to_forward.exchange(0);
    for (const int signal : forwarded)
      if ((pending & signal_bit(signal)) != 0) supervisor.forward(signal);
    std::this_thread::sleep_for(std::chrono::nanoseconds(kLookEvery.ns));
  }
}

}  // namespace pawl::real::cli
