#include "sim/isolation/remote_run.h"

#include "sim/choice/redirect.h"
#include "sim/isolation/codec.h"
#include "sim/isolation/second_attempt.h"

namespace pawl::sim::isolation {
namespace {

/// Bounds the recording of an endless step that keeps making choices.
constexpr std::uint64_t kChoicesPerStepMax = 1'000'000;

// Of the request that this worker is executing.
std::vector<std::string> g_remedies;
SharedLog* g_output = nullptr;

template <class... Values>
void write_record(SharedLog& output, Record type, const Values&... values) {
  encode(output, type);
  (encode(output, values), ...);
}

void read_result(Decoder& in, const RunSettings& settings, RunOutput& output) {
  auto result = in.next<RunResult>();
  if (settings.record != nullptr) in.read(*settings.record);
  if (settings.story != nullptr) {
    Story story(in.next<std::uint32_t>());
    std::apply([](auto&... member) { ((member = {}), ...); }, story.contents());
    in.read(story);
    *settings.story = std::move(story);
  }
  output.result = std::move(result);
}

void read_record(Decoder& in, const RunSettings& settings, RunOutput& output) {
  const auto type = in.next<Record>();
  if (type == Record::Progress) {
    in.read(output.last);
    if (output.last.stage == RunProgress::Stage::Event) ++output.events;
    if (settings.progress) settings.progress(output.last);
  } else if (type == Record::TraceLine && settings.trace) {
    settings.trace(in.next<std::string>());
  } else if (type == Record::Checkpoint && settings.checkpoints.take) {
    settings.checkpoints.take(in.next<Checkpoint>());
  } else if (type == Record::Choice && settings.record != nullptr) {
    std::vector<Choice>& stream = (*settings.record)[in.next<std::string>()];
    stream.push_back(in.next<Choice>());
  } else if (type == Record::PassedViolation) {
    output.passed_violations.push_back(in.next<Violation>());
  } else if (type == Record::Result) {
    read_result(in, settings, output);
  } else {
    throw Decoder::Truncated();
  }
}

}  // namespace

std::string encode_request(const RunSettings& settings, const std::vector<std::string>& remedies) {
  std::string bytes;
  encode(bytes, settings);
  encode(bytes, WantedOutputs{.checkpoints = settings.checkpoints.take != nullptr,
                              .trace = settings.trace != nullptr,
                              .recording = settings.record != nullptr,
                              .story = settings.story != nullptr});
  encode(bytes, settings.choices != nullptr ? std::optional(*settings.choices) : std::nullopt);
  encode(bytes, remedies);
  return bytes;
}

void execute_request(const Runner& runner, std::string_view request, SharedLog& output,
                     Heartbeat& heartbeat) {
  Decoder in(request);
  auto settings = in.next<RunSettings>();
  const auto wanted = in.next<WantedOutputs>();
  const auto choices = in.next<std::optional<ChoiceList>>();
  g_remedies = in.next<std::vector<std::string>>();
  g_output = &output;
  Recording recording;
  Story story;
  if (choices) settings.choices = &*choices;
  if (wanted.recording) settings.record = &recording;
  if (wanted.story) settings.story = &story;
  if (wanted.trace)
    settings.trace = [&](const std::string& line) { write_record(output, Record::TraceLine, line); };
  if (wanted.checkpoints)
    settings.checkpoints.take = [&](const Checkpoint& at) { write_record(output, Record::Checkpoint, at); };
  std::uint64_t steps = 0;
  std::uint64_t choices_in_step = 0;
  settings.progress = [&](const RunProgress& progress) {
    write_record(output, Record::Progress, progress);
    choices_in_step = 0;
    heartbeat.is_long_step.store(progress.stage == RunProgress::Stage::Check, std::memory_order_relaxed);
    heartbeat.steps.store(++steps, std::memory_order_release);
  };
  const ChoiceSink sink = [&](std::string_view stream, const Choice& choice) {
    if (steps == 0 || ++choices_in_step <= kChoicesPerStepMax)
      write_record(output, Record::Choice, stream, choice);
  };
  redirect_recorded_choices(&sink);
  const RunResult result = runner(settings);
  redirect_recorded_choices(nullptr);
  g_output = nullptr;
  write_record(output, Record::Result, result);
  if (wanted.recording) encode(output, recording);
  if (!wanted.story) return;
  encode(output, story.hosts());
  encode(output, story);
}

RunOutput decode_output(std::string_view bytes, const RunSettings& settings) {
  RunOutput output;
  Decoder in(bytes);
  try {
    while (!output.result) read_record(in, settings, output);
  } catch (const Decoder::Truncated&) {
    return output;
  }
  return output;
}

}  // namespace pawl::sim::isolation

namespace pawl::sim {

void note_remedy(std::string_view word) {
  isolation::Heartbeat* const heartbeat = isolation::own_heartbeat();
  if (heartbeat == nullptr) return;
  heartbeat->remedy[word.copy(heartbeat->remedy.data(), heartbeat->remedy.size() - 1)] = '\0';
}

std::vector<std::string> remedies() { return isolation::g_remedies; }

void report_passed_violation(const Violation& violation) {
  if (isolation::g_output != nullptr)
    isolation::write_record(*isolation::g_output, isolation::Record::PassedViolation, violation);
}

bool can_discard_reported_run() { return isolation::g_output != nullptr; }

void discard_reported_run() {
  if (isolation::g_output != nullptr) isolation::g_output->take();
}

}  // namespace pawl::sim
