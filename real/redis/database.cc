#include "real/redis/database.h"

#include <utility>

#include "core/machine/store/operations.h"
#include "real/redis/key_arguments.h"
#include "real/redis/key_command.h"

namespace pawl::real::resp {

std::expected<Database, std::string> read_database(std::string_view word) {
  const auto index = read_canonical_integer(word);
  if (!index) return std::unexpected(kNotAnInteger);
  if (*index < 0 || *index >= kDatabaseCount) return std::unexpected("ERR DB index is out of range");
  return Database{static_cast<int>(*index)};
}

KeyCommand in_database(KeyCommand command, Database database) {
  if (database.is_default()) return command;
  const std::string space = database.space();
  const auto moved = [&](auto request) {
    if constexpr (requires { request.space; }) request.space = space;
    if constexpr (requires { request.include_sequence; }) request.include_sequence = false;
    return store::operation({std::move(request)});
  };
  for (machine::Step& step : command.steps)
    step = std::visit(moved, std::get<machine::StoreOperation>(step).step->value);
  std::vector<machine::Condition>& conditions = command.precondition.conditions;
  std::erase_if(conditions,
                [](const auto& it) { return !std::holds_alternative<machine::StoreCondition>(it); });
  for (machine::Condition& condition : conditions) {
    store::KeyCompare compare = *std::get<machine::StoreCondition>(condition).compare;
    compare.space = space;
    condition = store::condition(std::move(compare));
  }
  command.error_for_sequence.clear();
  return command;
}

}  // namespace pawl::real::resp
