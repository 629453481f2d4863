#include "sim/programs/host/thread_choices.h"

#include <fmt/compile.h>
#include <fmt/format.h>
#include <sys/syscall.h>

#include "sim/base/strings.h"
#include "sim/isolation/child_activity.h"
#include "sim/isolation/isolate.h"
#include "sim/isolation/second_attempt.h"

namespace pawl::sim::external {

std::string code_place_text(const CodePlace& place) {
  return fmt::format("{}+{:#x}", place.file, place.offset);
}

std::optional<CodePlace> parse_code_place(std::string_view text) {
  constexpr std::string_view kSeparator = "+0x";
  const std::size_t at = text.rfind(kSeparator);
  if (at == std::string_view::npos) return std::nullopt;
  const auto offset = parse_integer<std::uint64_t, 16>(text.substr(at + kSeparator.size()));
  return offset ? std::optional(CodePlace{std::string(text.substr(0, at)), *offset}) : std::nullopt;
}

std::uint64_t ThreadChoices::draw_seed(std::uint32_t number) {
  // Even with the default choice nodes and lives must differ, or their random timeouts would be equal.
  return mix(choices_.choose("entropy", 1U << 30U, 0) << 32U | number);
}

std::size_t ThreadChoices::pick_thread(std::size_t count) { return choices_.choose("thread", count, 0); }

bool ThreadChoices::preempts(SwitchPoint point) {
  return point == SwitchPoint::Lock ? choices_.chance("thread.preempt_at_lock", 333'333)
                                    : choices_.chance("thread.preempt", 125'000);
}

std::int64_t ThreadChoices::stall(std::int64_t call) {
  // A thread that wakes another one may hold a lock, but such calls are so common that they would take most
  // of the stalls.
  if (long_stall_.ns > 0 && choices_.chance("thread.stop", call == SYS_futex ? 40'000 : 200'000)) {
    stalls_ms_.push_back(long_stall_.ns / milliseconds(1).ns);
    return std::exchange(long_stall_, {}).ns;
  }
  auto [ppm, visits_to_halve] = stall_rate_;
  if (visits_to_halve > 0) ppm = ppm * visits_to_halve / (visits_to_halve + visits_by_call_[call]++);
  if (!choices_.chance("thread.stall", ppm)) return 0;
  stalls_ms_.push_back(choices_.lesser("thread.stall_ms", {1, 300}, Quiet::Most));
  return milliseconds(stalls_ms_.back()).ns;
}

void ThreadChoices::suspect_loop(const CodePlace* place) {
  note_remedy(place != nullptr ? code_place_text(*place) : "");
}

void ThreadChoices::note_endless_loop(bool is_endless) { note_endless_child(is_endless); }

void ThreadChoices::running(const RunningThread& thread) {
  if (thread.process_id == 0) return note_child_activity({});
  note_running_child(thread.process_id);
  fmt::memory_buffer text;
  const auto out = fmt::appender(text);
  fmt::format_to(out, FMT_COMPILE("{} was running thread {}"), host_, thread.id);
  if (!thread.name.empty()) fmt::format_to(out, FMT_COMPILE(" ({})"), thread.name);
  fmt::format_to(out, FMT_COMPILE(" of {}, whose last simulated call was {}{}"), thread.program,
                 thread.last_call.empty() ? "its start" : thread.last_call, gaps_);
  note_child_activity({text.data(), text.size()});
}

}  // namespace pawl::sim::external
