#include "core/base/tunable.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"

namespace pawl::tunable {
namespace {

std::vector<Definition>& defined_limits() {
  static std::vector<Definition> all;
  return all;
}

}  // namespace

constinit thread_local const std::uint64_t* t_values = nullptr;

const std::vector<Definition>& definitions() { return defined_limits(); }

Limit::Limit(const Definition& definition) noexcept
    : usual_(definition.usual), index_(definitions().size()), mark_(marks::enroll(definition.name)) {
  defined_limits().push_back(definition);
}

void Limit::count_hit() const { marks::hit(mark_); }

Override::Override(const std::vector<std::uint64_t>& values)
    : outer_(std::exchange(t_values, values.empty() ? nullptr : values.data())) {
  PAWL_CHECK(values.empty() || values.size() == definitions().size());
}

std::size_t index_of(std::string_view name) {
  const auto found =
      std::ranges::find_if(definitions(), [&](const Definition& it) { return name == it.name; });
  PAWL_CHECK(found != definitions().end());
  return static_cast<std::size_t>(found - definitions().begin());
}

std::uint64_t value_of(std::string_view name) {
  const std::size_t index = index_of(name);
  return t_values == nullptr ? definitions()[index].usual : t_values[index];
}

bool is_shrunk(std::string_view name) {
  return t_values != nullptr && value_of(name) != definitions()[index_of(name)].usual;
}

}  // namespace pawl::tunable
