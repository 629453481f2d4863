#include "real/cli/render.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/overloaded.h"
#include "real/base/failure.h"
#include "real/cli/store_render.h"

namespace pawl::real::cli {
namespace {

/// The `r` before a line: how often its root has changed since the sequence began. One that was made before
/// roots counted began at 0.
std::uint64_t age_of(const auto& sequence) {
  return sequence.revision - (sequence.revision < sequence.incarnation ? 0 : sequence.incarnation);
}

using Json = nlohmann::ordered_json;

std::string line_of(const Json& json) {
  // A name may hold any bytes; JSON holds text.
  return json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

std::string number_or_dash(const std::optional<std::int64_t>& number) {
  return number ? std::to_string(*number) : "-";
}

/// What follows the name: `current 6 increment 1 max -`, and what is out of the ordinary.
std::string parameters_text(const machine::Sequence& sequence) {
  const machine::SequenceParameters& parameters = sequence.parameters;
  std::string text = fmt::format("current {} increment {} max {}", sequence.current, parameters.increment,
                                 number_or_dash(parameters.max));
  if (parameters.min) text += fmt::format(" min {}", *parameters.min);
  if (parameters.cycle) text += " cycle";
  if (parameters.follows_clock) text += " clock";
  return text;
}

std::string sequence_text(std::string_view word, const machine::Sequence& sequence) {
  return fmt::format("r{} {} {} {}\n", age_of(sequence), word, sequence.name, parameters_text(sequence));
}

Json sequence_json(const machine::Sequence& sequence) {
  const machine::SequenceParameters& parameters = sequence.parameters;
  Json json;
  json["name"] = sequence.name;
  json["current"] = sequence.current;
  json["initial"] = parameters.initial;
  json["increment"] = parameters.increment;
  json["min"] = parameters.min ? Json(*parameters.min) : Json(nullptr);
  json["max"] = parameters.max ? Json(*parameters.max) : Json(nullptr);
  json["cycle"] = parameters.cycle;
  json["clock"] = parameters.follows_clock;
  if (parameters.is_permanent) json["permanent"] = true;
  json["revision"] = sequence.revision;
  json["incarnation"] = sequence.incarnation;
  return json;
}

std::string_view word_of(Verb verb) {
  if (verb == Verb::Lock) return "locked";
  return verb == Verb::ExtendLock ? "extended" : "held";
}

std::string lock_text(std::string_view word, const machine::Lock& lock) {
  std::string text = fmt::format("{} {} token {} lease {} ms", word, lock.name, lock.token,
                                 lock.lease.ns / milliseconds(1).ns);
  if (lock.holders_max > 1) text += fmt::format(" slots {}", lock.holders_max);
  if (lock.session) text += fmt::format(" session {}:{}", lock.session->lock, lock.session->token);
  if (!lock.owner.empty()) text += " owner " + lock.owner;
  return text + "\n";
}

Json lock_json(const machine::Lock& lock) {
  Json json{{"name", lock.name},
            {"owner", lock.owner},
            {"token", lock.token},
            {"lease_ms", lock.lease.ns / milliseconds(1).ns},
            {"slots", lock.holders_max}};
  if (lock.session) json["session"] = fmt::format("{}:{}", lock.session->lock, lock.session->token);
  return json;
}

std::string answer_text(const Command& command, const machine::Answer& answer) {
  return std::visit(
      Overloaded{
          [](const machine::StoreResult& it) {
            return render_store_result(Format::Text, step_result_of(it));
          },
          [](const machine::CommitResult&) { return std::string(); },
          [](const machine::Created& created) {
            return sequence_text(created.is_new ? "created" : "exists", created.sequence);
          },
          [&](const machine::Reserved& reserved) {
            if (command.verb == Verb::Next || command.verb == Verb::Timestamp) {
              return fmt::format("r{} next {} {}\n", age_of(reserved), command.name, reserved.last);
            }
            return fmt::format("r{} reserved {} {}..{} count {}\n", age_of(reserved), command.name,
                               reserved.first, reserved.last, reserved.count);
          },
          [](const machine::Deleted&) { return std::string("deleted\n"); },
          [&](const machine::Found& found) {
            return sequence_text(command.verb == Verb::Alter ? "altered" : "get", found.sequence);
          },
          [](const machine::Listed& listed) {
            std::string text;
            for (const machine::Sequence& sequence : listed.sequences) {
              text += fmt::format("r{} {} {}\n", age_of(sequence), sequence.name, parameters_text(sequence));
            }
            return text;
          },
          [&](const machine::Locked& locked) {
            std::string text = lock_text(word_of(command.verb), locked.lock);
            if (command.verb == Verb::GetLock && locked.left > Duration{})
              text.insert(text.size() - 1, fmt::format(" left {} ms", locked.left.ns / milliseconds(1).ns));
            return text;
          },
          [](const machine::LocksListed& listed) {
            std::string text;
            for (const machine::ListedClaim& claim : listed.claims)
              text += lock_text(claim.holds ? "held" : "waits", claim.lock);
            return text;
          },
          [&](const machine::InLine& in_line) {
            return fmt::format("in line for {} token {}\n", command.name, in_line.token);
          },
          [](const machine::Released&) { return std::string("unlocked\n"); },
          [](const machine::Transacted& done) { return fmt::format("done {} steps\n", done.answers.size()); },
      },
      answer);
}

std::string answer_json(const Command& command, const machine::Answer& answer) {
  return std::visit(
      Overloaded{
          [](const machine::StoreResult& it) {
            return render_store_result(Format::Json, step_result_of(it));
          },
          [](const machine::CommitResult&) { return std::string(); },
          [](const machine::Created& created) {
            Json json = sequence_json(created.sequence);
            json["is_new"] = created.is_new;
            return line_of(json);
          },
          [&](const machine::Reserved& reserved) {
            Json json;
            json["name"] = command.name;
            if (command.verb == Verb::Next || command.verb == Verb::Timestamp) {
              json["value"] = reserved.last;
            } else {
              json["first"] = reserved.first;
              json["last"] = reserved.last;
              json["count"] = reserved.count;
              json["increment"] = reserved.increment;
            }
            json["revision"] = reserved.revision;
            json["incarnation"] = reserved.incarnation;
            if (reserved.incarnation_ended) json["incarnation_ended"] = true;
            return line_of(json);
          },
          [&](const machine::Deleted& deleted) {
            return line_of({{"name", command.name}, {"deleted", true}, {"incarnation", deleted.incarnation}});
          },
          [](const machine::Found& found) { return line_of(sequence_json(found.sequence)); },
          [](const machine::Listed& listed) {
            std::string text;
            for (const machine::Sequence& sequence : listed.sequences)
              text += line_of(sequence_json(sequence));
            return text;
          },
          [&](const machine::Locked& locked) {
            Json json = lock_json(locked.lock);
            if (command.verb == Verb::GetLock) json["left_ms"] = locked.left.ns / milliseconds(1).ns;
            return line_of(json);
          },
          [](const machine::LocksListed& listed) {
            std::string text;
            for (const machine::ListedClaim& claim : listed.claims) {
              Json json = lock_json(claim.lock);
              json["holds"] = claim.holds;
              text += line_of(json);
            }
            return text;
          },
          [&](const machine::InLine& in_line) {
            return line_of({{"name", command.name}, {"in_line", true}, {"token", in_line.token}});
          },
          [&](const machine::Released& released) {
            return line_of({{"name", command.name}, {"unlocked", true}, {"token", released.token}});
          },
          [](const machine::Transacted& done) { return line_of({{"steps", done.answers.size()}}); },
      },
      answer);
}

std::string_view certainty_text(Certainty certainty) {
  switch (certainty) {
    case Certainty::DidNotHappen: return "did-not-happen";
    case Certainty::MayHaveHappened: return "may-have-happened";
    case Certainty::Happened: return "happened";
  }
  std::unreachable();
}

/// As the command alone would be answered; numbers always as a range.
std::string render_step(Format format, const machine::Step& step, const machine::StepAnswer& answer) {
  Command alone;
  alone.verb = std::holds_alternative<machine::SequenceAlter>(step) ? Verb::Alter : Verb::Batch;
  alone.name = std::visit([](const auto& it) { return it.name; }, step);
  const auto of_missing = [&](const machine::Missing&) {
    return format == Format::Json ? line_of({{"name", alone.name}, {"missing", true}})
                                  : fmt::format("missing {}\n", alone.name);
  };
  return std::visit(Overloaded{of_missing, [&](const auto& it) { return render_answer(format, alone, it); }},
                    answer);
}

/// There is an answer for each step. A batch has no branch to tell of.
std::string render_steps(Format format, const Command& command, const machine::Transacted& done) {
  const auto steps = machine::steps_of(command.transaction, done.branch);
  std::string lines;
  Json answers = Json::array();
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const std::string line = render_step(format, steps[i], done.answers[i]);
    lines += line;
    if (format == Format::Json) answers.push_back(Json::parse(line));
  }
  if (command.verb == Verb::Batch) return lines;
  const std::string branch = done.branch == machine::Branch::Then ? "then" : "else";
  return format == Format::Json ? line_of({{"branch", branch}, {"answers", answers}}) : branch + "\n" + lines;
}

}  // namespace

std::string render_answer(Format format, const Command& command, const machine::Answer& answer) {
  const auto* done = std::get_if<machine::Transacted>(&answer);
  if (done != nullptr && done->answers.size() == machine::steps_of(command.transaction, done->branch).size())
    return render_steps(format, command, *done);
  return format == Format::Json ? answer_json(command, answer) : answer_text(command, answer);
}

std::string render_free(Format format, const std::string& lock) {
  return format == Format::Json ? line_of({{"name", lock}, {"token", nullptr}})
                                : fmt::format("free {}\n", lock);
}

std::string render_error(Format format, const Command& command, const Error& error,
                         const std::string& troubles, bool was_answered) {
  // To who asks it is the same: try another. Whoever reads this has to look elsewhere.
  const std::string_view code =
      error.code == ErrorCode::NotLeader && !was_answered ? "unreachable" : name(error.code);
  if (format == Format::Json) {
    Json json;
    json["error"]["code"] = code;
    json["error"]["certainty"] = certainty_text(certainty(error.code));
    json["error"]["detail"] = error.detail;
    if (error.code == ErrorCode::AlreadyDone)
      json["error"].update({{"revision", error.revision}, {"took_else", error.took_else}});
    if (!troubles.empty()) json["error"]["troubles"] = troubles;
    return line_of(json);
  }
  const bool asks_for_one =
      command.verb == Verb::Delete || command.verb == Verb::Get || command.verb == Verb::GetLock;
  if (error.code == ErrorCode::NotFound && asks_for_one) return "not found\n";
  std::string text = fmt::format("{}: {}\n", code, error.detail);
  if (!troubles.empty()) text += fmt::format("  failed attempts: {}\n", troubles);
  if (error.code == ErrorCode::NotLeader && was_answered)
    text += "  no leader was found, so a majority of the nodes may be down; `pawl status` shows each node\n";
  return text;
}

int exit_code_of(const machine::Outcome& outcome) {
  if (outcome) return 0;
  switch (outcome.error().code) {
    case ErrorCode::NotLeader:
    case ErrorCode::Overloaded:
    case ErrorCode::ShuttingDown: return kExitUnavailable;
    case ErrorCode::AlreadyDone: return 3;
    default: return certainty(outcome.error().code) == Certainty::DidNotHappen ? 1 : 2;
  }
}

bool leaves_in_doubt(const Error& error, bool was_in_doubt) {
  if (certainty(error.code) == Certainty::MayHaveHappened) return true;
  return was_in_doubt && (error.code == ErrorCode::KeyExpired ||
                          cli::exit_code_of(std::unexpected(error)) == kExitUnavailable);
}

}  // namespace pawl::real::cli
