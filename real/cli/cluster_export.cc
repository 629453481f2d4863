#include "real/cli/cluster_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/plural.h"
#include "core/machine/sequences/sequence.h"
#include "core/machine/store/catalog.h"
#include "core/machine/store/operations.h"
#include "core/machine/validate.h"
#include "core/recovery/lost_writes.h"
#include "core/recovery/suspension.h"
#include "core/wire/utf8.h"
#include "real/base/clock.h"
#include "real/cli/export_output.h"
#include "real/cli/output.h"
#include "real/cli/parallel_calls.h"
#include "real/cli/render.h"
#include "real/cli/suspended_sequences.h"

namespace pawl::real::cli {
namespace {

class ClusterExport {
 public:
  ClusterExport(api::Session& session, Duration timeout, const ExportCommand& command)
      : session_(session), timeout_(timeout), command_(command) {}

  int run() {
    auto done = export_keys();
    if (done) done = export_sequences();
    if (!done) return report(done.error());
    int code = output_.finish(find_omissions(), command_.space);
    if (undecided_count_ > 0) {
      write_error(fmt::format(
          "pawl: left out {} without values left, which a restore may have suspended; telling needs the "
          "read right on the space {}\n",
          quantity(undecided_count_, "sequence"), recovery::kSuspensionSpace));
      if (code == 0) code = 1;
    }
    if (!lacks_sequences_) return code;
    write_error(
        "pawl: sequences may be missing, because gRPC cannot carry names that are not UTF-8; export with "
        "--from "
        "to get them\n");
    return code == 0 ? 1 : code;
  }

 private:
  static constexpr std::uint32_t kPageSize = 1000;
  using Entries = std::vector<std::optional<store::KeyValue>>;

  std::expected<void, Error> export_keys() {
    store::ScanKeysRequest scan{
        .space = command_.space, .prefix = command_.prefix, .limit = kPageSize, .as_of = command_.as_of};
    do {
      const machine::Outcome outcome = read_page(scan);
      if (!outcome) return std::unexpected(outcome.error());
      const auto& page = *store::reply_as<store::ScanKeysReply>(*outcome);
      for (const store::KeyValue& entry : page.entries) add_key(entry);
      scan.start = page.next;
      // Later pages read the snapshot of the first.
      if (scan.as_of == 0) scan.revision = page.revision;
    } while (!scan.start.empty() && !output_.has_failed());
    return {};
  }

  /// With the times to live as they stood at the exported instant.
  machine::Outcome read_page(store::ScanKeysRequest scan) {
    const auto now =
        static_cast<std::uint64_t>(std::max<std::int64_t>(machine::microsecond_of(read_wall()), 0));
    scan.ttl_ago_ms = command_.as_of == 0 ? 0 : (now - std::min(now, command_.as_of)) / 1000;
    return call(store::operation({scan}));
  }

  void add_key(const store::KeyValue& entry) {
    output_.add(ExportedKey{.space = command_.space,
                            .key = entry.key,
                            .value = entry.value,
                            .ttl_ms = entry.ttl_ms,
                            .session = entry.session ? entry.session->lock : ""});
  }

  /// Sequences have no history, so these are their current values.
  std::expected<void, Error> export_sequences() {
    machine::SequenceList list{.prefix = command_.prefix, .limit = kPageSize};
    // A prefix of keys can be too long for a sequence, or have control characters.
    if (!command_.space.empty() || !machine::validate(machine::Query{list})) return {};
    lacks_sequences_ = wire::to_utf8(list.prefix) != list.prefix;
    // Before the listing, because the mark goes once the last sequence is resumed.
    const auto mark = SuspendedSequences(session_, timeout_).read_mark();
    if (!mark && mark.error().code != ErrorCode::PermissionDenied) return std::unexpected(mark.error());
    for (bool has_more = !lacks_sequences_; has_more && !output_.has_failed();) {
      const machine::Outcome outcome = call(list);
      if (!outcome) return std::unexpected(outcome.error());
      const auto& page = std::get<machine::Listed>(*outcome);
      const auto current = read_metadata(page.sequences);
      if (!current) return std::unexpected(current.error());
      for (std::size_t i = 0; i < page.sequences.size(); ++i) {
        const machine::Sequence& it = page.sequences[i];
        const std::optional<store::KeyValue>& entry = (*current)[i];
        // The node has replaced the bytes of a name that are not UTF-8, unless a sequence has this very name.
        const bool is_exact = !it.name.contains("\uFFFD") ||
                              (entry && entry->is_sequence && entry->create_revision == it.incarnation);
        if (is_exact && !mark && may_be_suspended(it))
          ++undecided_count_;
        else if (is_exact)
          output_.add(it, mark.value_or(0), entry ? entry->ttl_ms : 0);
        lacks_sequences_ = lacks_sequences_ || !is_exact;
        list.after = is_exact ? std::optional(it.name) : std::nullopt;
      }
      has_more = page.more && !page.sequences.empty() && list.after;
    }
    return {};
  }

  /// A restore raises revisions at least to the first epoch.
  static bool may_be_suspended(const machine::Sequence& it) {
    return it.revision >> recovery::kEpochShift != 0 && !it.parameters.cycle &&
           machine::values_left(it.parameters, it.current) == 0;
  }

  /// The export itself has succeeded, so a failure here only makes the note vaguer.
  ExportOmissions find_omissions() {
    ExportOmissions found;
    if (output_.has_failed()) return found;
    store::ScanKeysRequest scan{.space = store::kCatalogSpace, .limit = kPageSize};
    do {
      const machine::Outcome outcome = call(store::operation({scan}));
      found.is_complete = outcome.has_value();
      if (!outcome) break;
      const auto& page = *store::reply_as<store::ScanKeysReply>(*outcome);
      for (const store::KeyValue& it : page.entries) found.spaces.insert(it.key);
      scan.start = page.next;
    } while (!scan.start.empty());
    store::ListStreamsRequest list;
    do {
      const machine::Outcome outcome = call(store::operation({list}));
      found.is_complete = found.is_complete && outcome;
      if (!outcome) break;
      const auto& page = *store::reply_as<store::ListStreamsReply>(*outcome);
      found.streams += page.streams.size();
      list.start = page.next;
    } while (!list.start.empty());
    return found;
  }

  /// Only a read of one sequence reports its time to live.
  std::expected<Entries, Error> read_metadata(const std::vector<machine::Sequence>& sequences) {
    std::vector<client::Content> reads;
    for (const machine::Sequence& sequence : sequences)
      reads.emplace_back(machine::Query{store::operation({store::GetKeyRequest{
          .space = command_.space, .key = sequence.name, .omit_value = true, .include_sequence = true}})});
    Entries entries;
    for (const machine::Outcome& outcome : call_all(session_, std::move(reads), timeout_)) {
      if (!outcome) return std::unexpected(outcome.error());
      entries.push_back(store::reply_as<store::GetKeyReply>(*outcome)->entry);
    }
    return entries;
  }

  machine::Outcome call(machine::Query query) {
    return api::call_and_wait(session_, {.content = std::move(query), .deadline = timeout_});
  }

  int report(const Error& error) {
    output_.abandon();
    const int code = exit_code_of(std::unexpected(error));
    write_error(
        render_error(Format::Text, {}, error, code == 1 ? "" : session_.troubles(), session_.was_answered()));
    return code;
  }

  api::Session& session_;
  Duration timeout_;
  const ExportCommand& command_;
  ExportOutput output_;
  /// Sequences that are either exhausted or suspended.
  std::uint64_t undecided_count_ = 0;
  bool lacks_sequences_ = false;
};

}  // namespace

int export_from_cluster(api::Session& session, Duration timeout, const ExportCommand& command) {
  return ClusterExport(session, timeout, command).run();
}

}  // namespace pawl::real::cli
