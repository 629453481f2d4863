#include "core/node/commit/incarnation_check.h"

#include <utility>

#include "core/machine/commit/footprint.h"
#include "core/machine/sequences/replay.h"

namespace pawl::node {

IncarnationCheck::IncarnationCheck(machine::Operation operation, machine::Outcome stored,
                                   const machine::Outcome& unused, std::uint64_t groups)
    : operation_(std::move(operation)), response_(std::move(stored)), groups_(groups) {
  std::set<std::pair<std::string, std::uint64_t>> existing;
  machine::for_each_allocation(operation_, unused, [&](const std::string& name, const machine::Reserved& it) {
    existing.emplace(name, it.incarnation);
  });
  machine::for_each_allocation(operation_, response_,
                               [&](const std::string& name, const machine::Reserved& it) {
                                 if (!existing.contains({name, it.incarnation})) unread_.insert(name);
                               });
}

void IncarnationCheck::start(TaskOutput& out) {
  if (unread_.empty()) {
    out.response = std::move(response_);
    return;
  }
  const std::string& name = *unread_.begin();
  out.requests.emplace_back(commit::group_of_name(name, groups_), machine::Query(machine::SequenceGet{name}));
}

void IncarnationCheck::on_outcome(GroupId /*group*/, const machine::Outcome& outcome, TaskOutput& out) {
  const auto* found = outcome ? std::get_if<machine::Found>(&*outcome) : nullptr;
  // The name may be that of a key by now.
  const bool is_gone = !outcome && (outcome.error().code == ErrorCode::NotFound ||
                                    outcome.error().code == ErrorCode::WrongType);
  if (found == nullptr && !is_gone) {
    out.response = std::move(response_);
    return;
  }
  const std::uint64_t current = found == nullptr ? 0 : found->sequence.incarnation;
  machine::for_each_allocation(operation_, response_, [&](const std::string& name, machine::Reserved& it) {
    if (name == *unread_.begin()) it.incarnation_ended = it.incarnation != current;
  });
  unread_.erase(unread_.begin());
  start(out);
}

}  // namespace pawl::node
