#include "sim/scenario/validate.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <vector>

#include "sim/scenario/aims.h"

namespace pawl::sim {
namespace {

namespace pb = google::protobuf;
using Places = pb::TextFormat::ParseInfoTree;

constexpr std::int64_t kMillisMax = 86'400'000;

bool ends_with(const pb::FieldDescriptor& field, std::string_view end) {
  return std::string_view(field.name()).ends_with(end);
}

/// The largest sensible number by the unit at the end of the field's name.
std::int64_t largest(const pb::FieldDescriptor& field) {
  if (ends_with(field, "_permille")) return 1000;
  if (ends_with(field, "_percent")) return 100;
  if (ends_with(field, "_us")) return kMillisMax * 1000;
  if (ends_with(field, "_ms")) return kMillisMax;
  if (ends_with(field, "_ppm_max")) return 100'000;
  if (ends_with(field, "_timeouts")) return 10'000;
  return std::int64_t{1} << 40;
}

std::int64_t smallest(const pb::FieldDescriptor& field, std::span<const std::string_view> from_1) {
  static constexpr std::array<std::string_view, 6> kFrom1{"every_ms", "burst_ms",  "slow_factor",
                                                          "count",    "within_ms", "timeout_ms"};
  const auto& name = field.name();
  if (name == "wall_off_ms" || name == "jump_ms") return -kMillisMax;
  if (name == "drift_ppm_max") return 0;
  const bool is_from_1 = ends_with(field, "_max") || ends_with(field, "_timeouts") ||
                         std::ranges::find(kFrom1, name) != kFrom1.end() ||
                         std::ranges::find(from_1, name) != from_1.end();
  return is_from_1 ? 1 : 0;
}

/// Empty if nothing is wrong.
std::string check_points(const proto::Fault& fault, MessageTypes types, bool has_servers) {
  using proto::Fault;
  constexpr std::array kAimable{Fault::CRASH,   Fault::KILL_PROCESS, Fault::PAUSE,     Fault::ISOLATE_LEADER,
                                Fault::ONE_WAY, Fault::SLOW_DISK,    Fault::HUNG_DISK, Fault::CLOCK_JUMP};
  // Real programs have connections and replies to hold, and check such a fault themselves.
  const bool holds_messages = fault.kind() == Fault::HOLD_MESSAGES && !has_servers &&
                              (fault.aim_at().size() != 1 || fault.aim_at(0) != "request");
  const bool needs_types = holds_messages || !fault.at_message().empty();
  if (fault.at().empty() && !needs_types) return {};
  if (needs_types && types == MessageTypes::Unknown)
    return has_servers
               ? "at_message is only for nodes that speak Maelstrom's protocol; real servers have at_log"
               : "at_message and HOLD_MESSAGES are only for nodes that speak Maelstrom's protocol";
  if (needs_types && !fault.at().empty()) return "`at` cannot be combined with at_message or HOLD_MESSAGES";
  const char* field = needs_types ? "at_message" : "at";
  if (!holds_messages && std::ranges::find(kAimable, fault.kind()) == kAimable.end())
    return fmt::format(
        "`{}` requires CRASH, KILL_PROCESS, PAUSE, ISOLATE_LEADER, ONE_WAY, SLOW_DISK, HUNG_DISK or "
        "CLOCK_JUMP",
        field);
  if (!fault.aim().empty() || !fault.aim_at().empty() || fault.has_leader_percent())
    return fmt::format("`{}` cannot be combined with aim, aim_at or leader_percent", field);
  for (const std::string& name : fault.at())
    if (!point_called(name))
      return fmt::format("there is no coverage point {:?}; `run --marks` lists them", name);
  return {};
}

/// Checks the kinds and the trigger that only real programs have. Empty if nothing is wrong.
std::string check_programs(const proto::Fault& fault, bool has_nodes, bool has_servers) {
  using proto::Fault;
  const std::string& kind = Fault::Kind_Name(fault.kind());
  if ((fault.kind() == Fault::STOP_PROCESS || fault.kind() == Fault::STOP_THREAD) && !has_servers)
    return fmt::format("{} is only for scenarios of real servers; other programs have PAUSE", kind);
  const bool is_of_link = fault.kind() == Fault::CUT_LINK || fault.kind() == Fault::SLOW_LINK;
  if ((is_of_link || !fault.at_log().empty()) && !has_nodes && !has_servers)
    return fmt::format("{} is only for scenarios of real servers or external nodes",
                       is_of_link ? kind : "at_log");
  if (fault.at_log().empty())
    return fault.delay_ms().empty() && !fault.has_peer_percent() ? ""
                                                                 : "delay_ms and peer_percent need at_log";
  if (fault.kind() == Fault::CRASH_LOOP || fault.kind() == Fault::OLD_FOLDER ||
      (fault.kind() == Fault::HOLD_MESSAGES && has_nodes))
    return fmt::format("at_log cannot trigger {}", kind);
  if (!fault.aim().empty() || !fault.aim_at().empty() || !fault.at().empty() || !fault.at_message().empty() ||
      fault.has_leader_percent())
    return "at_log cannot be combined with aim, aim_at, `at`, at_message or leader_percent";
  if (fault.has_peer_percent() && !fault.hosts().empty()) return "peer_percent cannot be combined with hosts";
  for (const std::string& pattern : fault.at_log())
    if (pattern.empty() || pattern.contains('\n')) return "at_log: give a part of one line";
  return {};
}

bool has_server_block(const pb::Message& message) {
  const auto* const scenario = dynamic_cast<const proto::PlainScenario*>(&message);
  return scenario != nullptr && (!scenario->server().empty() || !scenario->compose().empty());
}

class Numbers {
 public:
  explicit Numbers(std::span<const std::string_view> from_1) : from_1_(from_1) {}

  /// They nest three deep at most.
  Complaint check(const Spot& spot) const {
    const pb::Reflection& reflection = *spot.message.GetReflection();
    std::vector<const pb::FieldDescriptor*> fields;
    reflection.ListFields(spot.message, &fields);
    for (const pb::FieldDescriptor* field : fields) {
      if (field->cpp_type() == pb::FieldDescriptor::CPPTYPE_UINT32) {
        if (Complaint it = check_number(spot, *field)) return it;
      }
      if (field->cpp_type() != pb::FieldDescriptor::CPPTYPE_MESSAGE) continue;
      const int count = field->is_repeated() ? reflection.FieldSize(spot.message, field) : 1;
      for (int i = 0; i < count; ++i) {
        const pb::Message& inner = field->is_repeated()
                                       ? reflection.GetRepeatedMessage(spot.message, field, i)
                                       : reflection.GetMessage(spot.message, field);
        const int place = field->is_repeated() ? i : -1;
        if (const auto* range = dynamic_cast<const proto::Range*>(&inner)) {
          if (Complaint it = check_range(spot, *field, place, *range)) return it;
          continue;
        }
        const Places* places = spot.places == nullptr ? nullptr : spot.places->GetTreeForNested(field, place);
        if (Complaint it = check({inner, places})) return it;
      }
    }
    return std::nullopt;
  }

 private:
  Complaint check_range(const Spot& spot, const pb::FieldDescriptor& field, int index,
                        const proto::Range& range) const {
    const auto& name = field.name();
    if (range.min() > range.max())
      return complaint_at(
          spot, field, index,
          fmt::format("{}: min {} is above max {}; swap them", name, range.min(), range.max()));
    if (const std::int64_t least = smallest(field, from_1_); range.min() < least)
      return complaint_at(spot, field, index,
                          fmt::format("{}: min {} is below {}", name, range.min(), least));
    if (range.max() > largest(field))
      return complaint_at(spot, field, index,
                          fmt::format("{}: max {} is above {}", name, range.max(), largest(field)));
    return std::nullopt;
  }

  Complaint check_number(const Spot& spot, const pb::FieldDescriptor& field, int index,
                         std::int64_t number) const {
    const std::int64_t least = smallest(field, from_1_);
    if (number >= least && number <= largest(field)) return std::nullopt;
    return complaint_at(
        spot, field, index,
        fmt::format("{}: {} is outside {} to {}", field.name(), number, least, largest(field)));
  }

  Complaint check_number(const Spot& spot, const pb::FieldDescriptor& field) const {
    const pb::Reflection& reflection = *spot.message.GetReflection();
    if (!field.is_repeated())
      return check_number(spot, field, -1, reflection.GetUInt32(spot.message, &field));
    for (int i = 0; i < reflection.FieldSize(spot.message, &field); ++i) {
      const std::int64_t number = reflection.GetRepeatedUInt32(spot.message, &field, i);
      if (Complaint it = check_number(spot, field, i, number)) return it;
    }
    return std::nullopt;
  }

  std::span<const std::string_view> from_1_;
};

}  // namespace

std::string complaint_at(const Spot& spot, const pb::FieldDescriptor& field, int index,
                         std::string_view text) {
  if (spot.places != nullptr) {
    pb::TextFormat::ParseLocation place = spot.places->GetLocation(&field, index);
    // Of a list in brackets only its beginning is known.
    for (int i = index; i > 0 && place.line < 0; --i) place = spot.places->GetLocation(&field, i - 1);
    if (place.line >= 0) return fmt::format("{}:{}: {}", place.line + 1, place.column + 1, text);
  }
  return fmt::format("1:1: {}", text);
}

std::string complaint_at(const Spot& spot, std::string_view field, int index, std::string_view text) {
  return complaint_at(spot, *spot.message.GetDescriptor()->FindFieldByName(std::string(field)), index, text);
}

Complaint check_numbers(const Spot& top, std::span<const std::string_view> from_1) {
  return Numbers(from_1).check(top);
}

Complaint check_faults(const Spot& top, const pb::RepeatedPtrField<proto::Fault>& faults,
                       std::span<const std::string_view> aims, MessageTypes types) {
  for (int i = 0; i < faults.size(); ++i) {
    const proto::Fault& fault = faults.Get(i);
    if (fault.kind() == proto::Fault::CLOCK_JUMP && fault.jump_ms().empty())
      return complaint_at(top, "fault", i, "fault: CLOCK_JUMP needs jump_ms { min: .. max: .. }");
    if (!fault.hosts().empty() && types != MessageTypes::Known && !has_server_block(top.message))
      return complaint_at(top, "fault", i,
                          "fault: hosts is only for scenarios of real servers or external nodes");
    const bool has_servers = has_server_block(top.message);
    for (const std::string& error : {check_programs(fault, types == MessageTypes::Known, has_servers),
                                     check_points(fault, types, has_servers)})
      if (!error.empty()) return complaint_at(top, "fault", i, "fault: " + error);
    if (const std::string word = first_unknown_aim(fault, aims); !word.empty())
      return complaint_at(top, "fault", i,
                          fmt::format("fault: the system has no aim '{}'; it has now, any_step{}{}", word,
                                      aims.empty() ? "" : ", ", fmt::join(aims, ", ")));
  }
  return std::nullopt;
}

Complaint check_hosts(const Spot& top, std::string_view field, const pb::RepeatedField<std::uint32_t>& counts,
                      std::uint32_t most) {
  const bool is_a_list = top.message.GetDescriptor()->FindFieldByName(std::string(field))->is_repeated();
  for (int i = 0; i < counts.size(); ++i)
    if (counts.Get(i) < 1 || counts.Get(i) > most)
      return complaint_at(
          top, field, is_a_list ? i : -1,
          fmt::format("{}: {} nodes; between 1 and {} can be run", field, counts.Get(i), most));
  return std::nullopt;
}

std::uint32_t largest_of(const pb::RepeatedField<std::uint32_t>& numbers, std::uint32_t otherwise) {
  return numbers.empty() ? otherwise : *std::max_element(numbers.begin(), numbers.end());
}

}  // namespace pawl::sim
