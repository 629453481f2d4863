#include "sim/system/small_bounds.h"

#include <array>

#include "sim/system/bound_names.h"

namespace pawl::sim::explore {

namespace {

constexpr std::array kUsual = {
    SmallBounds{.name = "crash", .about = "a request, slow disks, and a host that crashes", .crashes = 1},
    SmallBounds{.name = "pause",
                .about = "two requests, and a host that pauses for an hour",
                .requests = 2,
                .pauses = 1,
                .writes = 0},
};

constexpr std::array kNames = {
    BoundName<SmallBounds>{"hosts", &SmallBounds::hosts, kSmallHostsMax, 1},
    BoundName<SmallBounds>{"requests", &SmallBounds::requests, 9},
    BoundName<SmallBounds>{"timers", &SmallBounds::timers, 99},
    BoundName<SmallBounds>{"pauses", &SmallBounds::pauses, 9},
    BoundName<SmallBounds>{"crashes", &SmallBounds::crashes, 9},
    BoundName<SmallBounds>{"duplicates", &SmallBounds::duplicates, 9},
    BoundName<SmallBounds>{"link", &SmallBounds::link, 9},
    BoundName<SmallBounds>{"writes", &SmallBounds::writes, 9},
};

}  // namespace

std::span<const SmallBounds> usual_small_worlds() { return kUsual; }

std::expected<void, std::string> change(SmallBounds& bounds, std::string_view assignment) {
  return change_by_name<SmallBounds>(bounds, assignment, kNames);
}

}  // namespace pawl::sim::explore
