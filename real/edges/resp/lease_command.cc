#include "real/edges/resp/lease_command.h"

#include <optional>
#include <utility>

#include "real/edges/resp/commands.h"
#include "real/edges/resp/lock_command.h"

namespace pawl::real::resp {
namespace {

using Read = std::expected<SequenceCommand, std::string>;

/// The words from `at` on, each at most once; without `owner` it may not be given. False: something else
/// stands there.
bool read_lease_options(const Command& command, std::size_t at, std::optional<std::string>* owner,
                        std::optional<std::string>& key) {
  for (; at < command.size(); at += 2) {
    std::optional<std::string>* option = is_word(command[at], "KEY") ? &key : nullptr;
    if (is_word(command[at], "OWNER")) option = owner;
    if (option == nullptr || *option || at + 1 == command.size()) return false;
    *option = std::string(command[at + 1]);
  }
  return true;
}

Read read_grant(const Command& command) {
  const auto lease = read_integer(command[2]);
  std::optional<std::string> owner;
  std::optional<std::string> key;
  if (!lease || *lease < 0 || !read_lease_options(command, 3, &owner, key))
    return std::unexpected(wrong_words(command));
  return one(machine::Request{.key = std::move(key),
                              .operation = machine::LockAcquire{.name = std::string(command[1]),
                                                                .owner = std::move(owner).value_or(""),
                                                                .lease = lease_of(*lease)}},
             Shape::Token);
}

Read read_revoke(const Command& command) {
  const auto lease = read_guard(command, 1);
  std::optional<std::string> key;
  if (!lease || !read_lease_options(command, 3, nullptr, key)) return std::unexpected(wrong_words(command));
  return one(machine::Request{.key = std::move(key),
                              .operation = machine::LockRelease{.name = lease->lock, .token = lease->token}},
             Shape::Gone);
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
  if (is_word(command[0], "LEASE.REVOKE")) return read_revoke(command);
  if (is_word(command[0], "LEASE.KEEPALIVE")) return read_keep_alive(command);
  return one(machine::Query{machine::LockGet{std::string(command[1])}}, Shape::TimeLeft);
}

}  // namespace pawl::real::resp
