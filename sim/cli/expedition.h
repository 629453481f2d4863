#pragma once
// What every `explore` does, whatever its small worlds are made of: it reads which are to be searched and for
// how long, searches one after another, shows on a terminal how far it is, sums up, and tells the way to a
// violation.

#include <fmt/format.h>

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/exit_code.h"
#include "sim/cli/verb.h"
#include "sim/explore/search.h"

namespace pawl::sim {

/// What the command line said.
struct ExpeditionOrder {
  /// None: all.
  std::vector<std::string> names;
  std::vector<std::string> changes;
  bool wants_list = false;
  std::uint64_t states = explore::Limits{}.states;
  /// 0: no matter how long.
  double seconds = 0;
  std::uint64_t megabytes = 4096;
};
std::vector<Option> options_of(ExpeditionOrder& order);

/// One small world that is ready to be searched, once.
struct Expedition {
  std::function<explore::Result(const explore::Limits&, explore::Watch)> search;
  /// What its tables hold after the search, in one line of the summary.
  std::function<std::string()> tables;
  /// The actions that lead from its first state to another one, a line each.
  std::function<std::string(const std::vector<explore::Action>&)> way;
  /// What else is to be done when a violation was told; empty: nothing.
  std::function<ExitCode(const explore::Result&)> aftermath{};
};

/// The small worlds that a program knows.
struct Atlas {
  struct Entry {
    std::string_view name;
    std::string_view about;
  };
  std::vector<Entry> entries;
  /// Makes the world at that place ready, with other bounds where `changes` say so; an error is a sentence.
  std::function<std::expected<Expedition, std::string>(std::size_t place,
                                                       const std::vector<std::string>& changes)>
      open;
};

/// Ends with the first violation, signal or mistake.
ExitCode explore_worlds(const ExpeditionOrder& order, const Atlas& atlas);

/// The bounds with all changes, each like `crashes=2`.
template <class Bounds>
std::expected<Bounds, std::string> changed(Bounds bounds, const std::vector<std::string>& changes) {
  for (const std::string& it : changes)
    if (const auto done = change(bounds, it); !done) return std::unexpected("--bound: " + done.error());
  return bounds;
}

/// Into a world that is a value of a universe's numbers.
template <explore::Explorable World, class Universe>
Expedition expedition_into(const std::shared_ptr<Universe>& universe, std::function<std::string()> tables) {
  return {.search =
              [universe](const explore::Limits& limits, explore::Watch watch) {
                watch.world_bytes = [&] { return universe->bytes(); };
                return explore::Search(World(*universe), limits, std::move(watch)).run();
              },
          .tables = std::move(tables),
          .way =
              [universe](const std::vector<explore::Action>& way) {
                std::string text;
                World world(*universe);
                int number = 0;
                for (const explore::Action action : way) {
                  text += fmt::format("  {:>3}. {}\n", ++number, world.describe(action));
                  world.apply(action);
                }
                return text;
              }};
}

}  // namespace pawl::sim
