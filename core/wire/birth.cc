#include "core/wire/birth.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/member_id.h"

namespace pawl::wire {
namespace {

proto::BirthStage write_stage(birth::Stage from) {
  switch (from) {
    case birth::Stage::New: return proto::BIRTH_STAGE_NEW;
    case birth::Stage::Promised: return proto::BIRTH_STAGE_PROMISED;
    case birth::Stage::Accepted: return proto::BIRTH_STAGE_ACCEPTED;
    case birth::Stage::Born: return proto::BIRTH_STAGE_BORN;
    case birth::Stage::Open: return proto::BIRTH_STAGE_OPEN;
    case birth::Stage::Guest: return proto::BIRTH_STAGE_GUEST;
  }
  std::unreachable();
}

std::expected<birth::Stage, WireError> read_stage(proto::BirthStage from) {
  switch (from) {
    case proto::BIRTH_STAGE_NEW: return birth::Stage::New;
    case proto::BIRTH_STAGE_PROMISED: return birth::Stage::Promised;
    case proto::BIRTH_STAGE_ACCEPTED: return birth::Stage::Accepted;
    case proto::BIRTH_STAGE_BORN: return birth::Stage::Born;
    case proto::BIRTH_STAGE_OPEN: return birth::Stage::Open;
    case proto::BIRTH_STAGE_GUEST: return birth::Stage::Guest;
    default: return wrong("bootstrap: stage is missing or from a newer version");
  }
}

/// What lies above a node's own number says which of its folders a member is.
bool is_node(NodeId id) { return node_of(id) == id; }

/// Ascending, and so without repeats; of a length that can vote.
template <class Range, class Projection>
bool is_list(const Range& nodes, Projection node_of) {
  return nodes.size() <= kMembersMax &&
         std::ranges::adjacent_find(nodes, std::ranges::greater_equal{}, node_of) == nodes.end();
}

}  // namespace

void write_incarnation(birth::Incarnation from, proto::Incarnation& to) {
  to.set_node(from.node.value);
  to.set_number(from.number);
}

std::expected<birth::Incarnation, WireError> read_incarnation(const proto::Incarnation& from) {
  if (from.node() == 0 || from.number() == 0) return wrong("bootstrap: node ID or storage ID is missing");
  if (!is_node({from.node()})) return wrong("bootstrap: a number is too large");
  return birth::Incarnation{.node = {from.node()}, .number = from.number()};
}

void write_record(const birth::Record& from, proto::BirthRecord& to) {
  to.set_version(from.version);
  to.set_stage(write_stage(from.stage));
  if (from.founder.number != 0) write_incarnation(from.founder, *to.mutable_founder());
  to.set_ballot(from.ballot);
  for (const birth::Incarnation& member : from.members) write_incarnation(member, *to.add_members());
}

std::expected<birth::Record, WireError> read_record(const proto::BirthRecord& from) {
  const auto stage = read_stage(from.stage());
  if (!stage) return std::unexpected(stage.error());
  birth::Record record{
      .version = from.version(), .stage = *stage, .founder = {}, .ballot = from.ballot(), .members = {}};
  if (record.version > kNumberMax || record.ballot > kNumberMax)
    return wrong("bootstrap: a number is too large");
  const bool has_founder = *stage == birth::Stage::Promised || *stage == birth::Stage::Accepted;
  const bool has_members = *stage != birth::Stage::New && *stage != birth::Stage::Promised;
  if (from.has_founder() != has_founder || (record.ballot != 0) != (*stage == birth::Stage::Accepted) ||
      (from.members_size() != 0) != has_members) {
    return wrong("bootstrap: record does not match its stage");
  }
  if (has_founder) {
    const auto founder = read_incarnation(from.founder());
    if (!founder) return std::unexpected(founder.error());
    record.founder = *founder;
  }
  for (const proto::Incarnation& one : from.members()) {
    const auto member = read_incarnation(one);
    if (!member) return std::unexpected(member.error());
    record.members.push_back(*member);
  }
  if (!is_list(record.members, &birth::Incarnation::node)) return wrong("bootstrap: invalid member list");
  return record;
}

void write_word(const birth::Word& from, proto::BirthWord& to) {
  write_incarnation(from.from, *to.mutable_from());
  to.set_to(from.to);
  for (const NodeId node : from.list) to.add_list(node.value);
  write_record(from.record, *to.mutable_record());
}

std::expected<birth::Word, WireError> read_word(const proto::BirthWord& from) {
  const auto sender = read_incarnation(from.from());
  if (!sender) return std::unexpected(sender.error());
  auto record = read_record(from.record());
  if (!record) return std::unexpected(record.error());
  birth::Word word{.from = *sender, .to = from.to(), .list = {}, .record = *std::move(record)};
  for (const std::uint64_t node : from.list()) word.list.push_back({node});
  if (word.list.empty() || !is_list(word.list, std::identity{}))
    return wrong("bootstrap: invalid initial node list");
  if (!is_node(word.list.back())) return wrong("bootstrap: a number is too large");
  return word;
}

}  // namespace pawl::wire
