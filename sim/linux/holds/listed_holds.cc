// Makes the holds of a list. Only their own points get breakpoints.

#include <map>
#include <set>
#include <utility>

#include "sim/linux/holds/hold_plan.h"

namespace pawl::sim::external {
namespace {

class ListedHolds final : public HoldPlan {
 public:
  using HoldPlan::HoldPlan;

  std::optional<Due> on_visit(const Visit& visit) override {
    Place& place = places_.at(visit.where);
    HoldName name{.place = {visit.where.file->name(), visit.where.address}, .visit = ++place.visits};
    const bool is_counted = place.counted.erase(name.visit) > 0;
    name.is_timed = !is_counted && is_timed_due(place);
    if (name.is_timed) name.visit = place.timed.extract(place.timed.begin()).value();
    if (!place.counted.empty()) arm_for_next_turn(visit.where);
    if ((!is_counted && !name.is_timed) || !visit.has_company) return std::nullopt;
    return Due{std::move(name)};
  }

 private:
  /// The visits that are still to come.
  struct Place {
    std::set<std::uint64_t> counted;
    std::set<std::uint64_t> timed;
    std::uint64_t visits = 0;
  };

  bool is_timed_due(const Place& place) const {
    return !place.timed.empty() && *place.timed.begin() <= tick();
  }

  void on_file(CodeFile& file) override {
    for (const HoldName& name : settings().listed) {
      // After a rebuild, the offset may lie inside an instruction.
      if (name.place.file != file.name() || file.point_at(name.place.offset) == nullptr) continue;
      Place& place = places_[{&file, name.place.offset}];
      (name.is_timed ? place.timed : place.counted).insert(name.visit);
    }
    for (const auto& [where, place] : places_)
      if (may_hold() && where.file == &file && (!place.counted.empty() || is_timed_due(place))) arm(where);
  }

  void on_tick(std::int64_t elapsed) override {
    for (const auto& [where, place] : places_)
      if (is_timed_due(place) || (elapsed == 0 && !place.counted.empty())) arm(where);
  }

  std::map<CodeAddress, Place> places_;
};

}  // namespace

std::unique_ptr<HoldPlan> make_listed_holds(HoldSettings settings) {
  return std::make_unique<ListedHolds>(std::move(settings));
}

}  // namespace pawl::sim::external
