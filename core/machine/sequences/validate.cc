#include "core/machine/sequences/validate.h"

#include <string>

#include "core/machine/sequences/sequence.h"

namespace pawl::machine {
namespace {

Valid validate_count(std::int64_t count, const RequestLimits& limits) {
  if (count >= 1 && count <= limits.reserve_count_max) return {};
  return invalid("the count is " + std::to_string(count) + ": request 1 to " +
                 std::to_string(limits.reserve_count_max) + " values");
}

}  // namespace

Valid validate(const SequenceParameters& parameters) {
  if (parameters.follows_clock && parameters.as_requested() != SequenceParameters{.follows_clock = true})
    return invalid("a timestamp sequence takes no other parameters: omit them");
  if (parameters.increment == 0) return invalid("the increment is 0: use a positive or negative value");
  const std::int64_t min = parameters.min.value_or(INT64_MIN);
  const std::int64_t max = parameters.max.value_or(INT64_MAX);
  if (min > max) {
    return invalid("min " + std::to_string(min) + " is above max " + std::to_string(max) +
                   ": the range is empty");
  }
  const auto first = first_value(parameters);
  if (!first) {
    return invalid("the first value, initial " + std::to_string(parameters.initial) + " plus increment " +
                   std::to_string(parameters.increment) + ", overflows int64: choose other values");
  }
  if (*first < min || *first > max) {
    return invalid("the first value, initial plus increment, is " + std::to_string(*first) +
                   " and not between min " + std::to_string(min) + " and max " + std::to_string(max) +
                   ": choose another initial value or other bounds");
  }
  return {};
}

Valid validate_operation(const SequenceCreate& create, const RequestLimits& limits) {
  auto valid = validate_name(create.name, limits);
  return valid ? validate(create.parameters) : valid;
}

Valid validate_operation(const SequenceReserve& reserve, const RequestLimits& limits) {
  auto valid = validate_name(reserve.name, limits);
  return valid ? validate_count(reserve.count, limits) : valid;
}

Valid validate_operation(const SequenceDelete& remove, const RequestLimits& limits) {
  return validate_name(remove.name, limits);
}

/// What can be said without the sequence; the rest is said when it is applied.
Valid validate_operation(const SequenceAlter& alter, const RequestLimits& limits) {
  if (!alter.restart && !alter.increment && !alter.min && !alter.max && !alter.cycle) {
    return invalid("nothing to alter: give at least one parameter");
  }
  if (alter.increment == 0) return invalid("the increment is 0: use a positive or negative value");
  return validate_name(alter.name, limits);
}

Valid validate_operation(const SequenceGet& get, const RequestLimits& limits) {
  return validate_name(get.name, limits);
}

Valid validate_operation(const SequenceList& list, const RequestLimits& limits) {
  return validate_page(list.limit, list.prefix, list.after.value_or(""), limits);
}

}  // namespace pawl::machine
