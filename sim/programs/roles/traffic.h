#pragma once
// What travels between hosts, and between them and the simulator's clients, and how the evidence shows it.

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/linux/net/segment.h"
#include "sim/programs/workloads/message.h"
#include "sim/trace/story.h"

namespace pawl::sim::external {

/// An operation for a client program, or its answer.
struct ClientLine {
  std::string text;
};

using Traffic = std::variant<Segment, Message, ClientLine>;

/// One printable line.
std::string text_of_traffic(const Traffic& traffic);
/// In bytes, with the headers of IP and TCP.
std::uint64_t size_on_a_link(const Traffic& traffic);
/// The evidence leaves these out.
bool is_bare_acknowledgement(const Traffic& traffic);
/// The kinds with which the vocabulary of a run with segments begins.
std::vector<Vocabulary::Word> segment_kinds();
/// Of a segment or a message: its place among the story's kinds, which gain each new type of message.
std::uint8_t kind_in(Story& story, const Traffic& traffic);

}  // namespace pawl::sim::external
