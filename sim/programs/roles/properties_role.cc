// The host that evaluates the stated properties, with the program that runs their commands and queries.

#include <fmt/format.h>

#include <span>

#include "sim/evidence/named_values.h"
#include "sim/programs/properties/property_schedule.h"
#include "sim/programs/roles/role.h"

namespace pawl::sim::external {
namespace {

class PropertiesRole final : public Role {
 public:
  using Role::Role;

 private:
  void direct() override {
    if (run_.phase() < Phase::Driving || state_.is_done) return;
    if (!schedule_) schedule_.emplace(run_.cluster.properties, run_.times.command(), run_.now());
    PropertySchedule& schedule = *schedule_;
    if (run_.phase() >= Phase::Judging) schedule.begin_last_evaluations(run_.now());
    if (schedule.current() != nullptr && run_.now() >= schedule.next_time()) {
      host_.note("is killed, because it has not answered in time");
      host_.remove();
      end_evaluation({.evidence = "it got no answer in time"});
    }
    state_.is_done = schedule.is_complete() || run_.faults.was_setup_interrupted();
    if (state_.is_done) return host_.remove();
    if (const StatedProperty* const property =
            schedule.begin_evaluation(run_.now(), run_.faults.is_middle_of_outage())) {
      if (host_.keep_running(state_.command, nullptr, nullptr)) sent_calls_ = 0;
      const std::vector<ToldCall>& calls = run_.traffic.told_calls;
      write_input(evaluation_request(
          *property, std::span(calls).subspan(std::exchange(sent_calls_, calls.size())),
          run_.traffic.has_hidden_calls && run_.traffic.history.calls().empty() && !run_.cluster.workload));
    }
    host_.wake_at(schedule.next_time());
  }

  void on_output(Slot, const Output& output) override {
    for (const std::string& line : output.lines) {
      const StatedProperty* const property = schedule_.value().current();
      if (property == nullptr) throw CannotSimulate("the runner of the properties printed a line too many");
      end_evaluation(read_evaluation(*property, line));
      host_.wake_by(host_.now());
    }
  }

  void on_end(Slot, const ProcessOutput& output) override {
    throw CannotSimulate(fmt::format("the runner of the properties {}{}{}", output.end, state_.last_words(),
                                     state_.gaps.text()));
  }

  void end_evaluation(const Evaluation& evaluation) {
    using enum PropertySchedule::Verdict::Kind;
    if (evaluation.result == Evaluation::Result::Hidden) {
      const std::string& name = schedule_.value().current()->name;
      run_.record.add({Observation::Type::Unobserved,
                       {Obligation::Kind::Property, name},
                       fmt::format("{:?} cannot be judged, because it needs {}", name, evaluation.evidence)});
      // The schedule must neither break the property nor wait for it.
      schedule_.value().end_evaluation({Evaluation::Result::Holds}, run_.now(), kSimNever);
      return;
    }
    run_.traffic.property_answers[schedule_.value().current()->name] += evaluation.is_answer() ? 1 : 0;
    const auto verdict = schedule_.value().end_evaluation(evaluation, run_.now(), run_.phases.calm_since());
    if (!verdict) return;
    const Obligation property{Obligation::Kind::Property, verdict->property->name};
    const char* const outcome = verdict->kind == Held         ? "holds"
                                : verdict->kind == Broken     ? "is broken"
                                : verdict->kind == NotReached ? "is not reached"
                                                              : "has no answer";
    const std::string text = fmt::format("{:?} {}{}", property.name, outcome, verdict->evidence);
    host_.note(text);
    if (verdict->kind == Held) run_.record.add({Observation::Type::Met, property});
    if (verdict->kind == Unknown)
      run_.record.add({Observation::Type::Unobserved, property,
                       text + "; check its command or query, and that its `files` are listed"});
    if (verdict->kind == Broken)
      run_.record.fail(property, {.oracle = std::string(kPropertyRule.name),
                                  .detail = text,
                                  .about = property.name,
                                  .values = values_named_in(evaluation.evidence)});
  }

  /// It exists from the start of the drivers.
  std::optional<PropertySchedule> schedule_;
  /// How many of RunTraffic::told_calls the runner has had since its start.
  std::size_t sent_calls_ = 0;
};

}  // namespace

std::unique_ptr<Role> make_properties_role(const Role::Boot& boot) {
  return std::make_unique<PropertiesRole>(boot);
}

}  // namespace pawl::sim::external
