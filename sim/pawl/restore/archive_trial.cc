// Each statement draws at most once, because compilers evaluate operands in different orders.

#include "sim/pawl/restore/archive_trial.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "core/base/marks.h"
#include "sim/pawl/store/oracle.h"

namespace pawl::sim {
namespace {

/// The writes of one entry have timestamps at most this far after its time.
constexpr std::uint64_t kEntrySpanUs = 1000;

std::uint64_t end_of(const ArchiveHost::Moment& it) {
  return std::max(it.moment.time_us(), it.moment.complete_us());
}

}  // namespace

ArchiveTrial::ArchiveTrial(const ArchiveHost& host, PawlSession& me)
    : host_(host),
      me_(me),
      cluster_(*me.oracles().old_cluster()),
      old_(me.store_oracle().order().state()),
      archive_(host.archive()) {
  if (me.choices().chance("archive.restores_a_time", 800'000)) draw_time();
  if (me.choices().chance("archive.is_damaged", 200'000)) draw_damage();
  ArchiveHost::Serials allowed{UINT64_MAX, 0};
  const auto allow = [&](const ArchiveHost::Serials& it) {
    allowed = {std::min(allowed.first, it.first), std::max(allowed.last, it.last)};
  };
  // With wrong clocks, several chains can cover one time.
  std::uint64_t end_us = 0;
  for (const Moments& chain : host.moments() | std::views::values)
    end_us = std::max(end_us, end_of(chain.back()));
  for (const Moments& chain : host.moments() | std::views::values)
    if (time_us_ ? chain.front().moment.time_us() <= *time_us_ && *time_us_ <= end_of(chain.back())
                 : end_of(chain.back()) == end_us || &chain == &host.moments().rbegin()->second)
      allow(serials_of(chain, time_us_.value_or(UINT64_MAX)));
  // A base that no moment names yet can be the end.
  if (!time_us_) allowed.last = std::max(allowed.last, host.base_serials().last);
  window_ = {std::vector(me.run().options.groups, allowed.first), allowed.last};
}

void ArchiveTrial::draw_time() {
  const auto& chains = host_.moments();
  const Moments& chain =
      std::next(chains.begin(),
                static_cast<std::ptrdiff_t>(me_.choices().choose("archive.chain", chains.size())))
          ->second;
  const std::size_t at = me_.choices().choose("archive.moment", chain.size());
  const std::uint64_t from_us = chain[at].moment.time_us();
  const std::uint64_t until_us = end_of(chain[std::min(at + 1, chain.size() - 1)]);
  std::uint64_t time_us = from_us + me_.choices().choose("archive.time", until_us - from_us + 1);
  is_retained_ = me_.now() - chain[at].written_at < host_.retention();
  // Most mistakes would be at the very time of an entry, or beside it.
  const Command* command = me_.oracles().groups().front().logs().committed_command(last_entry_until(time_us));
  if (command != nullptr && me_.choices().chance("archive.time_of_an_entry", 500'000))
    time_us = std::clamp(microsecond_of(*command) + me_.choices().choose("archive.beside", 3) - 1, from_us,
                         until_us);
  if (me_.choices().chance("archive.time_beyond_the_chain", 50'000)) {
    time_us = end_of(chain.back()) + 1;
    is_retained_ = false;
  }
  // A whole second is also the time of a base without moments.
  if (time_us % 1'000'000 != 0) time_us_ = time_us;
}

/// Nothing can show that the last segment of a chain is missing.
void ArchiveTrial::draw_damage() {
  const std::vector<recovery::ArchiveFile>& files = archive_.files();
  const std::size_t at = me_.choices().choose("archive.damaged_file", files.size());
  const recovery::ArchiveFile file = files[at];
  const bool is_followed = std::ranges::any_of(files | std::views::drop(at + 1), [&](const auto& it) {
    return it.chain == file.chain && !it.is_base();
  });
  is_damaged_ = true;
  if (is_followed && me_.choices().chance("archive.file_is_missing", 500'000)) return archive_.remove(file);
  archive_.damage(file, me_.choices().choose("archive.intact_blocks", archive_.length_of(file)));
}

LogIndex ArchiveTrial::last_entry_until(std::uint64_t time_us) const {
  const LogBook& log = me_.oracles().groups().front().logs();
  LogIndex index = log.committed_last();
  for (; index > me_.run().beginning.index; index = LogIndex{index.value - 1})
    if (const Command* command = log.committed_command(index); command && microsecond_of(*command) <= time_us)
      break;
  return index;
}

ArchiveHost::Serials ArchiveTrial::serials_of(const Moments& chain, std::uint64_t time_us) const {
  if (me_.run().options.groups > 1) {
    ArchiveHost::Serials serials = chain.front().cut;
    bool is_complete = false;
    for (const ArchiveHost::Moment& it : chain) {
      if (it.moment.time_us() > time_us) break;
      serials = {is_complete ? serials.first : it.cut.first, it.cut.last};
      is_complete = is_complete || it.moment.complete_us() > time_us;
    }
    return serials;
  }
  const LogIndex last = std::min(last_entry_until(time_us), LogIndex{chain.back().indexes.front()});
  ArchiveHost::Serials serials{cluster_.serial_at(kFirstGroup, last),
                               cluster_.serial_from(kFirstGroup, last)};
  if (old_.objects[serials.last].timestamp > time_us)
    serials.first = cluster_.serial_at(kFirstGroup, std::min(last, last_entry_until(time_us - kEntrySpanUs)));
  PAWL_SOMETIMES("archive.moment-is-known-exactly", serials.first == serials.last);
  return serials;
}

recovery::Result<recovery::ArchivedState> ArchiveTrial::replay(recovery::ValueStore& values) {
  auto replayed = recovery::replay_archive(archive_, time_us_, recovery::ArchiveGoal::Restore, values);
  if (replayed && window_.first.front() > window_.last) {
    me_.store_oracle().report(oracle::kRestore, "a time that the archive does not cover is restored");
    return std::unexpected(std::string());
  }
  PAWL_SOMETIMES("archive.damage-does-not-matter", replayed && is_damaged_);
  return replayed;
}

std::string ArchiveTrial::check_refusal(const std::string& error) const {
  PAWL_SOMETIMES("archive.damage-is-refused", is_damaged_);
  return is_damaged_ || !is_retained_ ? "" : "a moment of an intact archive is refused: " + error;
}

std::string ArchiveTrial::check_later_values(const recovery::Recovered& result) const {
  if (is_damaged_) return {};
  const Moments& chain = host_.moments().rbegin()->second;
  // What the cluster did within a hole is unknown.
  std::uint64_t first = window_.last;
  for (GroupId group; group.value < chain.front().indexes.size(); group = group.next())
    first = std::max(first, cluster_.serial_from(group, LogIndex{chain.front().indexes[group.value]}));
  for (const recovery::GroupState& state : result.states)
    for (const machine::Row& row : state.rows) {
      const auto* restored = std::get_if<machine::Sequence>(&row);
      if (restored == nullptr) continue;
      const std::optional<std::int64_t> known = last_known_value(result, restored->name);
      const GroupId group = old_.keys.group_of({"", restored->name});
      const std::uint64_t last = cluster_.serial_at(group, LogIndex{chain.back().indexes[group.value]});
      for (std::uint64_t serial = first; known && serial <= last; ++serial) {
        const auto was = old_.objects[serial].sequence({"", restored->name});
        if (!was || was->parameters.cycle || was->incarnation != restored->incarnation) continue;
        const machine::SequenceParameters& parameters = restored->parameters;
        if (parameters.increment > 0
                ? was->parameters.increment > 0 &&
                      *known < std::min(was->current, parameters.max.value_or(INT64_MAX))
                : was->parameters.increment < 0 &&
                      *known > std::max(was->current, parameters.min.value_or(INT64_MIN)))
          return fmt::format("the last known value of {:?} is {}, although the archive has {}",
                             restored->name, *known, was->current);
      }
    }
  return {};
}

std::string ArchiveTrial::check_coverage(recovery::ValueStore& values) {
  const recovery::ArchiveCoverage coverage =
      recovery::check_archive(archive_, [&]() -> recovery::ValueStore& { return values; });
  if (is_damaged_) return {};
  if (!coverage.damage.empty()) return "an intact archive is said to be damaged: " + coverage.damage.front();
  const auto covers = [&](const auto& period) {
    return period.first <= *time_us_ && *time_us_ <= period.second;
  };
  return time_us_ && is_retained_ && std::ranges::none_of(coverage.periods, covers)
             ? "the check of an archive leaves out a time that it covers"
             : "";
}

}  // namespace pawl::sim
