#include "real/offline/recovery_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/plural.h"
#include "core/base/utc_text.h"
#include "core/recovery/lost_writes.h"
#include "real/options/config.h"

namespace pawl::real {
namespace {

std::string sequences_text(const Recovered& recovered, const Recovery& recovery) {
  const auto count = static_cast<std::uint64_t>(std::ranges::count(recovered.last_known, '\n'));
  const std::string state =
      recovery.skip ? fmt::format("{} {} values each; one that issued more WILL REPEAT values",
                                  count == 1 ? "skips" : "skip", *recovery.skip)
                    : fmt::format(
                          "{} SUSPENDED. Continue each beyond every value it may have issued: pawl resume "
                          "sequence NAME NEXT, or pawl resume sequences --skip COUNT",
                          count == 1 ? "is" : "are");
  return fmt::format("{} {}. The last known values are in {}/{}.\n", quantity(count, "sequence"), state,
                     recovery.into, kLastKnownFile);
}

std::string rounded_text(std::uint64_t ms) {
  constexpr std::uint64_t kMinute = 60'000;
  if (ms >= 120 * kMinute) return fmt::format("about {} hours", ms / (60 * kMinute));
  return ms >= 2 * kMinute ? fmt::format("about {} minutes", ms / kMinute) : "under 2 minutes";
}

std::string suspensions_text(const Recovered& recovered, std::string_view source) {
  return fmt::format(
      "Keys, including counters in keys, and cycling sequences have their old values.\n"
      "Users, roles, passwords and tokens are those of {0}: repeat later changes, such as revoking a token.\n"
      "New sequences and spaces are SUSPENDED, because lost writes may have used their names. Give such "
      "sequences their next values, then run: pawl resume new-sequences new-spaces\n"
      "Any sequential keys and streams are SUSPENDED, because they would reissue the numbers and offsets of "
      "lost writes. Advance each prefix with --min-number, restart the consumers, then run: pawl resume "
      "sequential-keys streams\n"
      "Lock holders are fenced, and no lock is granted for {1} ms ({2}), because lost writes may have "
      "granted "
      "locks. That covers --longest-lease and every lease in {0}. etcd leases are revoked, and count as "
      "locks. "
      "Once all old holders have stopped, you can run: pawl resume locks\n",
      source, recovered.lease_ms, rounded_text(recovered.lease_ms));
}

std::string counters_text(std::uint64_t base) {
  return fmt::format(
      "Fencing tokens and revisions continue above {} (epoch {}). If an earlier restore or recovery used "
      "--epoch {} or more, repeat this one with a higher epoch.\n"
      "The history of all keys is compacted: watchers must read their keys again.\n",
      base, base >> recovery::kEpochShift, ((base - 1) >> recovery::kEpochShift) + 1);
}

std::string start_text(const Recovery& recovery, const Identity& identity) {
  const std::string flags = fmt::format(
      "--id {}{} --data {}{}", identity.node.value,
      identity.cluster == Config().cluster ? "" : fmt::format(" --cluster {}", identity.cluster.value),
      recovery.into, storage_flag(identity.storage));
  if (recovery.members.empty())
    return fmt::format(
        "Start the node with: pawld {} --peer HOST:PORT; then add nodes with --join and `pawl member add`.",
        flags);
  return fmt::format(
      "Start this node with: pawld {} and the same --members. Start the other members with those and empty "
      "data directories; they join by themselves.",
      flags);
}

}  // namespace

std::string age_report(const recovery::RebuildOptions& options) {
  if (!options.taken_at) return "";
  const auto age_ms = static_cast<std::uint64_t>((options.now - *options.taken_at).ns / 1'000'000);
  return fmt::format(
      "The data is {} old: by its files' times, it was last written at {}. A copy may be older than that.\n",
      rounded_text(age_ms), utc_second_after(*options.taken_at));
}

std::string regrouping_report(std::uint64_t before, std::uint64_t after, std::uint64_t free_form_keys) {
  std::string text = fmt::format(
      "The group count changes from {} to {}. Remove --groups from the nodes' flags, or set it to {}.\n"
      "For programs, this means:\n"
      "- Watch cursors fail with COMPACTED, and so do earlier revisions of the default space and of ranged "
      "spaces. Named spaces keep their history.\n"
      "- Ephemeral keys and in-memory locks are gone, as after any change of leader.\n",
      before, after, after);
  if (free_form_keys > 0)
    text += fmt::format(
        "- The fullest group holds {} with free-form keys. Keep the nodes' --remembered-free-keys above "
        "that.\n",
        quantity(free_form_keys, "idempotency record"));
  if (after == 1) return text + "- Ranges keep their bounds, and can no longer be moved.\n";
  text += "- Ranges keep their bounds, and are spread over the new groups.\n";
  if (before > 1) return text;
  return text +
         "- A lock and its session need the same partition key, and so do all names of an ephemeral write.\n"
         "- Redis pipelines and watches keep their order within each partition key, but not between keys.\n"
         "- A listing of sequences or locks, SCAN and KEYS see each group at its own point in time.\n"
         "- A request on several partition keys is still atomic, but costs more and needs all their "
         "groups.\n";
}

std::string recovery_report(const Recovered& recovered, const Recovery& recovery, const Identity& identity,
                            std::string_view source) {
  std::string text;
  if (!recovered.stale.empty()) {
    text += sequences_text(recovered, recovery);
    text += suspensions_text(recovered, source);
  }
  if (recovered.counter_base) text += counters_text(*recovered.counter_base);
  if (recovery.is_drill)
    return text + "This is a drill: keep the old cluster's clients away from it. " +
           start_text(recovery, identity);
  return text + "Stop the old cluster for good, and never start a node on its data directories again. " +
         start_text(recovery, identity) +
         " If the old nodes have other addresses, then run `pawl takeover`, which stops them if they return.";
}

}  // namespace pawl::real
