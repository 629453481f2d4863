#pragma once
// How a run is asked for and what it came to: values that know no system. Whoever searches, shrinks, counts
// or reports works with these and a Runner alone.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/marks.h"
#include "core/base/time.h"
#include "sim/base/strikes.h"
#include "sim/choice/stream.h"
#include "sim/client/fiber.h"
#include "sim/oracle/counts.h"
#include "sim/oracle/findings.h"
#include "sim/oracle/floors.h"
#include "sim/run/checkpoint.h"
#include "sim/run/performance.h"
#include "sim/run/site.h"
#include "sim/scenario/plan.h"
#include "sim/system/system.h"
#include "sim/trace/story.h"
#include "sim/trace/trace.h"

namespace pawl::sim {

/// Where a run leaves the path of its seed or list of choices: from event `at` on it draws from another seed.
struct Branch {
  std::uint64_t at = 0;
  std::uint64_t seed = 0;
};

/// A run that needs more events than this does not end by itself.
inline constexpr std::uint64_t kEventsMax = 3'000'000;

/// What a run is about to do.
struct RunProgress {
  enum class Stage : std::uint8_t { Start, Event, Check };
  SimTime at{};
  /// Part of the trace hash of everything before.
  std::uint32_t hash = 0;
  Stage stage = Stage::Start;
  EventKind kind = EventKind::Phase;
  std::uint8_t node = 0;
  bool operator==(const RunProgress&) const = default;
};

/// How a run is to be done.
struct RunSettings {
  std::uint64_t seed = 1;
  /// Oracles that shall keep silent, separated by commas.
  std::string oracles_off;
  /// Takes the trace, line by line; empty: only the hash is made.
  Trace::Sink trace;
  /// Where to record every choice, and which choices to make instead of drawing them; null: neither.
  Recording* record = nullptr;
  const ChoiceList* choices = nullptr;
  std::optional<Branch> branch;
  /// The run is judged as it stands after so many events, should it not be over: it proves nothing then.
  std::uint64_t events_max = kEventsMax;
  bool keep_history = false;
  CheckpointSink checkpoints;
  /// Where to tell the run's story; null: nowhere.
  Story* story = nullptr;
  /// Called before startup, before each event, and before the whole run is checked.
  std::function<void(const RunProgress&)> progress{};
  /// Ends the run without a verdict just before this event. 0 is the startup of the nodes.
  std::optional<std::uint64_t> stop_before_event{};
  /// A search or a check makes this run: an isolated runner hides its standard error.
  bool is_trial = false;
  /// An isolated runner asks this while the run is under way, and abandons the run once it is true.
  std::function<bool()> should_stop{};
  /// Where external programs that get a fatal signal leave their core files; empty: nowhere.
  std::string core_directory{};
  /// With stop_before_event: the processes of the host with this name then write core files too.
  std::string core_host{};
  /// For real servers: faults at sites (site_faults.h), beside those of the scenario.
  std::string at_site{};
  /// The result lists the sites. Those of the disk need at_site.
  bool lists_sites = false;
  /// The run goes on after so many violations that would hide others, with their properties disabled.
  std::uint32_t passed_violations_max = 0;
  /// The caller repeats the run if it fails, so the failure may be provisional.
  bool is_failure_repeated = false;
  /// RunResult::lessons of the run that this one repeats.
  std::string lessons{};
};

struct RunResult {
  std::uint64_t seed = 0;
  std::optional<Violation> violation;
  /// Why the run proves nothing; empty if it does.
  std::string unknown;
  /// What it should have come to, and did; empty if it was violated.
  std::vector<Floor> floors;
  std::uint64_t events = 0;
  Duration simulated;
  Digest hash;
  /// What the run came to, in numbers: those of the simulator, then those of the system.
  std::vector<Figure> figures;
  /// The marks that it hit; empty in a build without marks.
  marks::Counts marks;
  Strikes::Counts strikes;
  /// How long the hosts took to serve again after the faults.
  Duration recovery;
  /// The clients' history in EDN, if it was asked for and the system writes one, and the model by which the
  /// checker judges it; empty: it knows none.
  std::string edn;
  std::string checker_model;
  /// How well `choices` fitted.
  ListFit fit;
  /// The initial state of the checker model; absent: its default.
  std::optional<std::int64_t> checker_init{};
  /// As in Vocabulary::hosts.
  std::vector<std::string_view> host_names{};
  /// The system cannot be simulated at all, for the reason in `unknown`. The program ends (isolate.h).
  bool is_unsupported = false;
  /// RunSettings::should_stop has ended the run, and `unknown` says where.
  bool was_interrupted = false;
  Performance performance{};
  /// If they were asked for, in the order of their first visits.
  std::vector<FaultSite> sites{};
  /// With them: for each kill or power cut that struck by time, the kill at a site that comes closest, as in
  /// RunSettings::at_site.
  std::string kills_by_site{};
  /// As Secrets::values(), if the run has a story. Its trace may show one before the run has learnt it.
  std::vector<std::string> secrets{};
  /// What the campaign adds up.
  std::vector<Count> counts{};
  /// Those after `violation`, if the run has gone on. The rest of the result is then about the whole run.
  std::vector<Violation> later_violations{};
  /// What a failing run has learnt that saves its repeats an attempt. Only the system can read it.
  std::string lessons{};
  /// The violations count only once a repeat with those lessons has them too, which also says more of them.
  bool is_provisional = false;

  /// All of them, the earliest first.
  std::vector<Violation> violations() const;
  void set_violations(std::vector<Violation> all);
  /// Puts these before the others.
  void add_earlier_violations(std::vector<Violation> earlier);
  /// Whether one of them is no known failure.
  bool has_new_violation() const;
  /// The figure of that name; 0 if there is none.
  std::uint64_t figure(std::string_view name) const;
};

/// Makes one run. The same settings make the same run. For one thread at a time.
using Runner = std::function<RunResult(const RunSettings&)>;

/// Makes a runner for the calling thread; may be called on any. Settings without choices make those that
/// stand in the scenario, if any do.
using RunnerSource = std::function<Runner()>;

/// A run ends early, and as a violation, when a PAWL_CHECK of this process fails. Call it once.
void take_over_checks();

/// What a failed check throws then.
struct CheckFailed {
  CheckFailure failure;
};

/// Records the exception being handled as a violation of `check` or `crash`. Call it in a catch block.
void report_exception(Findings& findings);

}  // namespace pawl::sim
