#pragma once
// A page of names over all groups: each group is asked for the same page, and the first names of all of them
// are that of the cluster. Each group's part is as it stood at one moment between question and answer; the
// moments of two groups differ.

#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/ids.h"
#include "core/machine/operation.h"

namespace pawl::node {

class Listing {
 public:
  /// `query` is a listing (machine::is_listing). At most `width` groups are asked at a time: each may answer
  /// with a whole page.
  Listing(machine::Query query, std::uint64_t groups, std::uint64_t width)
      : query_(std::move(query)), groups_(groups), width_(width) {}

  const machine::Query& query() const { return query_; }
  /// A group that is to be asked now; none: not before more have answered.
  std::optional<GroupId> take_next();
  /// What one of them answered. The first error is the outcome of all.
  void add(machine::Outcome&& part);
  /// The outcome, once, when nobody's answer is to come any more.
  std::optional<machine::Outcome> take_outcome();

 private:
  bool has_more_to_ask() const { return asked_ < groups_ && (!merged_ || merged_->has_value()); }

  machine::Query query_;
  std::uint64_t groups_;
  std::uint64_t width_;
  std::uint64_t asked_ = 0;
  std::uint64_t answered_ = 0;
  std::optional<machine::Outcome> merged_;
};

}  // namespace pawl::node
