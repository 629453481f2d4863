#include "real/cli/export_output.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/plural.h"
#include "core/recovery/suspension.h"
#include "real/cli/output.h"

namespace pawl::real::cli {

void ExportOutput::add(const Exported& item) {
  constexpr std::size_t kBufferBytes = 64U << 10U;
  if (has_failed()) return;
  ++(std::holds_alternative<ExportedKey>(item) ? key_count_ : sequence_count_);
  unwritten_ += export_line(item);
  if (unwritten_.size() < kBufferBytes) return;
  flush();
  if (read_monotonic() < report_at_) return;
  report_at_ = read_monotonic() + seconds(1);
  write_error(fmt::format("pawl: {} so far\n", counts()));
}

void ExportOutput::add(const machine::Sequence& sequence, std::uint64_t mark, std::uint64_t ttl_ms) {
  const bool is_suspended = recovery::is_suspended(sequence, mark);
  if (is_suspended) ++suspended_count_;
  add(ExportedSequence{sequence.name, sequence.parameters,
                       is_suspended ? sequence.parameters.initial : sequence.current, ttl_ms});
}

int ExportOutput::finish(const ExportOmissions& omissions, const std::string& space) {
  if (!has_failed()) flush();
  if (has_failed()) return exit_code_;
  if (suspended_count_ > 0)
    write_error(fmt::format(
        "pawl: {} suspended after a restore, and exported with the last known value; later values may have "
        "been issued\n",
        quantity(suspended_count_, "sequence") + (suspended_count_ == 1 ? " is" : " are")));
  write_error(omissions_text(omissions, space));
  write_error(fmt::format("pawl: exported {}\n", counts()));
  return 0;
}

void ExportOutput::abandon() const {
  if (has_written_) write_error("pawl: the export is incomplete; discard its output\n");
}

void ExportOutput::flush() {
  has_written_ = true;
  exit_code_ = write_out(std::exchange(unwritten_, {}), 0);
}

std::string ExportOutput::counts() const {
  return fmt::format("{} and {}", quantity(key_count_, "key"), quantity(sequence_count_, "sequence"));
}

}  // namespace pawl::real::cli
