#include "core/recovery/archive_index.h"

#include <algorithm>
#include <ranges>

#include "core/base/marks.h"
#include "core/base/utc_text.h"

namespace pawl::recovery {
namespace {

constexpr std::int64_t kLastSecondOfYear9999 = 253'402'300'799;
constexpr std::uint64_t kArchiveTimeUsMax = kLastSecondOfYear9999 * 1'000'000;

}  // namespace

std::string last_good_moment(std::uint64_t time_us) {
  return time_us == 0 ? "no earlier moment can be restored"
                      : "the last good moment is " + utc_microsecond(time_us);
}

ArchiveIndex::ArchiveIndex(ArchiveReader& reader) : reader_(reader) {
  std::ranges::copy_if(reader.files(), std::back_inserter(bases_), &ArchiveFile::is_base);
}

const ArchiveIndex::Segment& ArchiveIndex::segment(ArchiveFile file) {
  const auto [known, is_new] = segments_.try_emplace(file);
  Segment& found = known->second;
  if (!is_new) return found;
  if (!std::ranges::binary_search(reader_.files(), file)) {
    found.damage = reader_.name_of(file) + " is missing";
    return found;
  }
  const Result<> read = reader_.read_segment(file, [&](const ArchiveBlock& block) -> Result<> {
    if (block.has_header() != (found.block_count == 0)) return std::unexpected("blocks are out of order");
    if (block.has_header() &&
        (block.header().chain() != file.chain || block.header().number() != file.number))
      return std::unexpected("it has the content of another segment");
    if (std::max(block.moment().time_us(), block.moment().complete_us()) > kArchiveTimeUsMax)
      return std::unexpected("a time is out of range");
    for (const v1::LogPlace& place : block.header().after()) found.ends = found.begins += place.index();
    for (const v1::LogEntries& log : block.logs())
      found.ends += static_cast<std::uint64_t>(log.entries_size());
    if (block.has_moment()) found.moments.push_back(block.moment());
    ++found.block_count;
    return {};
  });
  if (!read) found.damage = read.error();
  return found;
}

std::uint64_t ArchiveIndex::last_number(std::uint64_t chain) const {
  for (const ArchiveFile& file : std::views::reverse(reader_.files()))
    if (file.chain == chain && !file.is_base()) return file.number;
  return 0;
}

Result<ArchiveSpan> ArchiveIndex::span_of(ArchiveFile base) {
  ArchiveSpan span{base};
  const Segment* previous = nullptr;
  const std::uint64_t last = last_number(base.chain);
  for (ArchiveFile file{base.chain, base.number}; file.number <= last && span.damage.empty(); ++file.number) {
    const Segment& next = segment(file);
    if (previous != nullptr && next.block_count > 0 && next.begins != previous->ends) {
      span.damage = reader_.name_of(file) + " does not continue the segment before it";
      break;
    }
    span.block_counts.push_back(next.block_count);
    std::ranges::copy_if(next.moments, std::back_inserter(span.moments),
                         [&](const ArchiveMoment& it) { return it.base() >= base.number; });
    span.damage = next.damage;
    previous = &next;
  }
  if (!span.moments.empty()) {
    span.from_us = span.moments.front().time_us();
    // The claim to be complete rests on a clock, and the damaged part might have disproved it.
    span.until_us =
        std::max(span.moments.back().time_us(), span.damage.empty() ? span.moments.back().complete_us() : 0);
    return span;
  }
  PAWL_SOMETIMES("archive.base-has-no-moment");
  std::optional<std::int64_t> second;
  const Result<> read = reader_.read_base(base, [&](const v1::BackupPart& part) -> Result<> {
    second = std::clamp<std::int64_t>(part.header().time(), 1, kLastSecondOfYear9999);
    return std::unexpected("only the header is needed");
  });
  if (!second) return std::unexpected(read ? reader_.name_of(base) + " is empty" : read.error());
  span.from_us = span.until_us = static_cast<std::uint64_t>(*second) * 1'000'000;
  return span;
}

std::string ArchiveIndex::check_chain_without_base() {
  if (reader_.files().empty()) return {};
  const std::uint64_t chain = reader_.files().back().chain;
  if (!bases_.empty() && bases_.back().chain == chain) return {};
  // The archiver may have created its last segment without having written a block yet.
  for (std::uint64_t number = last_number(chain); number > 0; --number) {
    const Segment& last = segment({chain, number});
    if (!last.moments.empty())
      return reader_.name_of({chain, last.moments.back().base(), ArchiveFile::Kind::Base}) +
             " is missing or damaged";
    if (last.block_count > 0 || !last.damage.empty()) return last.damage;
  }
  return {};
}

Result<ArchiveSpan> ArchiveIndex::find(std::optional<std::uint64_t> time_us) {
  return time_us ? find_time(*time_us) : find_end();
}

/// Two archivers may have written to one place, so the newest chain need not reach furthest.
Result<ArchiveSpan> ArchiveIndex::find_end() {
  std::optional<ArchiveSpan> best;
  std::string damage = check_chain_without_base();
  std::optional<std::uint64_t> searched_chain;
  for (const ArchiveFile base : std::views::reverse(bases_)) {
    if (base.chain == searched_chain) continue;
    const Result<ArchiveSpan> span = span_of(base);
    if (damage.empty() && base.chain == bases_.back().chain) damage = span ? span->damage : "";
    if (!span) continue;
    if (!span->moments.empty()) searched_chain = base.chain;
    if (!best || span->until_us > best->until_us) best = *span;
  }
  if (damage.empty() && best) damage = best->damage;
  if (!damage.empty()) return std::unexpected(damage + "; " + last_good_moment(best ? best->until_us : 0));
  if (!best) return std::unexpected("the archive has no complete base");
  return *std::move(best);
}

Result<ArchiveSpan> ArchiveIndex::find_time(std::uint64_t time_us) {
  std::optional<ArchiveSpan> before;
  std::optional<std::uint64_t> next_from_us;
  std::optional<std::uint64_t> searched_chain;
  for (const ArchiveFile base : std::views::reverse(bases_)) {
    if (base.chain == searched_chain) continue;
    Result<ArchiveSpan> span = span_of(base);
    if (!span) continue;
    if (span->from_us > time_us) {
      next_from_us = std::min(next_from_us.value_or(UINT64_MAX), span->from_us);
      continue;
    }
    if (time_us <= span->until_us) return span;
    if (!span->moments.empty()) searched_chain = base.chain;
    if (!before || span->until_us > before->until_us) before = *std::move(span);
  }
  PAWL_SOMETIMES("archive.time-is-inside-a-hole", before && next_from_us);
  if (!before)
    return std::unexpected(next_from_us ? "the archive begins at " + utc_microsecond(*next_from_us)
                                        : "the archive has no complete base");
  std::string cause = before->damage;
  if (cause.empty() && !next_from_us) cause = check_chain_without_base();
  if (cause.empty())
    cause = next_from_us ? "the archive has a hole until " + utc_microsecond(*next_from_us)
                         : "the archive ends before that time";
  return std::unexpected(cause + "; " + last_good_moment(before->until_us));
}

}  // namespace pawl::recovery
