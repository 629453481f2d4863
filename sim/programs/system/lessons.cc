#include "sim/programs/system/lessons.h"

#include "sim/isolation/codec.h"

namespace pawl::sim::external {

// The codec finds these two by their arguments, so they cannot stand in an unnamed namespace.
static auto members_of(Lessons& lessons) {
  auto& [bears_member_stops, ending_services, failover, script, failure] = lessons;
  return std::tie(bears_member_stops, ending_services, failover, script, failure);
}

/// These are the members that a repeat of the hold needs.
static auto members_of(Hold& hold) {
  return std::tie(hold.name.place.file, hold.name.place.offset, hold.name.is_timed, hold.name.visit,
                  hold.turn, hold.at, hold.length, hold.thread);
}

std::string bytes_of(const Lessons& lessons) {
  std::string bytes;
  isolation::encode(bytes, lessons);
  return bytes;
}

Lessons lessons_in(const std::string& bytes) {
  return bytes.empty() ? Lessons() : isolation::Decoder(bytes).next<Lessons>();
}

}  // namespace pawl::sim::external
