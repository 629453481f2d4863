#include "core/machine/ranges/routing.h"

#include <type_traits>

namespace pawl::ranges {
namespace {

template <class T, class... Kinds>
constexpr bool kIsAnyOf = (std::is_same_v<T, Kinds> || ...);

template <class T>
constexpr bool kChangesDirectory =
    kIsAnyOf<T, store::SplitRangeRequest, store::MergeRangesRequest, store::MoveRangeRequest>;
template <class T>
constexpr bool kIsRangeOperation = kChangesDirectory<T> || std::is_same_v<T, store::ListRangesRequest>;

machine::Valid validate_ranged(const store::SetKeyRequest& set) {
  if (!set.session && !set.append_number && !set.sequential) return {};
  return machine::invalid("a key in a ranged space cannot have a session or a generated number");
}

machine::Valid validate_ranged(const store::CompactRequest& /*request*/) {
  return machine::invalid("the history of a ranged space is compacted only automatically");
}

machine::Valid validate_ranged(const store::ImportRequest& /*request*/) {
  return machine::invalid("nothing can be imported into a ranged space");
}

machine::Valid validate_ranged(const store::DeleteSpaceRequest& /*request*/) {
  return machine::invalid("a ranged space cannot be deleted");
}

machine::Valid validate_ranged(const store::DeleteCounterRequest& /*request*/) {
  return machine::invalid("a ranged space has no sequential keys");
}

machine::Valid validate_ranged(const store::MoveRangeRequest& move) {
  return move.group.has_value() != move.cancel ? machine::Valid{}
                                               : machine::invalid("give either group or cancel");
}

machine::Valid validate_ranged(const store::ListRangesRequest& list) {
  if (list.group ? list.as_of == 0 && !list.omit_sizes : list.start.empty() && list.end.empty()) return {};
  return machine::invalid("start and end require group, which excludes as_of and omit_sizes");
}

machine::Valid validate_ranged(const auto& /*request*/) { return {}; }

}  // namespace

const tunable::Limit kRangesMax({"limit.ranges", 256, 2, 5});

std::set<std::string> spaces_of(const machine::Request& request) {
  std::set<std::string> spaces;
  const auto add = [&](const auto& use) { spaces.emplace(store::selection_of(use).space); };
  if (const auto* transaction = std::get_if<machine::Transaction>(&request.operation))
    for_each_use(*transaction, add);
  const auto* operation = std::get_if<machine::StoreOperation>(&request.operation);
  if (operation != nullptr && store::is_ranged(*operation) &&
      !std::visit([]<class T>(const T&) { return kChangesDirectory<T>; }, operation->step->value))
    add(*operation->step);
  return spaces;
}

bool is_direct_write(const machine::Request& request) {
  const auto* operation = std::get_if<machine::StoreOperation>(&request.operation);
  if (operation == nullptr || request.key || request.guard || !store::is_ranged(*operation)) return false;
  return std::visit([]<class T>(const T&) { return std::is_same_v<typename T::Reply, store::WriteReply>; },
                    operation->step->value);
}

bool is_routed(const machine::Query& query) {
  const auto* operation = std::get_if<machine::StoreOperation>(&query);
  return operation != nullptr && store::is_ranged(*operation) && !named_group(*operation) &&
         store::request_as<store::GetSpaceRequest>(query) == nullptr;
}

std::optional<GroupId> named_group(const machine::StoreOperation& operation) {
  const auto group_in = []<class T>(const T& request) -> std::optional<std::uint32_t> {
    if constexpr (kIsAnyOf<T, store::ReadEventsRequest, store::ListRangesRequest, store::SplitRangeRequest,
                           store::MoveRangeRequest>)
      return request.group;
    return std::nullopt;
  };
  return std::visit(group_in, operation.step->value).transform([](std::uint32_t it) { return GroupId{it}; });
}

/// No other Overloaded error has a revision.
Error moved() { return {ErrorCode::Overloaded, "the range is moving to another group; try again", 1}; }

bool is_moved(const machine::Outcome& outcome) {
  return !outcome && outcome.error().code == ErrorCode::Overloaded && outcome.error().revision != 0;
}

machine::Valid validate(const store::Step& step) {
  const auto validate_request = [](const auto& request) -> machine::Valid {
    if constexpr (requires { request.ephemeral; })
      if (request.ephemeral) return machine::invalid("a key in a ranged space cannot be ephemeral");
    return validate_ranged(request);
  };
  if (store::is_ranged(store::selection_of(step).space)) return std::visit(validate_request, step.value);
  if (!std::visit([]<class T>(const T&) { return kIsRangeOperation<T>; }, step.value)) return {};
  return machine::invalid("only a space whose name begins with \"ranged:\" has ranges");
}

machine::Valid validate_groups(const machine::StoreOperation& operation, std::uint64_t groups) {
  if (!operation.name.empty() && !store::is_ranged(operation)) return {};
  const auto group = named_group(operation);
  if (group && groups == 1 && store::writes(operation))
    return machine::invalid("a range cannot move in a cluster of one group");
  if (group && group->value >= groups)
    return machine::invalid("group must be below " + std::to_string(groups));
  return {};
}

}  // namespace pawl::ranges
