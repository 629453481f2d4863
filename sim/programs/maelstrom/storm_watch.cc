#include "sim/programs/maelstrom/storm_watch.h"

#include <algorithm>

#include "core/base/digest.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kRepeatsPerRequest = 10;

std::uint64_t hash_without_id(std::string_view line) {
  constexpr std::string_view kField = "\"msg_id\"";
  const std::size_t begin = std::min(line.find(kField), line.size());
  const std::size_t end =
      std::min(line.find_first_not_of(": 0123456789", begin + kField.size()), line.size());
  return Hasher().add(line.substr(0, begin)).add(line.substr(end)).finish().low;
}

}  // namespace

bool StormWatch::is_storm(std::string_view line, Instant now) {
  if (now >= window_start_ + kWindow) {
    window_start_ = now;
    requests_ = 0;
    repeats_.clear();
  }
  return ++repeats_[hash_without_id(line)] > kRepeatsMax + requests_ * kRepeatsPerRequest;
}

}  // namespace pawl::sim::external
