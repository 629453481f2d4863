#include "sim/pawl/store/roots.h"

#include <set>
#include <string>
#include <variant>

#include "core/base/overloaded.h"
#include "sim/pawl/store/branches.h"

namespace pawl::sim::model {
namespace {

using Roots = std::set<std::string_view>;

/// Empty: it has none.
std::string_view tag_of(std::string_view name) {
  const std::size_t open = name.find('{');
  if (open == std::string::npos) return {};
  const std::size_t close = name.find('}', open + 1);
  return close == std::string::npos ? std::string_view() : name.substr(open + 1, close - open - 1);
}

Roots roots_of(const machine::Request& request) {
  Roots roots;
  const auto add = [&](const auto& it) { roots.insert(root_of(it.name)); };
  std::visit(Overloaded{[&](const machine::Transaction& it) {
                          for (const machine::Condition& condition : it.conditions)
                            std::visit(add, condition);
                          const auto [then, otherwise] = branches_of(it);
                          for (const machine::Step& step : then) std::visit(add, step);
                          for (const machine::Step& step : otherwise) std::visit(add, step);
                          if (then.empty() && otherwise.empty()) roots.emplace();
                        },
                        add},
             request.operation);
  if (request.guard) roots.insert(root_of(request.guard->lock));
  return roots;
}

Roots roots_of(const machine::Query& query) {
  const auto of_prefix = [](std::string_view prefix) {
    return tag_of(prefix).empty() ? Roots{} : Roots{tag_of(prefix)};
  };
  return std::visit(Overloaded{[&](const machine::SequenceList& it) { return of_prefix(it.prefix); },
                               [&](const machine::LockList& it) { return of_prefix(it.prefix); },
                               [](const auto& it) { return Roots{root_of(it.name)}; }},
                    query);
}

}  // namespace

std::string_view root_of(std::string_view name) {
  if (const std::string_view tag = tag_of(name); !tag.empty()) return tag;
  const std::size_t slash = name.find('/');
  return slash == 0 ? name : name.substr(0, slash);
}

/// CRC-16/XMODEM, bit by bit, makes a slot; the groups have equal ranges of them.
GroupId group_of_root(std::string_view root, std::uint64_t groups) {
  constexpr std::uint64_t kSlotCount = 16384;
  std::uint64_t crc = 0;
  for (const char c : root) {
    crc ^= std::uint64_t{static_cast<unsigned char>(c)} << 8U;
    for (int bit = 0; bit < 8; ++bit) crc = (crc & 0x8000U) != 0 ? (crc << 1U) ^ 0x11021U : crc << 1U;
  }
  return {crc % kSlotCount * groups / kSlotCount};
}

GroupId group_of_name(std::string_view name, std::uint64_t groups) {
  return group_of_root(root_of(name), groups);
}

std::optional<GroupId> group_of(const node::Ask& ask, std::uint64_t groups) {
  const Roots roots = std::visit([](const auto& it) { return roots_of(it); }, ask);
  if (roots.size() != 1) return std::nullopt;
  return group_of_root(*roots.begin(), groups);
}

}  // namespace pawl::sim::model
