#include "core/node/ranges/range_read.h"

#include <utility>

#include "core/base/marks.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/refuse.h"

namespace pawl::node {

RangeRead::RangeRead(machine::StoreOperation operation, std::uint64_t groups, const RangeCache& cache)
    : operation_(std::move(operation)),
      groups_(groups),
      space_(store::selection_of(*operation_.step).space),
      is_historical_(store::read_timestamp(operation_) != 0),
      directory_(cache.find(space_, groups)) {}

void RangeRead::ask(Phase phase, machine::StoreOperation operation, std::optional<GroupId> group,
                    TaskOutput& out) {
  phase_ = phase;
  current_.emplace(std::move(operation), groups_, group).start(out);
}

void RangeRead::start(TaskOutput& out) {
  pieces_ = pieces_of(operation_, directory_);
  pieces_read_ = 0;
  if (pieces_.size() > 1 && store::read_timestamp(operation_) == 0)
    return ask(Phase::Clocks, store::operation({store::GetSpaceRequest{}}), std::nullopt, out);
  ask(Phase::Reading, pieces_.front().second, pieces_.front().first, out);
}

void RangeRead::on_outcome(GroupId group, machine::Outcome outcome, TaskOutput& out) {
  current_->on_outcome(group, std::move(outcome), out);
  if (!out.response) return;
  const machine::Outcome result = *std::exchange(out.response, std::nullopt);
  if (ranges::is_moved(result) && !kRangeLookupsMax.is_exceeded_by(++lookups_)) {
    PAWL_SOMETIMES("ranges.historical-read-needs-another-owner", is_historical_);
    ask(Phase::Lookup, directory_request(space_, store::read_timestamp(operation_)),
        home_of_space(space_, groups_), out);
  } else if (!result && result.error().code == ErrorCode::Compacted && !is_historical_) {
    out.response =
        machine::refuse(ErrorCode::Overloaded, "history was compacted while the scan began; try again");
  } else if (!result) {
    out.response = result;
  } else if (phase_ == Phase::Clocks) {
    on_clocks(*result, out);
  } else if (phase_ == Phase::Lookup) {
    on_directory(result, out);
  } else {
    on_piece(*result, out);
  }
}

void RangeRead::on_clocks(const machine::Answer& answer, TaskOutput& out) {
  store::ScanKeysRequest scan = *store::request_as<store::ScanKeysRequest>(operation_);
  scan.as_of = store::reply_as<store::SpaceReply>(answer)->timestamp;
  operation_ = store::operation({std::move(scan)});
  start(out);
}

void RangeRead::on_directory(const machine::Outcome& outcome, TaskOutput& out) {
  const auto directory = read_directory(outcome, home_of_space(space_, groups_), groups_);
  if (!directory) {
    out.response = std::unexpected(directory.error());
    return;
  }
  directory_ = *directory;
  if (!is_historical_) out.directories.emplace_back(space_, directory_);
  start(out);
}

void RangeRead::on_piece(const machine::Answer& answer, TaskOutput& out) {
  const store::StepResult& part = *std::get<machine::StoreResult>(answer).result;
  if (pieces_read_++ == 0)
    merged_ = part;
  else
    store::merge(operation_, merged_, part);
  if (pieces_read_ == pieces_.size()) {
    out.response = store::result(std::move(merged_));
    return;
  }
  PAWL_SOMETIMES("ranges.scan-visits-several-owners");
  const auto& [owner, piece] = pieces_[pieces_read_];
  store::ScanKeysRequest scan = *store::request_as<store::ScanKeysRequest>(piece);
  // Owners beyond a full page must still advance their clocks, or a watch from this revision misses writes.
  if (!std::get<store::ScanKeysReply>(merged_.value).next.empty()) {
    scan.limit = 1;
    scan.omit_values = true;
  }
  ask(Phase::Reading, store::operation({std::move(scan)}), owner, out);
}

}  // namespace pawl::node
