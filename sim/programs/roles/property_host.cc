#include "sim/programs/roles/property_host.h"

#include <fmt/format.h>

#include <span>

namespace pawl::sim::external {

void PropertyHost::direct() {
  if (run_.phase() < ClusterRun::Phase::Driving || progress_.is_done) return;
  if (!schedule_) schedule_.emplace(run_.cluster.properties, run_.times().command(), run_.now());
  PropertySchedule& schedule = *schedule_;
  if (run_.phase() >= ClusterRun::Phase::Judging) schedule.begin_last_evaluations(run_.now());
  if (schedule.current() != nullptr && run_.now() >= schedule.next_time()) {
    host_.note("is killed, because it has not answered in time");
    host_.remove();
    end_evaluation({.evidence = "it got no answer in time"});
  }
  if (schedule.is_complete() || run_.was_setup_interrupted()) {
    host_.remove();
    progress_.is_done = true;
    return;
  }
  if (const StatedProperty* const property = schedule.begin_evaluation(run_.now(), run_.is_lull())) {
    if (host_.keep_running(progress_.command, nullptr, nullptr)) sent_calls_ = 0;
    const auto calls = std::span(run_.told_calls).subspan(std::exchange(sent_calls_, run_.told_calls.size()));
    host_.machine().command(HostMachine::kMain)->disturb().write_input(evaluation_request(*property, calls));
  }
  if (const SimTime next = schedule.next_time(); next != kSimNever)
    host_.wake_by(host_.now() + (next - run_.now()).ns);
}

void PropertyHost::on_answer(const std::string& line) {
  const StatedProperty* const property = schedule_.value().current();
  if (property == nullptr) throw CannotSimulate("the runner of the properties printed a line too many");
  end_evaluation(read_evaluation(*property, line));
  host_.wake_by(host_.now());
}

void PropertyHost::on_runner_end(const ProcessOutput& output) const {
  throw CannotSimulate(fmt::format("the runner of the properties {}{}{}", output.end, progress_.last_words(),
                                   progress_.gaps.text()));
}

void PropertyHost::end_evaluation(const Evaluation& evaluation) {
  using enum PropertySchedule::Verdict::Kind;
  const auto verdict = schedule_.value().end_evaluation(evaluation, run_.now());
  if (!verdict) return;
  const std::string& name = verdict->property->name;
  const char* const outcome = verdict->kind == Held         ? "holds"
                              : verdict->kind == Broken     ? "is broken"
                              : verdict->kind == NotReached ? "is not reached"
                                                            : "has no answer";
  const std::string text = fmt::format("{:?} {}{}", name, outcome, verdict->evidence);
  host_.note(text);
  if (verdict->kind == Held) progress_.properties[name].has_held = true;
  if (verdict->kind == Broken) host_.break_property(name, kPropertyRule.name, text, name);
  if (verdict->kind == Unknown && run_.unanswered_property.empty()) run_.unanswered_property = text;
}

}  // namespace pawl::sim::external
