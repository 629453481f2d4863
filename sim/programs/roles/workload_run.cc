#include "sim/programs/roles/workload_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "sim/linux/base/text.h"
#include "sim/programs/base/json.h"

namespace pawl::sim::external {
namespace {

/// A run draws the size of its longest values from these.
constexpr std::array<std::uint64_t, 3> kValueSizes{20, 300, 6'000};
/// The drivers begin their operations at nearly the same time, so that few operations make many races.
constexpr Range kTurnJitterUs{0, 3'000};
/// While the run only waits for a slow recovery.
constexpr Duration kSlowInterval = milliseconds(500);
constexpr Duration kOutageInterval = seconds(1);
/// The clients of a calm run are so many times as fast, for so many calls. A workload without keys gets
/// fewer, because its reads may return all that was written.
constexpr std::int64_t kCalmSpeed = 10;
constexpr std::size_t kCalmCalls = 1'200;
constexpr std::size_t kCalmCallsWithoutKeys = 400;
constexpr int kBulkWritesPerTurn = 2;
constexpr const char* kBulkWrite = "bulk write";
constexpr Duration kProbePause = milliseconds(100);
/// The figure that counts the cas calls that the checker does not see.
constexpr std::string_view kOmittedFigure = "cas refused unconditionally";

/// From the lines to and from a client program.
ToldCall told_call(std::string client, const std::string& operation, const std::string& answer, SimTime now) {
  const Json asked = parse_object(operation).value_or(Json());
  const Json told = parse_object(answer).value_or(Json());
  const auto text = [](const Json& value) { return value.is_null() ? std::string() : text_of(value); };
  const Json& type = member(told, "type");
  return {.client = std::move(client),
          .request = text(member(asked, "f")),
          .body = text(member(asked, "value")),
          .end = type == "ok"     ? CallEnd::Done
                 : type == "fail" ? CallEnd::Refused
                                  : CallEnd::Unknown,
          .reply = text(member(told, type == "ok" ? "value" : "error")),
          .ended = now};
}

Violation violation_of_rejection(std::string_view oracle, const Rejection& rejection) {
  return {.oracle = std::string(oracle),
          .detail = rejection.what + ": " + rejection.detail,
          .about = rejection.what,
          .advice = rejection.advice};
}

WorkloadSettings settings_of(const RunParts& run, const DriverWorkload& setup, const PlainPlan& plan,
                             Stream& choices) {
  const auto knob = [&](const PlainKnob& which) { return static_cast<std::uint64_t>(plan.knob(which.name)); };
  WorkloadSettings settings{
      .node_count = static_cast<std::uint32_t>(setup.servers.size()),
      .key_count = setup.kind->key_count,
      .writes_per_key_max = knob(kWritesPerKeyKnob),
      .transaction_length_max = knob(kTransactionLengthKnob),
      .settle = seconds(3),
      .final_call_time = run.times.call(),
      .may_clocks_jump = std::ranges::count(plan.faults, FaultKind::ClockJump, &FaultPlan::kind) > 0,
      .replica_count = setup.replica_count};
  settings.names = setup.servers;
  settings.hides_error_codes = !run.cluster.nodes;
  if (run.cluster.nodes) settings.silence_advice = "--allow-silent-nodes permits that";
  settings.is_minimal = run.style.needs.are_listed();
  for (const std::string& server : setup.servers)
    settings.duties.push_back(run.members.duty_of(run.cluster.index_of(server)));
  // Replicas are where two readers are most likely to disagree.
  settings.separates_reads =
      run.style.kind == RunStyle::Kind::Calm && setup.kind->name == "list-append" &&
      choices.chance("calm.separates_reads", setup.replica_count > 0 ? 750'000 : 200'000);
  if (run.style.kind == RunStyle::Kind::Calm && settings.key_count > 0 && !settings.separates_reads) {
    // Some races need a key that does not exist yet, so keys may also be replaced sooner.
    settings.key_count =
        std::max<std::uint64_t>(1, settings.key_count - 1 - choices.choose("calm.fewer_keys", 2, 0));
    settings.writes_per_key_max =
        std::max<std::uint64_t>(1, settings.writes_per_key_max >> choices.choose("calm.fewer_writes", 3, 0));
  }
  // What the user has set also holds in a calm run.
  if (knob(kKeyCountKnob) != 0) settings.key_count = knob(kKeyCountKnob);
  // After the faults, the run waits until each kind of call has been answered.
  if (!run.cluster.nodes && run.style.kind != RunStyle::Kind::Calm)
    settings.reads_rarely = [&run] { return run.phase() == Phase::Driving; };
  if (!run.cluster.nodes) return settings;
  settings.settle = milliseconds(plan.knob(kSettleKnob.name));
  settings.allows_silent_nodes = knob(kSilentNodesKnob) != 0;
  return settings;
}

}  // namespace

WorkloadRun::WorkloadRun(RunParts& parts, const PlainPlan& plan, Stream& choices)
    : run(parts),
      setup(parts.cluster.workload.value()),
      generator(setup.kind->make(settings_of(run, setup, plan, choices))),
      timeout(setup.timeout),
      required_ppm(static_cast<std::uint64_t>(plan.knob(kAvailabilityKnob.name))) {
  if (run.cluster.nodes) {
    const std::int64_t chosen_ms = plan.knob(kTimeoutKnob.name);
    timeout = milliseconds(
        chosen_ms != 0 ? chosen_ms : std::max(setup.kind->timeout_ms, plan.network.delay_us.max / 100));
    if (plan.knob(kSilentNodesKnob.name) != 0)
      for (std::uint32_t node = 0; node < run.cluster.server_count; ++node) run.service.excuse(node);
    return;
  }
  protocol.emplace(setup.kind->name, kValueSizes[choices.choose("value_size", kValueSizes.size(), 0)]);
  bulk_writes_left = std::uint64_t{setup.bulk_mib[choices.choose("bulk", setup.bulk_mib.size(), 0)]} *
                     ((1U << 20U) / kBulkWriteSize);
}

std::vector<std::uint32_t> WorkloadRun::members() const {
  std::vector<std::uint32_t> nodes;
  for (std::uint32_t node = 0; node < setup.servers.size(); ++node)
    if (const std::uint32_t host = run.cluster.index_of(setup.servers[node]);
        run.members.is_member(host) && !run.stops.keeps_down(host))
      nodes.push_back(node);
  if (nodes.empty()) nodes.push_back(0);
  return nodes;
}

std::optional<std::uint32_t> WorkloadRun::struck_node() const {
  const std::optional<std::uint32_t> host = run.faults.load().struck_host();
  if (!host || !run.style.calls_struck_host) return std::nullopt;
  const auto node = std::ranges::find(setup.servers, run.cluster.hosts[*host].name);
  if (node == setup.servers.end() || !run.members.is_member(*host)) return std::nullopt;
  return static_cast<std::uint32_t>(node - setup.servers.begin());
}

Duration WorkloadRun::next_interval(bool reads_replica) {
  if (run.service.is_slow(run.now())) return std::max(setup.interval, kSlowInterval);
  if (run.faults.is_middle_of_outage()) return std::max(setup.interval, kOutageInterval);
  if (run.style.kind != RunStyle::Kind::Calm || run.now() < run.faults.begin())
    return setup.has_fixed_interval ? setup.interval : run.faults.call_interval(setup.interval);
  const bool has_made_all_calls =
      history.calls().size() >= (setup.kind->key_count > 0 ? kCalmCalls : kCalmCallsWithoutKeys);
  if (has_made_all_calls) run.phases.end_load();
  // While the writers wait for each other, a replica has nothing new to show.
  const bool is_idle = reads_replica && run.now() > last_primary_call + setup.interval;
  const bool is_fast = !has_made_all_calls && run.phase() == Phase::Driving && !is_idle;
  return is_fast ? nanoseconds(setup.interval.ns / kCalmSpeed) : setup.interval;
}

std::string WorkloadRun::doubt() const {
  std::string last_error;
  for (const OperationHistory::Call& call : history.calls()) {
    if (call.completion.end == CallEnd::Done && !call.operation.is_local) return {};
    if (!call.completion.error.empty()) last_error = call.completion.error;
  }
  const std::size_t first = protocol ? run.cluster.server_count + setup.first_driver - 1 : 0;
  return fmt::format(
      "no operation succeeded, so the run proves nothing; the last error: {}; {} is the first {}{}",
      excerpt(last_error, 300), run.cluster.hosts[first].name, protocol ? "client" : "node",
      run.hosts[first].last_words());
}

void WorkloadRun::judge(std::vector<Figure>& figures) const {
  std::uint64_t successes = 0;
  std::uint64_t omitted = 0;
  for (const OperationHistory::Call& call : history.calls()) {
    successes += call.completion.end == CallEnd::Done ? 1 : 0;
    omitted += call.completion.is_omitted ? 1 : 0;
  }
  if (omitted > 0) figures.push_back({kOmittedFigure, omitted});
  const std::uint64_t calls = history.calls().size();
  if (is_complete && successes * 1'000'000 < required_ppm * calls)
    run.record.fail({Obligation::Kind::Rule, std::string(kAvailabilityRule.name)},
                    {std::string(kAvailabilityRule.name),
                     fmt::format("only {} of {} calls succeeded", successes, calls)});
  if (const std::string reason = doubt(); !reason.empty())
    run.record.add({Observation::Type::Unobserved, {Obligation::Kind::Calls}, reason});
}

void WorkloadRun::judge_lost_data() const {
  if (const auto lost = is_complete ? generator->lost_data() : std::nullopt)
    run.record.fail({Obligation::Kind::History}, violation_of_rejection(kWritesVisibleRule.name, *lost));
}

void WorkloadRun::add_counts(std::vector<Count>& counts) const {
  // A server that refuses every call of one kind must not pass because the checker saw none.
  for (const OperationHistory::Call& call : history.calls())
    if (call.completion.is_omitted || (run.cluster.model.empty() && call.operation.is_for_checker) ||
        (!call.operation.is_for_checker && call.operation.function != kBulkWrite))
      counts.push_back({Counted::SuccessfulCalls, call.operation.function,
                        call.completion.end == CallEnd::Done ? 1U : 0U});
}

void WorkloadDriver::join(WorkloadRun& workload, std::uint32_t driver) {
  workload_ = &workload;
  driver_ = driver;
}

void WorkloadDriver::take_turn() {
  const DriverWorkload& setup = workload_->setup;
  const ServiceWatch& service = workload_->run.service;
  const Duration interval = workload_->next_interval(reads_replica_);
  pause(nanoseconds(interval.ns - client_time().ns % interval.ns) +
        client_choices().micros("driver.jitter", kTurnJitterUs, Quiet::Least));
  const std::vector<std::uint32_t> members = workload_->members();
  // All clients move on at each change, so that a new member gets one.
  const std::size_t own =
      (driver_ - setup.first_driver + workload_->run.members.change_count()) % members.size();
  const std::optional<std::uint32_t> struck = driver_ % 2 == 0 ? workload_->struck_node() : std::nullopt;
  const std::uint32_t node = struck.value_or(members[own]);
  reads_replica_ = node + setup.replica_count >= setup.servers.size();
  prefers_reads_ = struck.has_value();
  const bool is_served = perform_if_needed(node);
  prefers_reads_ = false;
  if (!reads_replica_) workload_->last_primary_call = client_time();
  if (!is_served) {
    // Its own server may have been demoted or removed, so after the faults a client also tries the others.
    if (members.size() > 1 && !workload_->run.phases.is_service_excused() &&
        (service.is_overdue(client_time()) || workload_->run.phase() == Phase::StoppingMembers))
      workload_->generator->perform(
          *this, members[(own + 1 + detour_count_++ % (members.size() - 1)) % members.size()]);
    return;
  }
  if (reads_replica_) return;
  for (int i = 0; i < kBulkWritesPerTurn && workload_->bulk_writes_left > 0; ++i)
    write_bulk(setup.servers[node]);
}

bool WorkloadDriver::perform_if_needed(std::uint32_t node) {
  RunParts& run = workload_->run;
  is_removed_ = !run.style.needs.has(client_choices(), kNeedsOperation);
  if (is_removed_ && run.phase() > Phase::Driving) run.phases.excuse_service();
  const bool is_ok = workload_->generator->perform(*this, node);
  if (!std::exchange(is_removed_, false) && std::exchange(has_failed_, !is_ok) && is_ok)
    workload_->generator->on_recovery(*this, node);
  return is_ok;
}

void WorkloadDriver::probe_nodes() {
  RunParts& run = workload_->run;
  const Duration limit = workload_->first_success_time();
  workload_->faults_ended = run.now();
  for (std::uint32_t node = 0;; pause(kProbePause)) {
    if (run.stops.keeps_down(node) || !workload_->generator->perform(*this, node))
      node = (node + 1) % run.cluster.server_count;
    const bool serves = workload_->serves_again;
    const bool is_late = run.now() > workload_->faults_ended + limit;
    if (is_late && !serves)
      run.record.fail({Obligation::Kind::Service},
                      {std::string(oracle::kRecovery),
                       fmt::format("nothing was acknowledged within {} ms after the faults", in_ms(limit))});
    run.phases.advance();
    if ((serves || is_late) && run.phase() >= Phase::Recovered) return;
  }
}

void WorkloadDriver::make_final_reads() {
  // A client that has never been served, such as one with a wrong password, says nothing about the servers.
  if (!workload_->doubt().empty()) return;
  workload_->generator->finish(*this);
  for (const std::uint32_t node :
       workload_->setup.has_shipped_client ? workload_->members() : std::vector<std::uint32_t>())
    ask_directly(workload_->setup.servers[node]);
  if (workload_->run.cluster.nodes) workload_->generator->measure(workload_->run.traffic.performance);
  workload_->is_complete = true;
}

/// A client that fails over by itself would otherwise hide a member that never serves again.
void WorkloadDriver::ask_directly(const std::string& server) {
  RunParts& run = workload_->run;
  const std::uint32_t host = run.cluster.index_of(server);
  if (run.members.duty_of(host) != MemberDuty::Serves) return;
  const SimTime deadline = run.now() + run.times.call();
  std::string error;
  for (; run.now() < deadline; pause(kSlowInterval)) {
    const auto reply = ask(run.cluster.server_count + driver_ - 1, ClientLine{member_question_line(server)},
                           workload_->timeout);
    const Json answer = reply ? parse_object(std::get<ClientLine>(*reply).text).value_or(Json()) : Json();
    if (member(answer, "type") == "ok") return;
    error = reply ? text_of(member(answer, "error")) : "no answer";
  }
  Violation violation = violation_of_host(run.cluster.hosts[host], run.hosts[host], oracle::kRecovery,
                                          "does not serve when it is asked directly");
  violation.detail += fmt::format(", for {} ms after the faults; the last error: {}", in_ms(run.times.call()),
                                  excerpt(error, 200));
  violation.advice = "if it need not serve again, name it in `may_stay_passive`";
  run.record.fail({Obligation::Kind::Member, server}, std::move(violation));
}

void WorkloadDriver::write_bulk(const std::string& server) {
  const std::size_t call = begin_operation({.function = kBulkWrite,
                                            .value = fmt::format("{} KiB", kBulkWriteSize >> 10U),
                                            .is_for_checker = false});
  const auto answer = exchange_line({.source = name(), .destination = server, .body = "{}", .type = "write"},
                                    bulk_write_line(--workload_->bulk_writes_left, server, kBulkWriteSize));
  const bool is_ok = answer && answer->type != "error";
  end_operation(call, {.end = is_ok ? CallEnd::Done : CallEnd::Unknown});
}

std::expected<Message, Connection::NoAnswer> WorkloadDriver::exchange(std::uint32_t node, Message request) {
  member_ = workload_->run.cluster.index_of(workload_->setup.servers[node]);
  std::string line;
  if (workload_->protocol)
    line = workload_->protocol->line_of(request, workload_->setup.servers[node], client_choices());
  if (is_removed_) return std::unexpected(NoAnswer{.may_have_arrived = false});
  return workload_->protocol ? exchange_line(request, std::move(line))
                             : exchange_message(node, std::move(request));
}

std::expected<Message, Connection::NoAnswer> WorkloadDriver::exchange_message(std::uint32_t node,
                                                                              Message request) {
  RunParts& run = workload_->run;
  ++run.traffic.performance.operations;
  const SimTime began = run.now();
  const std::string function = request.type;
  auto answer = ask(node, std::move(request), workload_->timeout);
  if (!answer) return std::unexpected(answer.error());
  auto& reply = std::get<Message>(*answer);
  run.service.on_reply(name(), node, run.now());
  if (reply.type == "error") return std::move(reply);
  run.traffic.performance.latencies[function].add(run.now() - began);
  if (began >= workload_->faults_ended &&
      run.now() <= workload_->faults_ended + workload_->first_success_time())
    workload_->serves_again = true;
  return std::move(reply);
}

std::expected<Message, Connection::NoAnswer> WorkloadDriver::exchange_line(const Message& request,
                                                                           std::string line) {
  const std::string operation = excerpt(line, 200);
  RunParts& run = workload_->run;
  const std::string asked = run.cluster.properties.empty() ? "" : line;
  const auto reply =
      ask(run.cluster.server_count + driver_ - 1, ClientLine{std::move(line)}, workload_->timeout);
  if (!asked.empty())
    run.traffic.told_calls.push_back(
        told_call(name(), asked, reply ? std::get<ClientLine>(*reply).text : "{}", run.now()));
  if (!reply) return std::unexpected(reply.error());
  const std::string& text = std::get<ClientLine>(*reply).text;
  auto answer = workload_->protocol.value().answer_of(request, text);
  if (answer) return std::move(*answer);
  workload_->run.record.give_up(fmt::format("the client of {} is at fault: its answer to {} {}: {}", name(),
                                            operation, answer.error(), excerpt(text, 300)));
  return std::unexpected(NoAnswer{});
}

std::size_t WorkloadDriver::begin_operation(Operation operation) {
  if (is_removed_) return 0;
  member_.reset();
  CallEvent event{.function = operation.function};
  const bool is_judged = operation.is_for_checker && !operation.is_local;
  event.call = workload_->history.begin(driver_, std::move(operation), client_time());
  if (is_judged) workload_->run.service.on_call(name(), event, client_time());
  on_operation(event.call);
  return event.call;
}

void WorkloadDriver::end_operation(std::size_t call, Completion completion) {
  if (is_removed_) return;
  workload_->run.service.on_call(name(),
                                 {.call = call,
                                  .end = completion.end,
                                  .error = excerpt(completion.error, 200),
                                  .member = member_,
                                  .is_condition_refused = completion.is_condition_refused},
                                 client_time());
  workload_->history.end(call, std::move(completion), client_time());
}

void WorkloadDriver::reject(const Rejection& rejection) {
  workload_->run.record.fail({Obligation::Kind::Service},
                             violation_of_rejection(oracle::kAnswers, rejection));
}

}  // namespace pawl::sim::external
