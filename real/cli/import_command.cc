#include "real/cli/import_command.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "core/machine/store/operations.h"
#include "core/wire/utf8.h"
#include "real/base/clock.h"
#include "real/cli/import_file.h"
#include "real/cli/import_sequence.h"
#include "real/cli/output.h"
#include "real/cli/parallel_calls.h"

namespace pawl::real::cli {
namespace {

struct ImportCounts {
  std::uint64_t keys_written = 0;
  std::uint64_t keys_kept = 0;
  std::uint64_t keys_of_sessions = 0;
  std::uint64_t sequences_written = 0;
  std::uint64_t sequences_kept = 0;
  std::uint64_t sequences_skipped = 0;
  /// Lines that conflict with what the cluster holds.
  std::uint64_t refused = 0;
};

std::string import_summary(Format format, const ImportCounts& it, bool is_dry_run) {
  if (format == Format::Json)
    return nlohmann::ordered_json{{"dry_run", is_dry_run},
                                  {"keys_written", it.keys_written},
                                  {"keys_kept", it.keys_kept},
                                  {"keys_of_sessions", it.keys_of_sessions},
                                  {"sequences_written", it.sequences_written},
                                  {"sequences_kept", it.sequences_kept},
                                  {"sequences_skipped", it.sequences_skipped},
                                  {"refused", it.refused}}
               .dump() +
           "\n";
  const char* written = is_dry_run ? "to write" : "written";
  std::string text = fmt::format("keys: {} {}, {} kept because they exist, {} skipped because of a session\n",
                                 it.keys_written, written, it.keys_kept, it.keys_of_sessions);
  if (it.sequences_skipped > 0)
    text += fmt::format("sequences: {} skipped, because old values could repeat; --skip COUNT imports them\n",
                        it.sequences_skipped);
  if (it.sequences_written + it.sequences_kept > 0)
    text += fmt::format("sequences: {} {}, {} kept as they are\n", it.sequences_written, written,
                        it.sequences_kept);
  if (it.refused > 0) text += fmt::format("refused: {} lines\n", it.refused);
  return text;
}

class Importer {
 public:
  Importer(api::Session& session, Duration timeout, const ImportCommand& command)
      : session_(session), timeout_(timeout), command_(command) {}

  /// After an error, add nothing more.
  void add(std::uint64_t line, Exported item) {
    constexpr std::size_t kBatchLines = 256;
    constexpr std::size_t kBatchBytes = 2U << 20U;
    if (auto* key = std::get_if<ExportedKey>(&item)) {
      batch_bytes_ += key->key.size() + key->value.size();
      if (key->session.empty())
        keys_.emplace_back(line, std::move(*key));
      else
        ++counts_.keys_of_sessions;
    } else if (!command_.skip) {
      ++counts_.sequences_skipped;
    } else if (auto& sequence = std::get<ExportedSequence>(item);
               wire::to_utf8(sequence.name) != sequence.name) {
      refuse(line, "the sequence's name is not UTF-8: create it over the Redis protocol");
    } else {
      sequences_.emplace_back(line, std::move(sequence));
    }
    if (keys_.size() + sequences_.size() >= kBatchLines || batch_bytes_ >= kBatchBytes) flush();
  }

  void flush() {
    if (!error_) import_keys();
    if (!error_) import_sequences();
    keys_.clear();
    sequences_.clear();
    batch_bytes_ = 0;
  }

  const ImportCounts& counts() const { return counts_; }
  const std::optional<Error>& error() const { return error_; }

 private:
  struct SequenceWrite {
    /// In `sequences_`.
    std::size_t position = 0;
    std::vector<machine::Step> steps;
  };

  void import_keys() {
    std::vector<client::Content> requests;
    for (const auto& [line, key] : keys_)
      requests.push_back(command_.is_dry_run ? lookup_of(key) : write_of(key));
    const std::vector<machine::Outcome> outcomes = call_all(session_, std::move(requests), timeout_);
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
      if (!outcomes[i]) {
        fail(keys_[i].first, outcomes[i].error());
      } else if (const auto* write = store::reply_as<store::WriteReply>(*outcomes[i])) {
        ++(write->applied ? counts_.keys_written : counts_.keys_kept);
      } else {
        const auto& entry = store::reply_as<store::GetKeyReply>(*outcomes[i])->entry;
        if (entry && entry->is_sequence && command_.overwrites)
          refuse(keys_[i].first, "the name belongs to a sequence");
        else
          ++(entry && !command_.overwrites ? counts_.keys_kept : counts_.keys_written);
      }
    }
  }

  static client::Content lookup_of(const ExportedKey& key) {
    return machine::Query{store::operation({store::GetKeyRequest{
        .space = key.space, .key = key.key, .omit_value = true, .include_sequence = true}})};
  }

  client::Content write_of(const ExportedKey& key) {
    const store::SetKeyRequest set{.space = key.space,
                                   .key = key.key,
                                   .value = key.value,
                                   .if_absent = !command_.overwrites,
                                   .ttl_ms = key.ttl_ms};
    return machine::Request{session_.make_key(), store::operation({set})};
  }

  void import_sequences() {
    std::vector<client::Content> lookups;
    for (const auto& [line, sequence] : sequences_)
      lookups.emplace_back(machine::Query{machine::SequenceGet{sequence.name}});
    const std::vector<machine::Outcome> found = call_all(session_, std::move(lookups), timeout_);
    std::vector<SequenceWrite> writes;
    for (std::size_t i = 0; i < found.size(); ++i) {
      const auto& [line, sequence] = sequences_[i];
      if (!found[i] && found[i].error().code != ErrorCode::NotFound) {
        fail(line, found[i].error());
        continue;
      }
      const machine::Sequence* existing = found[i] ? &std::get<machine::Found>(*found[i]).sequence : nullptr;
      auto steps = plan_sequence_import(sequence, existing, *command_.skip, read_wall());
      if (!steps) {
        refuse(line, steps.error());
      } else if (steps->empty() || command_.is_dry_run) {
        ++(steps->empty() ? counts_.sequences_kept : counts_.sequences_written);
      } else {
        writes.push_back({i, *std::move(steps)});
      }
    }
    while (!error_ && !writes.empty()) writes = write_sequences(writes);
  }

  /// Returns the writes that must follow.
  std::vector<SequenceWrite> write_sequences(const std::vector<SequenceWrite>& writes) {
    std::vector<client::Content> requests;
    requests.reserve(writes.size());
    for (const SequenceWrite& it : writes)
      requests.emplace_back(machine::Request{session_.make_key(), machine::Transaction{{}, it.steps}});
    const std::vector<machine::Outcome> outcomes = call_all(session_, std::move(requests), timeout_);
    std::vector<SequenceWrite> further;
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
      const auto& [line, sequence] = sequences_[writes[i].position];
      if (!outcomes[i])
        fail(line, outcomes[i].error());
      else if (auto step =
                   plan_shortfall(sequence, *command_.skip, std::get<machine::Transacted>(*outcomes[i])))
        further.push_back({writes[i].position, {*std::move(step)}});
      else
        ++counts_.sequences_written;
    }
    return further;
  }

  /// An error that concerns one name does not stop the import.
  void fail(std::uint64_t line, const Error& error) {
    const ErrorCode code = error.code;
    if (code == ErrorCode::WrongType || code == ErrorCode::Exhausted || code == ErrorCode::AlreadyExists)
      return refuse(line, error.detail);
    if (error_) return;
    error_ = error;
    write_error(fmt::format("pawl: the import stops at line {}; it is safe to repeat\n", line));
  }

  void refuse(std::uint64_t line, std::string_view reason) {
    constexpr std::uint64_t kShownMax = 20;
    if (++counts_.refused <= kShownMax) write_error(fmt::format("pawl: line {}: {}\n", line, reason));
  }

  api::Session& session_;
  Duration timeout_;
  const ImportCommand& command_;
  // The batch, with the number of each line.
  std::vector<std::pair<std::uint64_t, ExportedKey>> keys_;
  std::vector<std::pair<std::uint64_t, ExportedSequence>> sequences_;
  std::size_t batch_bytes_ = 0;
  ImportCounts counts_;
  std::optional<Error> error_;
};

/// Passes each line to `visit` until that returns false, and reports progress once a second.
std::expected<void, Failure> for_each_import_line(ImportFile& file, const std::string& progress,
                                                  const auto& visit) {
  Instant report_at = read_monotonic() + seconds(1);
  while (true) {
    auto item = file.next();
    if (!item) return std::unexpected(item.error());
    if (!*item || !visit(**std::move(item))) return {};
    if (read_monotonic() < report_at) continue;
    report_at = read_monotonic() + seconds(1);
    write_error(fmt::format("pawl: {} {}\n", file.line_number(), progress));
  }
}

int report_bad_file(Format format, const Failure& failure, std::string_view consequence) {
  const std::string detail = fmt::format("{}; {}", failure.what, consequence);
  if (format == Format::Text) {
    write_error("pawl: " + detail + "\n");
    return failure.exit_code;
  }
  const nlohmann::json json{{"error", {{"detail", detail}}}};
  return write_out(json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n",
                   failure.exit_code);
}

}  // namespace

std::expected<int, Error> run_import(api::Session& session, const Flags& flags,
                                     const ImportCommand& command) {
  auto file = ImportFile::open(command.file);
  if (!file) return report_bad_file(flags.format, file.error(), "nothing was written");
  std::uint64_t line_count = 0;
  auto read = for_each_import_line(*file, "lines checked", [&](const Exported& /*item*/) {
    line_count = file->line_number();
    return true;
  });
  if (read) read = file->restart();
  if (!read) return report_bad_file(flags.format, read.error(), "nothing was written");

  Importer importer(session, flags.timeout, command);
  read = for_each_import_line(*file, fmt::format("of {} lines done", line_count), [&](Exported item) {
    importer.add(file->line_number(), std::move(item));
    return !importer.error();
  });
  if (read) importer.flush();
  const ImportCounts& counts = importer.counts();
  const int code =
      write_out(import_summary(flags.format, counts, command.is_dry_run), counts.refused > 0 ? 1 : 0);
  if (!read) return report_bad_file(flags.format, read.error(), "the file changed during the import");
  if (importer.error()) return std::unexpected(*importer.error());
  return code;
}

}  // namespace pawl::real::cli
