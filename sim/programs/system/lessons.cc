#include "sim/programs/system/lessons.h"

#include "sim/programs/base/json.h"

namespace pawl::sim::external {

std::string bytes_of(const Lessons& lessons) {
  Json all{{"failure", lessons.failure}};
  if (lessons.bears_member_stops) all["stops"] = *lessons.bears_member_stops;
  if (lessons.ending_services) all["endings"] = *lessons.ending_services;
  if (lessons.failover) all["failover"] = lessons.failover->ns;
  for (const std::vector<Hold>& holds : lessons.script.value_or(RunHolds::Script())) {
    Json& rows = all["script"].emplace_back(Json::array());
    for (const Hold& hold : holds)
      rows.push_back({hold.name.place.file, hold.name.place.offset, hold.name.is_timed, hold.name.visit,
                      hold.turn, hold.at, hold.length, hold.thread});
  }
  std::string bytes;
  Json::to_cbor(all, bytes);
  return bytes;
}

Lessons lessons_in(const std::string& bytes) {
  if (bytes.empty()) return {};
  const Json all = Json::from_cbor(bytes);
  Lessons lessons{.failure = all["failure"]};
  if (all.contains("stops")) lessons.bears_member_stops = all["stops"].get<bool>();
  if (all.contains("endings")) lessons.ending_services = all["endings"].get<std::set<std::uint32_t>>();
  if (all.contains("failover")) lessons.failover = nanoseconds(all["failover"].get<std::int64_t>());
  if (!all.contains("script")) return lessons;
  RunHolds::Script& script = lessons.script.emplace();
  for (const Json& rows : all["script"]) {
    std::vector<Hold>& holds = script.emplace_back();
    for (const Json& row : rows)
      holds.push_back({{{row[0], row[1]}, row[2], row[3]}, row[4], row[5], row[6], row[7]});
  }
  return lessons;
}

}  // namespace pawl::sim::external
