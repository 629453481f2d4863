#include "core/node/ranges/directory_tasks.h"

#include <utility>

#include "core/machine/refuse.h"

namespace pawl::node {

void DirectoryLookup::start(TaskOutput& out) const {
  const std::string& space = *spaces_.begin();
  out.requests.emplace_back(home_of_space(space, groups_), machine::Query(directory_request(space)));
}

void DirectoryLookup::on_outcome(GroupId group, const machine::Outcome& outcome, TaskOutput& out) {
  const auto directory = read_directory(outcome, group, groups_);
  if (!directory) {
    out.response = machine::refuse(ErrorCode::NotLeader,
                                   "nothing was changed: the space's home group is unavailable; try again");
    return;
  }
  out.directories.emplace_back(spaces_.extract(spaces_.begin()).value(), *directory);
  if (!spaces_.empty()) return start(out);
  out.response = outcome;
}

RangeListing::RangeListing(store::ListRangesRequest request, std::uint64_t groups,
                           std::optional<SizeLimit> limit)
    : request_(std::move(request)),
      groups_(groups),
      limit_(limit),
      lookup_(directory_request(request_.space, request_.as_of), groups,
              home_of_space(request_.space, groups)) {}

void RangeListing::on_outcome(GroupId group, machine::Outcome outcome, TaskOutput& out) {
  if (reply_.ranges.empty()) {
    lookup_.on_outcome(group, std::move(outcome), out);
    if (out.response) on_directory(*std::exchange(out.response, std::nullopt), out);
    return;
  }
  if (!outcome) {
    out.response = std::move(outcome);
    return;
  }
  const auto& sizes = *store::reply_as<store::ListRangesReply>(*outcome);
  store::RangeInfo& range = reply_.ranges[measured_++];
  for (const store::RangeInfo& size : sizes.ranges) {
    range.keys += size.keys;
    range.bytes += size.bytes;
  }
  if (limit_ && range.bytes > limit_->bytes) reply_.middle = sizes.middle;
  measure_next(out);
}

void RangeListing::on_directory(const machine::Outcome& outcome, TaskOutput& out) {
  const auto directory = read_directory(outcome, home_of_space(request_.space, groups_), groups_);
  if (!directory) {
    out.response = std::unexpected(directory.error());
    return;
  }
  reply_.ranges = **directory;
  if (request_.omit_sizes || request_.as_of != 0) measured_ = reply_.ranges.size();
  measure_next(out);
}

void RangeListing::measure_next(TaskOutput& out) {
  for (; measured_ < reply_.ranges.size() && reply_.middle.empty(); ++measured_) {
    const store::RangeInfo& range = reply_.ranges[measured_];
    if (limit_ && (range.group != limit_->group.value || range.moving_to)) continue;
    const store::ListRangesRequest measure{
        .space = request_.space, .group = range.group, .start = range.start, .end = range.end};
    out.requests.emplace_back(GroupId{*range.group}, machine::Query(store::operation({measure})));
    return;
  }
  out.response = store::result({std::move(reply_)});
}

}  // namespace pawl::node
