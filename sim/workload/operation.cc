#include "sim/workload/operation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <span>

namespace pawl::sim {

std::string to_text(const Operation& operation) {
  const std::string key = operation.key.empty() ? "" : fmt::format(" {}", operation.key);
  switch (operation.op) {
    case Op::Read: return fmt::format("read{}", key);
    case Op::Write: return fmt::format("write{} {}", key, operation.value);
    case Op::Cas: return fmt::format("cas{} {} to {}", key, operation.expected, operation.value);
    case Op::Add: return fmt::format("add {}", operation.value);
    case Op::Acquire: return fmt::format("acquire for owner {}", operation.value);
    case Op::Release: return fmt::format("release for owner {}", operation.value);
  }
  return {};
}

std::string to_text(const Response& response) {
  constexpr std::size_t kElementsShown = 8;
  if (!response.is_ok) return "failed";
  if (response.value) return fmt::format("{}", *response.value);
  const std::span<const std::int64_t> elements = response.elements;
  if (elements.empty()) return "ok";
  if (elements.size() <= kElementsShown) return fmt::format("{{{}}}", fmt::join(elements, " "));
  return fmt::format("{{... {}}} ({} elements)", fmt::join(elements.last(kElementsShown), " "),
                     elements.size());
}

}  // namespace pawl::sim
