#include "real/redis/lease_command.h"

#include <utility>

#include "real/redis/commands.h"
#include "real/redis/lock_command.h"

namespace pawl::real::resp {
namespace {

using Read = std::expected<SequenceCommand, std::string>;

/// It stands in no line, and shares with nobody.
Read read_grant(const Command& command) {
  if (!read_integer(command[2])) return std::unexpected(wrong_words(command));
  Read read = read_lock_command(command);
  if (!read) return read;
  const auto& acquire = std::get<machine::LockAcquire>(std::get<machine::Request>(read->content).operation);
  if (acquire.wait != Duration{} || acquire.holders_max != 1) return std::unexpected(wrong_words(command));
  return read;
}

Read read_keep_alive(const Command& command) {
  const auto lasts = read_integer(command[1]);
  if (!lasts || *lasts < 0 || command.size() % 2 != 0) return std::unexpected(wrong_words(command));
  std::vector<node::Ask> renewals;
  for (std::size_t at = 2; at < command.size(); at += 2) {
    auto lease = read_guard(command, at);
    if (!lease) return std::unexpected(wrong_words(command));
    renewals.emplace_back(machine::Request{
        .key = {},
        .operation = machine::LockRenew{
            .name = std::move(lease->lock), .token = lease->token, .lease = lease_of(*lasts)}});
  }
  SequenceCommand all{.content = std::move(renewals.front()),
                      .shape = Shape::GoesOn,
                      .join = Join::Array,
                      .more = {},
                      .is_apart = true};
  renewals.erase(renewals.begin());
  all.more = std::move(renewals);
  return all;
}

}  // namespace

Read read_lease_command(const Command& command) {
  if (is_word(command[0], "LEASE.GRANT")) return read_grant(command);
  if (is_word(command[0], "LEASE.REVOKE")) return read_lock_command(command);
  if (is_word(command[0], "LEASE.KEEPALIVE")) return read_keep_alive(command);
  return one(machine::Query{machine::LockGet{std::string(command[1])}}, Shape::TimeLeft);
}

}  // namespace pawl::real::resp
