#include "core/wire/entry.h"

#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/node/command.h"
#include "core/wire/columns.h"
#include "core/wire/members.h"

namespace pawl::wire {
namespace {

void write_command(const Command& from, proto::Command& to) {
  to.set_now_ns(from.now.ns);
  to.set_wall_ns(from.wall.ns);
  to.set_logical(from.logical);
  to.set_timed_keys_max(from.timed_keys_max);
  std::vector<const machine::Request*> requests;
  requests.reserve(from.requests.size());
  for (const machine::Request& request : from.requests) requests.push_back(&request);
  write_columns(requests, to);
}

std::expected<Command, WireError> read_command(proto::Command& from) {
  auto requests = read_columns(from);
  if (!requests) return std::unexpected(std::move(requests.error()));
  for (const machine::Request& request : *requests) {
    if (const auto valid = machine::validate(request); !valid)
      return wrong("Command: an invalid request: " + valid.error().detail);
  }
  return Command{.now = {from.now_ns()},
                 .wall = {from.wall_ns()},
                 .logical = from.logical(),
                 .timed_keys_max = from.timed_keys_max(),
                 .requests = *std::move(requests)};
}

}  // namespace

std::string encode_entry(const raft::Entry& entry) {
  proto::Entry to;
  to.set_term(entry.term.value);
  to.set_index(entry.index.value);
  to.set_bytes(entry.bytes);
  if (entry.command) write_command(*entry.command, *to.mutable_command());
  if (entry.members) write_members(*entry.members, *to.mutable_members());
  return to.SerializeAsString();
}

std::expected<raft::Entry, WireError> decode_entry(std::string_view bytes) {
  if (bytes.size() > kEntryBytesMax) return wrong("Entry: larger than an entry may be");
  proto::Entry from;
  if (!from.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return wrong("Entry: damaged");
  if (from.term() == 0 || from.index() == 0) return wrong("Entry: no term or no index");
  raft::Entry entry{
      .term = {from.term()}, .index = {from.index()}, .bytes = from.bytes(), .command = nullptr};
  if (from.has_members()) {
    auto members = read_members(from.members());
    if (!members) return std::unexpected(members.error());
    entry.members = std::make_shared<const raft::Configuration>(*std::move(members));
  }
  if (!from.has_command()) return entry;
  auto command = read_command(*from.mutable_command());
  if (!command) return std::unexpected(command.error());
  entry.command = std::make_shared<const Command>(std::move(*command));
  return entry;
}

}  // namespace pawl::wire
