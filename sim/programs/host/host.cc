#include "sim/programs/host/host.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "sim/base/strings.h"
#include "sim/evidence/named_values.h"
#include "sim/linux/base/pattern.h"
#include "sim/linux/base/text.h"
#include "sim/oracle/builtin.h"
#include "sim/programs/host/antithesis.h"
#include "sim/programs/host/detector_reports.h"
#include "sim/programs/host/hint.h"
#include "sim/run/system_calls.h"

namespace pawl::sim::external {
namespace {

/// Hosts whose wall clocks agreed to the nanosecond would seed their random numbers alike.
constexpr Duration kWallSkew = nanoseconds(137'003);
/// Time must pass between two steps.
constexpr Duration kStepPause = microseconds(50);
/// Docker's delay grows to a minute, which would use up the time for recovery.
constexpr Duration kRestartDelayMax = milliseconds(6'400);
constexpr Duration kRestartAfterFailedSync = milliseconds(200);
constexpr Duration kReadyCheckInterval = milliseconds(500);
constexpr Duration kLeaderProbeInterval = seconds(2);
constexpr Duration kCheckTimeout = seconds(10);
/// A runtime's report belongs to a fatal signal that follows within this time.
constexpr Duration kDeathAfterReport = seconds(1);
constexpr std::size_t kLogLinesPerStep = 200;
constexpr std::size_t kLogLineShown = 1'000;
constexpr std::size_t kReportLinesQuoted = 3;

/// It follows the name of the host.
std::string crash_text(const FatalSignal& signal) {
  return signal.is_of_first_process ? "was killed by " + signal.name
                                    : fmt::format("has a process, {}, that was killed by {}",
                                                  single_line(signal.program), signal.name);
}

}  // namespace

std::string core_prefix(const HostOptions& options, const std::string& host) {
  return options.core_directory.empty() ? "" : options.core_directory + '/' + host;
}

Host::Host(const Parts& parts, std::uint32_t index, std::uint64_t life, const DiskImage& image)
    : setup_(parts.cluster.hosts[index]),
      failing_lines_(parts.cluster.failing_lines),
      options_(parts.options),
      record_(parts.record),
      run_(parts.run),
      machine_(parts.cluster, index, life, image,
               {(*parts.options.spare_directories)[setup_.name], record_.container_root, parts.shared_root},
               parts.choices, parts.options.segment_size),
      wall_offset_{parts.cluster.wall_offset.ns + kWallSkew.ns * index},
      has_corrupt_files_(!image.corrupt_sectors.empty()) {
  step_.notes = image.describe_corruption();
  if (options_.lists_calls) machine_.list_calls();
}

UnsyncedChanges Host::unsynced() {
  UnsyncedChanges changes = machine_.directory().unsynced();
  changes.has_refused_corruption = has_corrupt_files_ && has_ended_;
  return changes;
}

void Host::begin_step(Now now) {
  now_ = now.monotonic.ns + kHostUptime.ns;
  wake_at_ = kNoDeadline;
  shown_lines_ = 0;
  machine_.set_time(now_, now.wall.ns + wall_offset_.ns, run_.now());
  const std::int64_t lead = now.wall.ns - run_.now().ns;
  if (std::exchange(wall_lead_, lead) != lead) machine_.note_clock_set();
}

void Host::wake_at(SimTime time) {
  if (time != kSimNever) wake_by(now_ + (time - run_.now()).ns);
}

std::vector<Segment> Host::take_segments() {
  std::vector<Segment> segments = machine_.network().take_segments();
  for (const Segment& segment : segments) {
    hash_.add(segment.sender.connection).add(std::string_view(segment.bytes));
    if (options_.lists_calls)
      step_.details.push_back(fmt::format("{}a segment of {} bytes with the hash {:016x}", kSystemCallLine,
                                          segment.bytes.size(),
                                          Hasher().add(std::string_view(segment.bytes)).finish().low));
  }
  return segments;
}

HostStep Host::end_step() {
  if (runtime_report_ &&
      (now_ >= runtime_report_->deadline || (!is_running_ && machine_.command(Slot::kSide) == nullptr)))
    judge_runtime_report();
  if (wake_at_ != kNoDeadline)
    step_.wake_at = Instant{(wake_at_ <= now_ ? now_ + kStepPause.ns : wake_at_) - kHostUptime.ns};
  for (const std::int64_t ms : machine_.choices().take_stalls_ms())
    note(fmt::format("a thread stalls for {} ms", ms));
  return std::exchange(step_, {});
}

bool Host::keep_running(const std::string& command, SiteObserver* sites, HostHolds* holds) {
  const bool starts = !is_running_ && now_ >= restart_at_;
  if (starts) {
    if (setup_.container && record_.start_count == 0)
      note(fmt::format("has the image sha256:{}", setup_.container->image->digest));
    note("runs: " + excerpt(command, 300));
    record_.recent_errors.clear();
    start(command, {.count = ++record_.start_count, .sites = sites, .holds = holds});
  }
  if (!is_running_) wake_by(restart_at_);
  if (is_running_ && is_retiring_) machine_.command(Slot::kMain)->terminate(now_);
  if (is_retiring_ && setup_.container && stop()) {
    remove();
    has_ended_ = step_.has_left = true;
  }
  return starts;
}

void Host::start(const std::string& command, HostMachine::Start how) {
  how.core_prefix = core_prefix(options_, setup_.name);
  how.paths = options_.paths;
  machine_.start(Slot::kMain, command, how);
  is_running_ = true;
  started_at_ = checked_at_ = now_;
  failed_checks_ = 0;
  next_check_at_ = next_probe_at_ = now_ + kReadyCheckInterval.ns;
}

bool Host::stop() {
  RunningCommand* const command = machine_.command(Slot::kMain);
  if (command == nullptr) return false;
  const std::string signal = setup_.container ? "its stop signal" : "SIGTERM";
  if (!was_terminated()) note("gets " + signal);
  command->terminate(now_);
  if (now_ <
      command->terminated_at() + (setup_.container ? setup_.container->stop_time : kKillAfterSigterm).ns)
    return false;
  note("is killed, because it has ignored " + signal);
  return true;
}

void Host::remove() {
  machine_.remove(Slot::kMain);
  for (std::size_t slot = Slot::kFirstExecSlot; slot < machine_.slot_count(); ++slot)
    machine_.remove(static_cast<Slot>(slot));
  is_running_ = is_retiring_ = has_said_ready_ = false;
  standing_ = {};
  set_leading(false);
  state_.clear();
}

void Host::kill_programs(Instant restart_at) {
  // The kill may strike in the very step in which the server has left, and then takes the place of that
  // restart.
  has_ended_ = false;
  own_exit_count_ = 0;
  remove();
  machine_.remove(Slot::kSide);
  machine_.abandon_writes();
  restart_at_ = restart_at.ns + kHostUptime.ns;
}

Host::Exec Host::start_exec(const std::string& command) {
  const Exec exec{machine_.free_exec_slot(), record_.start_count};
  machine_.start(exec.slot, command, {.count = exec.start_count});
  return exec;
}

void Host::start_beside(const std::string& command, HostMachine::Start how) {
  how.core_prefix = core_prefix(options_, setup_.name);
  machine_.remove(Slot::kSide);
  machine_.start(Slot::kSide, command, how);
  side_job_ = SideJob::Given;
}

void Host::start_check(SideJob job, const std::string& command) {
  machine_.remove(Slot::kSide);
  machine_.start(Slot::kSide, command, {.count = record_.start_count, .paths = options_.paths});
  side_job_ = job;
}

bool Host::check_readiness(bool is_first_start) {
  const ReadySign& sign = setup_.ready;
  if (setup_.service.is_one_shot) return false;
  if (setup_.service.may_be_silent && has_come_up()) return true;
  if (sign.command.empty() || has_said_ready_)
    return has_said_ready_ || (sign.log.empty() && machine_.network().is_listening(sign.port));
  if (sign.health && is_first_start) {
    keep_health_pace(*sign.health);
  } else if (now_ >= next_check_at_) {
    start_check(SideJob::ReadinessCheck, sign.command);
    next_check_at_ = now_ + kCheckTimeout.ns;
  }
  return false;
}

void Host::keep_health_pace(const HealthTimes& times) {
  if (machine_.command(Slot::kSide) != nullptr) {
    if (now_ < checked_at_ + times.timeout.ns) return wake_by(checked_at_ + times.timeout.ns);
    machine_.remove(Slot::kSide);
    note("its health check is killed, because it has not ended in time");
    ProcessOutput killed;
    killed.exit_code = 128 + SIGKILL;
    end_readiness_check(killed);
  }
  const bool is_starting = checked_at_ < started_at_ + times.start_period.ns;
  const std::int64_t due = checked_at_ + (is_starting ? times.start_interval : times.interval).ns;
  if (now_ < due) return wake_by(due);
  start_check(SideJob::ReadinessCheck, setup_.ready.command);
  checked_at_ = now_;
}

bool Host::has_come_up() {
  return is_running_ && (machine_.network().is_listening(0) || now_ >= started_at_ + kSilentStartTime.ns);
}

bool Host::end_readiness_check(const ProcessOutput& output) {
  next_check_at_ = now_ + kReadyCheckInterval.ns;
  const std::optional<HealthTimes>& health = setup_.ready.health;
  if (health && output.exit_code != 0 && checked_at_ >= started_at_ + health->start_period.ns)
    ++failed_checks_;
  checked_at_ = now_;
  return output.exit_code == 0 && is_running_;
}

void Host::probe_leader() {
  if (setup_.leader.command.empty() || now_ < next_probe_at_) return;
  if (machine_.command(Slot::kSide) != nullptr && side_job_ == SideJob::Given) return;
  start_check(SideJob::LeaderProbe, setup_.leader.command);
  next_probe_at_ = now_ + kCheckTimeout.ns;
}

void Host::end_leader_probe(const ProcessOutput& output) {
  next_probe_at_ = now_ + kLeaderProbeInterval.ns;
  set_leading(output.exit_code == 0 && is_running_);
}

void Host::set_leading(bool leads) {
  if (std::exchange(is_leading_, leads) != leads) step_.leads = leads;
}

std::optional<RunningCommand::Output> Host::run(Slot slot) {
  std::optional<RunningCommand::Output> output = machine_.run(slot);
  if (!output) return output;
  const ProcessOutput& process = output->process;
  step_.is_idle = false;
  has_allowed_crash_ = false;
  own_limit_ = output->own_limit;
  // A node sees the real /proc, so its calls may vary while its messages do not.
  if (setup_.node)
    hash_.add(std::string_view(process.standard_output));
  else
    hash_.add(process.call_hash);
  hash_.add(process.wake_at);
  for (const ProcessOutput::Report& report : process.reports) hash_.add(std::string_view(report.bytes));
  record_.call_count += process.call_count;
  for (const std::string& call : process.calls) step_.details.push_back(std::string(kSystemCallLine) + call);
  for (const Gap& gap : process.gaps)
    if (record_.gaps.add(gap)) note(gap_note(gap));
  if (!process.gaps.empty()) machine_.choices().set_gaps(record_.gaps.text());
  if (process.is_endless)
    fail_by_quote("writes endless output", "it never waits for input or for time to pass");
  read_log(slot, output->log);
  for (const std::string& line : output->assertions) read_assertion(line);
  record_.unfinished_assertions += output->unfinished_assertions;
  return output;
}

void Host::read_log(Slot slot, std::span<const std::string> lines) {
  const bool is_of_check = slot == Slot::kSide && side_job_ != SideJob::Given;
  const char* const check_label = is_probing_leader() ? "leader probe: " : "readiness check: ";
  const std::string label = is_of_check ? check_label : setup_.node ? "stderr: " : "log: ";
  std::vector<std::string_view> shown;
  std::string_view last_hint;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::string& line = lines[i];
    if (slot == Slot::kMain && !setup_.ready.log.empty() && line.contains(setup_.ready.log))
      has_said_ready_ = true;
    // No line tells that it has ceased to lead, so each one may be a new beginning.
    if (slot == Slot::kMain && !setup_.leader.log.empty() && contains_pattern(line, setup_.leader.log))
      step_.leads = is_leading_ = true;
    judge_line(lines.subspan(i), is_of_check);
    if (options_.keeps_log && !is_of_check) record_.keep_line(line);
    if (read_hint(line)) {
      last_hint = line;
      continue;
    }
    if (!is_of_check) record_.add_recent(line);
    if (is_of_check && !is_probing_leader()) record_.check_output = excerpt(line, 200);
    shown.emplace_back(line);
  }
  // The last lines are likeliest to say why a program has ended.
  const std::size_t omitted = shown.size() - std::min(shown.size(), kLogLinesPerStep - shown_lines_);
  if (omitted > 0) note(fmt::format("{}({} lines omitted)", label, omitted));
  for (const std::string_view line : std::span(shown).subspan(omitted))
    note(label + excerpt(line, kLogLineShown));
  shown_lines_ += shown.size() - omitted;
  if (!last_hint.empty()) step_.details.push_back(label + excerpt(last_hint, kLogLineShown));
}

void Host::judge_line(std::span<const std::string> lines, bool is_of_check) {
  // Sanitizers colour their reports, and an excerpt has no terminal controls.
  const std::string line = excerpt(lines.front(), kLogLineShown);
  const auto quote = [&] {
    return excerpt(fmt::format("{}", fmt::join(lines.first(std::min(kReportLinesQuoted, lines.size())), " ")),
                   400);
  };
  if (const std::string_view detector = detector_of(line); !detector.empty())
    fail_by_quote(fmt::format("has a report of {}", detector), quote());
  if (is_of_check) return;
  for (const std::string& text : failing_lines_)
    if (line.contains(text) || lines.front().contains(text))
      run_.fail(
          obligation_of_line(text),
          quoting(kAssertionRule.name, fmt::format("printed {:?}, which fail_on_log names", text), quote()));
  // A client may die of any error, and a test suite may provoke such reports.
  const std::string_view fault = setup_.role == HostSetup::Role::Server ? runtime_fault_of(line) : "";
  if (fault.empty() || runtime_report_) return;
  runtime_report_ = {fmt::format("has a runtime's report of {}", fault), quote(),
                     now_ + kDeathAfterReport.ns};
  if (setup_.may_crash.empty()) judge_runtime_report();
}

void Host::judge_runtime_report() {
  if (const auto report = std::exchange(runtime_report_, std::nullopt))
    fail_by_quote(report->what, report->quote);
}

bool Host::read_hint(const std::string& line) {
  const auto hint = parse_hint(line);
  if (!hint) {
    fail_by_quote("wrote a hint that " + hint.error(), excerpt(line, 200));
    return false;
  }
  if (setup_.role == HostSetup::Role::Server) {
    standing_ = {hint->is_leader.value_or(standing_.leads), hint->term.value_or(standing_.epoch)};
    if (hint->is_leader) set_leading(*hint->is_leader);
    if (hint->is_leader == true && hint->term) step_.terms_led.push_back(*hint->term);
  }
  if (hint->state) state_ = excerpt(*hint->state, kLogLineShown);
  const Obligation property{hint->property ? Obligation::Kind::Property : Obligation::Kind::Rule,
                            excerpt(hint->property.value_or("no program reports a violation"), 300)};
  if (hint->property) run_.add({Observation::Type::Watched, property});
  if (hint->violation) {
    Violation violation =
        quoting(kAssertionRule.name,
                hint->property ? fmt::format("reports that {:?} is broken", property.name) : "reports",
                excerpt(*hint->violation, 500));
    violation.about = hint->property ? property.name : "";
    run_.fail(property, std::move(violation));
  }
  return !hint->violation && (hint->is_leader || hint->term || hint->state || hint->property);
}

void Host::read_assertion(const std::string& line) {
  const auto parsed = parse_antithesis_line(line);
  if (!parsed)
    throw CannotSimulate(fmt::format("{} wrote a line to {} that {}: {}", setup_.name, kAssertionsPath,
                                     parsed.error(), excerpt(line, 200)));
  has_said_ready_ = has_said_ready_ || parsed->is_setup_complete;
  record_.has_completed_setup = record_.has_completed_setup || parsed->is_setup_complete;
  record_.has_asserted = record_.has_asserted || parsed->is_hit;
  if (parsed->quiet_seconds) {
    note(fmt::format("asks for {} s without faults", *parsed->quiet_seconds));
    step_.quiet_time = std::max(step_.quiet_time.value_or(Duration{}), seconds(*parsed->quiet_seconds));
  }
  if (!parsed->message) return;
  const Obligation property{Obligation::Kind::Property, *parsed->message};
  if (parsed->must_be_reached) run_.add({Observation::Type::Required, property});
  if (parsed->is_invariant || parsed->is_reached)
    run_.add({parsed->is_invariant ? Observation::Type::Watched : Observation::Type::Met, property});
  if (!parsed->has_failed) return;
  const std::string what = "failed the assertion \"" + property.name + '"';
  const bool may_fail = std::ranges::count(setup_.may_fail, property.name) > 0;
  if (may_fail) note(what + ", as may_fail allows");
  run_.add({.type = Observation::Type::Broken,
            .obligation = property,
            .violation = quoting(kAssertionRule.name, what, parsed->details),
            .is_allowed = may_fail});
}

void Host::judge_signals(std::span<const FatalSignal> signals) {
  for (const FatalSignal& signal : signals) {
    if (!signal.is_of_first_process) note(crash_text(signal));
    const bool is_refusal = signal.is_abort && (signal.follows_disk_error || has_corrupt_files_);
    if (std::ranges::count(setup_.may_crash, signal.program) > 0) {
      has_allowed_crash_ = true;
      runtime_report_.reset();
    } else if (!is_refusal) {
      fail_at_end({Obligation::Kind::Server},
                  violation_of_host(setup_, record_, kCrashRule.name, crash_text(signal)));
    }
  }
}

bool Host::may_leave() {
  return is_retiring_ || (!was_terminated() && (has_corrupt_files_ || has_allowed_crash_ ||
                                                machine_.command(Slot::kMain)->has_seen_disk_error()));
}

void Host::judge_exit(const ProcessOutput& output) {
  if (may_leave()) {
    if (!is_retiring_) count_restart(output);
    // A new start of the host would empty the cache, and hide a recovery that trusts it.
    if (!is_retiring_ && !has_corrupt_files_ && machine_.directory().has_failed_pages())
      return restart_at(now_ + kRestartAfterFailedSync.ns);
    has_ended_ = step_.has_left = true;
    return;
  }
  if (was_terminated()) return;
  const bool is_covered = output.exit_code != 0 || !setup_.service.restarts_only_on_failure;
  if (setup_.restart_delay && is_covered &&
      own_exit_count_++ < setup_.service.restarts_max.value_or(UINT32_MAX)) {
    count_restart(output);
    const bool keeps_failing = setup_.service.backs_off && now_ < started_at_ + kHealthyRunTime.ns;
    restart_delay_ = std::max(*setup_.restart_delay,
                              keeps_failing ? std::min(restart_delay_ * 2, kRestartDelayMax) : Duration{});
    return restart_at(now_ + restart_delay_.ns);
  }
  has_ended_ = true;
  Violation violation = violation_of_host(setup_, record_, kCrashRule.name, output.end);
  if (output.exit_code > 0) add_cause_of_exit(violation, record_);
  if (output.exit_code == 0 && output.has_left_processes)
    violation.advice = "it seems to have gone into the background, but a server must stay in the foreground";
  fail_at_end({Obligation::Kind::Server}, std::move(violation));
  // The run goes on if that failure is known, and the rest can only be judged with a running server.
  step_.has_left = run_.findings().is_clean();
}

void Host::count_restart(const ProcessOutput& output) {
  ++record_.restart_count;
  if (record_.first_own_exit.empty()) record_.first_own_exit = output.end + record_.last_words();
}

void Host::fail_by_exit(Obligation obligation, const std::string& what) {
  Violation violation = violation_of_host(setup_, record_, kExitStatusRule.name, what);
  add_cause_of_exit(violation, record_);
  violation.values = values_named_in(fmt::format("{}", fmt::join(record_.recent_log, " | ")));
  fail_at_end(std::move(obligation), std::move(violation));
}

void Host::fail_at_end(Obligation obligation, Violation violation) {
  run_.add({.type = Observation::Type::Broken,
            .obligation = std::move(obligation),
            .violation = std::move(violation),
            .own_limit = std::string(own_limit_)});
}

void Host::fail_by_quote(const std::string& what, const std::string& quote) {
  run_.fail({Obligation::Kind::Server}, quoting(kCrashRule.name, what, quote));
}

Violation Host::quoting(std::string_view oracle, const std::string& what, const std::string& quote) const {
  Violation violation{.oracle = std::string(oracle),
                      .detail = fmt::format("{} {}{}{}", setup_.name, what, quote.empty() ? "" : ": ", quote),
                      .about = what};
  // The gaps seldom bear on an assertion, and the numbers in the report of a crash are no values of the
  // application.
  if (oracle == kAssertionRule.name)
    violation.values = values_named_in(quote);
  else
    violation.gaps = record_.gaps.text();
  return violation;
}

}  // namespace pawl::sim::external
