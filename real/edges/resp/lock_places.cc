#include "real/edges/resp/lock_places.h"

namespace pawl::real::resp {

void LockPlaces::leave_all() {
  for (const auto& [token, lock] : std::exchange(places_, {})) left_.leave(lock, token);
}

void LockPlaces::update(const std::string& line, const machine::Answer& answer) {
  // Beyond this count the oldest places are left to expire.
  constexpr std::size_t kInLineMax = 1000;
  if (const auto* place = std::get_if<machine::InLine>(&answer); place != nullptr && !line.empty()) {
    if (is_closed_) return left_.leave(line, place->token);
    places_.emplace(place->token, line);
    if (places_.size() > kInLineMax) places_.erase(places_.begin());
  }
  // The waiter acquired the lock or gave up.
  if (const auto* locked = std::get_if<machine::Locked>(&answer))
    places_.erase({locked->lock.token, locked->lock.name});
  if (const auto* released = std::get_if<machine::Released>(&answer)) places_.erase({released->token, line});
}

}  // namespace pawl::real::resp
