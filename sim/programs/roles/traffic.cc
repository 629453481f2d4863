#include "sim/programs/roles/traffic.h"

#include <fmt/format.h>

#include "core/base/overloaded.h"
#include "sim/linux/base/text.h"
#include "sim/programs/maelstrom/services.h"
#include "sim/programs/requests/payload.h"

namespace pawl::sim::external {
namespace {

/// The first is for what carries nothing new of a request or a reply.
enum SegmentKind : std::uint8_t { kTransport, kRequest, kReply, kReset, kDatagram };

SegmentKind kind_of_segment(const Segment& segment) {
  if (segment.kind == Segment::Kind::Datagram) return kDatagram;
  if (!segment.label.text.empty()) return segment.sender.is_initiator ? kRequest : kReply;
  return segment.kind == Segment::Kind::Reset || segment.kind == Segment::Kind::Refusal ? kReset : kTransport;
}

/// What it does to its connection; may be empty.
std::string_view effect_of(const Segment& segment) {
  switch (segment.kind) {
    case Segment::Kind::Syn: return "connect";
    case Segment::Kind::SynAck: return "accept";
    case Segment::Kind::Reset:
    case Segment::Kind::Refusal: return "reset";
    case Segment::Kind::Datagram: return "datagram";
    case Segment::Kind::Data: return segment.is_last ? "close" : "";
  }
  return {};
}

/// sim/evidence reads the brackets.
std::string text_of_segment(const Segment& segment) {
  const Segment::Label& label = segment.label;
  const std::string_view effect = effect_of(segment);
  const std::string ports = fmt::format("{}>{}", segment.sender.local.port, segment.sender.remote.port);
  if (segment.bytes.empty() && label.text.empty()) return fmt::format("{} [{}]", effect, ports);
  std::string text = segment.kind == Segment::Kind::Datagram ? readable(segment.bytes) : label.text;
  if (text.empty()) text = fmt::format("{} bytes{}", segment.bytes.size(), label.is_new ? "" : " again");
  text += fmt::format(" [{}{}{}", ports, effect.empty() ? "" : ", ", effect);
  if (!label.transaction.empty()) text += ", " + label.transaction;
  if (!label.request.empty())
    text += fmt::format(", {} {}", segment.sender.is_initiator ? "rest of" : "reply to", label.request);
  return text + ']';
}

std::string text_of_message(const Message& message) {
  if (is_service(message.destination)) return message.destination + ' ' + describe(message);
  return is_service(message.source) ? message.source + ' ' + describe(message) : describe(message);
}

}  // namespace

std::string text_of_traffic(const Traffic& traffic) {
  return std::visit(Overloaded{[](const Segment& segment) { return text_of_segment(segment); },
                               [](const Message& message) { return text_of_message(message); },
                               [](const ClientLine& line) { return excerpt(line.text, 300); }},
                    traffic);
}

std::vector<Vocabulary::Word> segment_kinds() {
  return {{"tcp", Tint::Grey},
          {"request", Tint::Blue},
          {"reply", Tint::Green},
          {"reset", Tint::Orange},
          {"datagram", Tint::Sky}};
}

std::uint64_t size_on_a_link(const Traffic& traffic) {
  constexpr std::uint64_t kHeaderBytes = 40;
  return kHeaderBytes + std::visit(Overloaded{[](const Segment& it) { return it.bytes.size(); },
                                              [](const Message& it) { return it.body.size(); },
                                              [](const ClientLine& it) { return it.text.size(); }},
                                   traffic);
}

bool is_bare_acknowledgement(const Traffic& traffic) {
  const auto* const segment = std::get_if<Segment>(&traffic);
  return segment != nullptr && segment->bytes.empty() && effect_of(*segment).empty();
}

std::uint8_t kind_in(Story& story, const Traffic& traffic) {
  const auto* const segment = std::get_if<Segment>(&traffic);
  if (segment != nullptr) return kind_of_segment(*segment);
  return story.kind_named(excerpt(std::get<Message>(traffic).type, 40));
}

}  // namespace pawl::sim::external
