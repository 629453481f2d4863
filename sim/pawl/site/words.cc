// How a site speaks of itself, in a trace and on a timeline. Decides nothing. The rest of Site
// (sim/pawl/site/site.h).

#include <array>

#include "sim/pawl/render.h"
#include "sim/pawl/site/site.h"
#include "sim/pawl/tell.h"

namespace pawl::sim {
namespace {

/// Behind the roles of Raft.
constexpr std::uint8_t kWaits = 4;
constexpr std::uint8_t kIdle = 5;

std::string folder_text(birth::Incarnation folder) {
  return fmt::format("n{}/{:04x}", folder.node.value, folder.number >> 48U);
}

std::string record_text(const birth::Record& record) {
  constexpr std::array kStages{"new", "promised", "accepted", "born", "open", "guest"};
  std::string text = kStages.at(static_cast<std::size_t>(record.stage));
  for (const birth::Incarnation& founder : record.members) text += " " + folder_text(founder);
  return text;
}

std::string known_text(const identity::KnownCluster& known) {
  return fmt::format("{}: {}{}", folder_text(known.self), record_text(known.record),
                     known.is_removed ? ", removed" : "");
}

}  // namespace

std::string_view name_of(identity::Refusal refusal) {
  constexpr std::array<std::string_view, 7> kRefusals{"the node's identity is unknown",
                                                      "the data directory belongs to another node",
                                                      "the member list differs",
                                                      "the group count differs",
                                                      "an initial member cannot use --join",
                                                      "the node was removed",
                                                      "the node is mistaken for an existing member"};
  return kRefusals.at(static_cast<std::size_t>(refusal));
}

Vocabulary Site::vocabulary() {
  Vocabulary words = tell_vocabulary();
  words.roles.insert(words.roles.end(),
                     {{"waits for its cluster", Tint::Orange}, {"no process", Tint::Grey}});
  words.kinds.insert(words.kinds.begin(), {"greeting", Tint::Grey});
  words.values = {{"folder"}, {"mistake"}, {"ends"}, {"commit", Vocabulary::Meaning::PlaceInLog}};
  return words;
}

StepTold Site::told(const Machine& machine) {
  const identity::Membership* membership = machine.membership();
  StepTold told{.role = membership == nullptr ? kIdle : kWaits};
  told.values = {membership == nullptr ? "" : known_text(membership->known()),
                 std::string(machine.start().mistake),
                 machine.refusal() ? std::string(name_of(*machine.refusal())) : "", "0"};
  if (machine.node() == nullptr) return told;
  const node::Group& first = machine.node()->group(kFirstGroup);
  const raft::Status status = first.raft().status();
  told.role = static_cast<std::uint8_t>(status.role);
  told.epoch = status.term.value;
  told.values.back() = fmt::format("{}", status.commit.value);
  told.log = log_of(first, status);
  return told;
}

std::uint8_t Site::kind_of(const Packet& packet) {
  return packet.parts.empty() ? 0 : static_cast<std::uint8_t>(tell_flight(packet.parts).kind + 1);
}

std::string Site::words_of(const Packet& packet) {
  if (!packet.parts.empty()) return tell_flight(packet.parts).text;
  const wire::Greeting& it = *packet.greeting;
  return fmt::format("handshake from {} to {}: {}{}{}", folder_text(it.birth.from),
                     folder_text({it.receiver, it.birth.to}), record_text(it.birth.record),
                     it.is_joining ? ", joins" : "",
                     it.hears_receiver ? "" : ", has received nothing from it");
}

std::string Site::words_of(const SiteWrite& write) {
  std::string text = write.known ? known_text(*write.known) : "";
  for (const node::Persist& part : write.node.parts)
    text += (text.empty() ? "" : "; ") + label_of(part.group) + to_text(part);
  return text;
}

std::string Site::words_of(const Request& request) { return to_text(node::Ask(request)); }
std::string Site::words_of(const Reply& reply) { return to_text(reply); }

}  // namespace pawl::sim
