// Each statement draws at most once, because compilers evaluate operands in different orders.

#include "sim/pawl/restore/disasters.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "core/base/marks.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/sequences/sequence.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/operations.h"
#include "core/recovery/backup_replay.h"
#include "core/recovery/issued.h"
#include "core/recovery/lost_writes.h"
#include "core/recovery/regroup.h"
#include "core/wire/entry.h"
#include "core/wire/request_page.h"
#include "sim/pawl/restore/archive_trial.h"
#include "sim/pawl/restore/checks.h"
#include "sim/pawl/restore/copies.h"
#include "sim/pawl/restore/meetings.h"
#include "sim/pawl/restore/old_cluster.h"
#include "sim/pawl/restore/regroup_check.h"
#include "sim/pawl/restore/source_return.h"
#include "sim/pawl/store/oracle.h"
#include "sim/world/clock.h"

namespace pawl::sim {
namespace {

/// From the loss of the cluster to the restore.
constexpr Duration kDowntime = seconds(1);
constexpr Duration kBarrierTimeout = milliseconds(700);

/// Keeps no large value in a state machine.
class ValuesAside final : public recovery::ValueStore {
 public:
  bool set_aside(const Bytes& value) override {
    values_.emplace(key_of(value), value);
    return true;
  }
  std::optional<Bytes> load(const Bytes& cold) override { return values_.at(key_of(cold)); }

 private:
  static std::uint64_t key_of(const Bytes& value) { return store::value_digest(value).low; }

  std::map<std::uint64_t, Bytes> values_;
};

/// Keys and values as pawld stores them, with idempotency records on pages.
std::map<std::string, std::string> encode_rows(const std::vector<machine::Row>& rows) {
  std::map<std::string, std::string> encoded;
  for (const machine::Row& row : rows) {
    const auto* request = std::get_if<machine::RememberedRequest>(&row);
    if (request == nullptr) {
      encoded[wire::encode_row_key(machine::key_of(row))] = wire::encode_row(row);
      continue;
    }
    const std::string bytes = wire::encode_request(*request);
    const wire::PageChange change{request->order, bytes};
    std::string& page = encoded[wire::encode_page_key(request->order)];
    page = wire::change_page(page, {&change, 1}).value();
  }
  return encoded;
}

std::uint64_t highest_timestamp_in(const std::vector<recovery::GroupState>& states) {
  std::uint64_t highest = 0;
  for (const recovery::GroupState& state : states)
    for (const machine::Row& row : state.rows)
      if (const auto* it = std::get_if<machine::StoreRow>(&row); it != nullptr && it->record)
        if (const auto* head = std::get_if<commit::StoreHead>(&it->record->value))
          highest = std::max(highest, head->clock);
  return highest;
}

class Disasters {
 public:
  explicit Disasters(PawlSession& me)
      : me_(me), cluster_(*me.oracles().old_cluster()), old_(me.store_oracle().order().state()) {}

  void back_up_and_restore() {
    if (chance("restore.etcd_lease", 30)) grant_etcd_lease();
    const std::uint64_t id = (std::uint64_t{me_.number()} << 32U) + ++backups_;
    Window window{std::vector(group_count(), old_.serial())};
    const SimTime began = me_.now();
    const Captures captures = back_up(id);
    const SimTime ended = me_.now();
    PAWL_SOMETIMES("restore.backup-fails", captures.empty());
    if (captures.empty()) return;
    window.last = old_.serial();
    me_.think();
    std::vector<recovery::GroupState> states;
    for (const auto& capture : captures) {
      auto cut = replay(id, *capture);
      if (!cut) return report("a complete backup is refused: " + cut.error());
      states.push_back(std::move(cut->state));
    }
    PAWL_SOMETIMES("restore.writes-follow-the-backup", old_.serial() > window.last);
    recovery::RebuildOptions options = draw_options(highest_timestamp_in(states));
    options.taken_at = WallTime{kWallBegin.ns + began.ns};
    const Build restore = [&] { return recovery::restore(states, me_.level(), options, values_); };
    const auto result = rebuild(options, restore);
    if (!result) return;
    const auto first =
        check({old_, true, options, *result, began, ended, false, window.first.front()}, window);
    if (first && chance("restore.twice", 25)) restore_again(*first, options, restore);
  }

  /// The parts of a backup file; none if the attempt fails.
  std::vector<v1::BackupPart> take_base() {
    const std::uint64_t id = (std::uint64_t{me_.number()} << 32U) + ++backups_;
    const Captures captures = back_up(id);
    if (captures.empty()) return {};
    std::vector<v1::BackupPart> parts(1);
    v1::BackupHeader& header = *parts.front().mutable_header();
    header.set_id(id);
    header.set_cluster_name("old");
    header.set_groups(group_count());
    header.set_feature_level(me_.level());
    header.set_time((kWallBegin.ns + me_.now().ns) / seconds(1).ns);
    for (const auto& capture : captures) {
      const recovery::CapturedGroup& group = capture->log.groups().front();
      v1::BackupPart& part = parts.emplace_back();
      part.set_group(group.id.value);
      part.mutable_checkpoint()->set_index(group.checkpoint.index.value);
      part.mutable_checkpoint()->set_time_ns(group.checkpoint.time.ns);
      for (const auto& [key, value] : encode_rows(capture->rows)) {
        v1::BackupRow& row = *part.add_rows();
        row.set_key(key);
        row.set_value(value);
      }
      for (const raft::Entry& entry : group.entries) part.add_entries(wire::encode_entry(entry));
      part.set_state_hash(group.state_hash);
    }
    return parts;
  }

  /// The contents are checked without the later values, which change the sequences, and the service with
  /// them.
  void restore_from(const ArchiveHost& host) {
    ArchiveTrial trial(host, me_);
    if (chance("archive.is_checked", 20)) report(trial.check_coverage(values_));
    const auto state = trial.replay(values_);
    if (!state) return report(trial.check_refusal(state.error()));
    const auto level = static_cast<FeatureLevel>(state->header.feature_level());
    recovery::RebuildOptions options = draw_options(0);
    options.taken_at = WallTime{microseconds(static_cast<std::int64_t>(state->time_us)).ns};
    const auto moment =
        rebuild(options, [&] { return recovery::restore(state->states, level, options, values_); });
    if (!moment) return;
    const Window& window = trial.window();
    report(check_contents({old_, true, options, *moment, SimTime{}, me_.now(), false, window.first.front()},
                          window, RestoredNode(*moment, values_, options.now, me_.choices())));
    const auto result = rebuild(
        options, [&] { return recovery::restore(state->states, level, options, values_, state->later); });
    if (!result) return;
    report(trial.check_later_values(*result));
    check({old_, false, options, *result, SimTime{}, me_.now(), false, window.first.front()}, std::nullopt);
  }

  void lose_nodes_and_recover() {
    const auto home = chance("recover.during_a_commit", 50) ? await_unfinished_commit() : std::nullopt;
    const bool loses_decision = home && chance("recover.loses_the_decision", 50);
    const bool drops_tails = chance("recover.drops_uncommitted", 60);
    const std::uint64_t lost_percent = 30 * me_.choices().choose("recover.losses", 3);
    const bool has_old_copies = !loses_decision && chance("recover.old_copies", 25);
    std::vector<recovery::Survivor> survivors;
    for (HostId host{1}; host.value <= me_.run().hosts; host = host.next()) {
      if (loses_decision ? has_whole_log(host, *home) : chance("recover.disk_is_lost", lost_percent))
        continue;
      survivors.push_back(survivor_of(host, drops_tails));
      survivors.back().is_copy = has_old_copies;
      if (has_old_copies && chance("recover.copies_differ", 40)) me_.think();
    }
    if (survivors.empty()) return;
    recovery::RebuildOptions options = draw_options(0);
    options.is_stale = has_old_copies || options.skip.has_value();
    const auto result = rebuild(options, [&] { return recovery::recover(survivors, options, values_); });
    if (!result) return;
    const std::optional<Window> window = window_of(survivors, *result);
    check({old_, false, options, *result, me_.now(), me_.now(), !window,
           window ? std::ranges::min(window->first) : 0},
          window);
  }

 private:
  using Captures = std::vector<std::shared_ptr<OldCluster::Capture>>;
  using Build = std::function<recovery::Result<recovery::Recovered>()>;

  bool chance(const char* label, std::uint64_t percent) {
    return me_.choices().chance(label, percent * 10'000);
  }
  std::uint64_t group_count() const { return me_.run().options.groups; }
  const LogBook& logs(std::size_t group) const { return me_.oracles().groups()[group].logs(); }
  void report(const std::string& fault) const {
    if (!fault.empty()) me_.store_oracle().report(oracle::kRestore, fault);
  }

  /// With a key, in the form that the etcd port gives them.
  void grant_etcd_lease() {
    const std::string lease = fmt::format("{}{:016x}", kEtcdLeasePrefix, me_.number());
    const store::SetKeyRequest set{.key = fmt::format("{}key", kEtcdLeasePrefix),
                                   .session = machine::Guard{lease}};
    if (me_.ask(machine::Request{me_.fresh_key(), machine::LockAcquire{lease, "", seconds(1)}},
                kBarrierTimeout))
      std::ignore = me_.ask(machine::Request{me_.fresh_key(), store::operation({set})}, kBarrierTimeout);
  }

  std::optional<HostId> draw_replica(GroupId group) {
    std::vector<HostId> replicas;
    for (HostId host{1}; host.value <= me_.run().hosts; host = host.next()) {
      const DiskImage& image = cluster_.folder(host).of(group);
      if (cluster_.is_up(host) &&
          image.members().value_or(me_.run().options.raft.members).is_member(image.member_of(node_of(host))))
        replicas.push_back(host);
    }
    if (replicas.empty()) return std::nullopt;
    return replicas[me_.choices().choose("restore.source", replicas.size())];
  }

  HostId draw_host() { return {1 + me_.choices().choose("restore.host", me_.run().hosts)}; }

  /// Surrounds the barrier with transactions, which make it wait in some groups, and with writes that each
  /// make a new instant.
  bool ask_among_writes(const machine::Request& barrier) {
    constexpr std::uint64_t kWritesBefore = 4;
    constexpr std::uint64_t kWrites = 16;
    const auto set = [&](std::uint64_t root) {
      return store::operation(
          {store::SetKeyRequest{.key = fmt::format("{{{:c}}}cut", static_cast<char>('a' + root % 4)),
                                .value = Bytes(std::to_string(++writes_))}});
    };
    std::int64_t call = 0;
    for (std::uint64_t at = 0; at < kWrites; ++at) {
      machine::Request request{std::nullopt, set(at)};
      if (at < kWritesBefore && at % 2 == 0)
        request.operation = machine::Transaction{{}, {set(at), set(at + 1)}};
      if (at == kWritesBefore) request = barrier;
      me_.pipe(draw_host(), request);
      if (at == kWritesBefore) call = me_.newest_call();
      me_.sleep(milliseconds(1));
    }
    for (const SimTime deadline = me_.now() + kBarrierTimeout; !me_.outcome_of(call) && me_.now() < deadline;)
      me_.sleep(milliseconds(5));
    return me_.outcome_of(call) && me_.outcome_of(call)->has_value();
  }

  /// The protocol of docs/internals/backup.md. Empty if the attempt fails.
  Captures back_up(std::uint64_t id) {
    Captures captures;
    for (GroupId group; group.value < group_count(); group = group.next()) {
      const auto host = draw_replica(group);
      if (!host) return {};
      captures.push_back(cluster_.capture(id, *host, group));
    }
    for (const auto kind : {recovery::Barrier::Kind::Cut, recovery::Barrier::Kind::End}) {
      // Other writes get between the barriers if the node's thread is slow.
      me_.sleep(me_.choices().millis("restore.before_barrier", {0, 150}, Quiet::Least));
      const machine::Request barrier = recovery::Barrier(id, kind).request(group_count());
      const bool is_crowded = group_count() > 1 && chance("restore.writes_at_barrier", 30);
      if (!(is_crowded ? ask_among_writes(barrier) : me_.ask_directly(barrier, kBarrierTimeout).has_value()))
        return {};
    }
    const SimTime deadline = me_.now() + kBarrierTimeout;
    for (const auto& capture : captures) {
      while (!capture->has_succeeded.has_value() && me_.now() < deadline) me_.sleep(milliseconds(5));
      if (capture->has_succeeded != true) return {};
    }
    return captures;
  }

  recovery::Result<recovery::BackupReplay::Cut> replay(std::uint64_t id, OldCluster::Capture& capture) {
    const recovery::CapturedGroup& group = capture.log.groups().front();
    recovery::BackupReplay backup(id, group.checkpoint.index, group.checkpoint.time, values_);
    for (const auto& [key, value] : encode_rows(capture.rows))
      if (const auto added = backup.add_row(key, value); !added) return std::unexpected(added.error());
    for (const raft::Entry& entry : group.entries)
      if (const auto added = backup.add_entry(wire::encode_entry(entry)); !added)
        return std::unexpected(added.error());
    return backup.finish(group.state_hash, group_count());
  }

  bool has_whole_log(HostId host, GroupId group) const {
    const DiskImage& image = cluster_.folder(host).of(group);
    return image.last() >= logs(group.value).committed_last();
  }

  /// A group that has committed a transaction which another has yet to apply.
  std::optional<GroupId> home_of_unfinished_commit() const {
    const auto ledger = [&](std::uint64_t group) -> const commit::Ledger& {
      return me_.store_oracle().order().replay({group}).machine().ledger();
    };
    for (std::uint64_t home = 0; home < group_count(); ++home)
      for (const auto& [hold, decision] : ledger(home).decisions())
        if (ledger(hold.first).holds().contains(hold.second)) return GroupId{home};
    return std::nullopt;
  }

  std::optional<GroupId> await_unfinished_commit() {
    for (const SimTime deadline = me_.now() + milliseconds(200); me_.now() < deadline;
         me_.sleep(milliseconds(2)))
      if (const auto home = home_of_unfinished_commit()) return home;
    return std::nullopt;
  }

  /// Entries that are not committed need not have reached the disk. Without them, the model knows the result.
  recovery::Survivor survivor_of(HostId host, bool drops_tails) {
    const Folder& folder = cluster_.folder(host);
    recovery::Survivor survivor{.member = folder.member_of(node_of(host)),
                                .groups = {},
                                .level = me_.level(),
                                .is_rolled_back = folder.is_old()};
    for (node::Boot& boot : folder.boot()) {
      const LogBook& book = logs(survivor.groups.size());
      if (drops_tails)
        std::erase_if(boot.raft.log,
                      [&](const raft::Entry& it) { return !book.is_committed({it.term, it.index}); });
      for (machine::StoreRow& row : boot.state.store)
        if (row.version && store::evictable_bytes(row.space, *row.version) != 0 &&
            values_.set_aside(row.version->value()))
          row = store::evicted(row);
      survivor.groups.push_back(
          recovery::group_copy(std::move(boot), survivor.member, me_.run().options.raft.members));
    }
    return survivor;
  }

  /// None if entries that the model does not know may have been applied.
  std::optional<Window> window_of(const std::vector<recovery::Survivor>& survivors,
                                  const recovery::Recovered& result) const {
    Window window{{}, old_.serial()};
    bool is_complete = true;
    for (std::size_t group = 0; group < group_count(); ++group) {
      raft::LogPosition last;
      for (const recovery::Survivor& it : survivors)
        if (!it.groups[group].is_elsewhere) last = std::max(last, it.groups[group].last);
      // An empty data directory is older than the beginning of an old cluster, and so than the model.
      if (!logs(group).is_committed(last) || last.index < me_.run().beginning.index) return std::nullopt;
      is_complete = is_complete && last.index == logs(group).committed_last();
      // The command says that a group lacks nothing, or it lacks at most what no disk has.
      window.first.push_back(result.stale.contains(group) ? cluster_.serial_at({group}, last.index)
                                                          : window.last);
    }
    if (is_complete) std::ranges::fill(window.first, window.last);
    return window;
  }

  static std::uint64_t epoch_above(std::uint64_t number) { return (number >> recovery::kEpochShift) + 1; }

  /// `known_timestamp` is the highest in the data.
  recovery::RebuildOptions draw_options(std::uint64_t known_timestamp) {
    recovery::RebuildOptions options{.now = WallTime{kWallBegin.ns + me_.now().ns} + kDowntime};
    if (chance("restore.skips", 25)) options.skip = me_.choices().choose("restore.skip", 4);
    options.longest_lease = {};
    for (const auto& [lock, until] : me_.store_oracle().leases().promised_until(me_.now()))
      options.longest_lease = std::max(options.longest_lease, until - me_.now());
    // The operator gives an epoch if the old cluster's clocks went ahead and the data cannot show that.
    const auto by_clock = static_cast<std::uint64_t>(machine::microsecond_of(options.now));
    const bool has_counted_on =
        known_timestamp >= by_clock && highest_timestamp(me_) < known_timestamp + 1'000'000;
    PAWL_SOMETIMES("restore.timestamps-are-ahead-in-the-backup", has_counted_on);
    if (chance("restore.epoch", 10) || (highest_timestamp(me_) >= by_clock && !has_counted_on))
      options.epoch = epoch_above(by_clock);
    return options;
  }

  /// Follows the advice of a refusal, which asks for an epoch.
  std::optional<recovery::Recovered> rebuild(recovery::RebuildOptions& options, const Build& build) const {
    auto result = build();
    if (!result && !options.epoch) {
      options.epoch = epoch_above(highest_timestamp(me_)) + 1;
      result = build();
    }
    if (result) return *std::move(result);
    report("no cluster can be built: " + result.error());
    return std::nullopt;
  }

  /// Returns the new cluster, unless it was replaced meanwhile.
  std::unique_ptr<RestoredNode> check(const Rebuilt& rebuilt, const std::optional<Window>& window) {
    cluster_.count_restore();
    const std::uint64_t nodes = chance("restore.into_three_nodes", 20) ? 3 : 1;
    auto node =
        std::make_unique<RestoredNode>(rebuilt.result, values_, rebuilt.options.now, me_.choices(), nodes);
    if (!node->has_valid_checkpoints()) {
      report("a joining node would refuse the new state");
      return nullptr;
    }
    PAWL_SOMETIMES("restore.uncommitted-entries-are-applied", !window);
    if (window) report(check_contents(rebuilt, *window, *node));
    if (chance("restore.regroups", 40)) regroup(rebuilt, nodes, *node);
    bool is_replaced = false;
    report(check_service(rebuilt, *node, me_, [&] { is_replaced = disturb(*node, rebuilt); }));
    if (!node->await_all_voters()) report("the other nodes of the restored cluster do not join it");
    report(check_return_of_source(me_));
    if (chance("restore.beside_a_cluster", 30)) report(check_restore_beside_a_cluster(me_.choices()));
    if (chance("restore.at_another_site", 20)) report(check_second_site(me_.choices()));
    if (chance("restore.puts_back_copies", 20)) report(check_copies(me_.choices()));
    if (chance("restore.grows", 10)) report(check_growth_of_a_restore(me_.choices()));
    if (chance("restore.wipes_founders", 10)) report(check_wiped_founders(me_.choices()));
    return is_replaced ? nullptr : std::move(node);
  }

  /// Replaces the node, which has taken no step, by one with another group count. A second change makes the
  /// copies of idempotency records meet.
  void regroup(const Rebuilt& rebuilt, std::uint64_t nodes, RestoredNode& node) {
    constexpr std::array<std::uint64_t, 4> kCounts{1, 2, 16, 3};
    recovery::Recovered regrouped = rebuilt.result;
    for (std::uint64_t left = chance("regroup.twice", 25) ? 2 : 1; left > 0; --left) {
      const std::size_t drawn = me_.choices().choose("regroup.count", kCounts.size());
      const bool is_unchanged = kCounts[drawn] == regrouped.states.size();
      const std::uint64_t count = kCounts[(drawn + (is_unchanged ? 1 : 0)) % kCounts.size()];
      const bool is_possible = count == 1 || !has_session_across_partition_keys(regrouped);
      const auto done = recovery::regroup(regrouped, count);
      if (!done) return report(is_possible ? "the group count cannot be changed: " + done.error() : "");
      if (!is_possible) return report("a lock and its session are put into different groups");
    }
    RestoredNode after(regrouped, values_, rebuilt.options.now, me_.choices(), nodes);
    PAWL_SOMETIMES("regroup.nothing-is-suspended", rebuilt.result.stale.empty());
    report(check_regrouping(node, after, me_));
    node = RestoredNode(regrouped, values_, rebuilt.options.now, me_.choices(), nodes);
  }

  /// The restored cluster is lost too, and the same backup is restored once more.
  void restore_again(const RestoredNode& first, recovery::RebuildOptions& options, const Build& restore) {
    recovery::Issued issued;
    for (GroupId group; group.value < first.group_count(); group = group.next())
      issued.add(first.machine(group), first.machine(kFirstGroup));
    options.now = first.wall() + kDowntime * 3;
    if (options.epoch) ++*options.epoch;
    const auto result = rebuild(options, restore);
    if (!result) return;
    if (result->counter_base <= issued.highest_token)
      report("a second restore repeats the tokens of the first");
    if (highest_timestamp_in(result->states) <= issued.highest_revision)
      report("a second restore repeats the timestamps of the first");
  }

  /// Suspensions must outlast a crash, a recovery that loses nothing, and another restore. True if that has
  /// made another cluster.
  bool disturb(RestoredNode& node, const Rebuilt& first) {
    const std::uint64_t how = me_.choices().choose("restore.disturbance", 4);
    if (how == 1) node.crash_and_restart();
    // A second restore suspends everything, so it follows a first one that did.
    const bool is_restore = how == 3 && first.is_from_backup && !first.options.skip;
    if (how != 2 && !is_restore) return false;
    PAWL_SOMETIMES("restore.restored-cluster-is-restored", is_restore);
    recovery::RebuildOptions options{.now = node.wall() + kDowntime, .is_stale = is_restore};
    if (first.options.epoch) options.epoch = *first.options.epoch + 1;
    const auto result =
        rebuild(options, [&] { return recovery::recover(node.survivors(), options, values_); });
    if (result) node = RestoredNode(*result, values_, options.now, me_.choices());
    return true;
  }

  PawlSession& me_;
  OldCluster& cluster_;
  const model::ClusterState& old_;
  ValuesAside values_;
  std::uint64_t backups_ = 0;
  std::uint64_t writes_ = 0;
};

}  // namespace

void restores_script(PawlSession& me) {
  Disasters disasters(me);
  for (me.think(); me.goes_on(); me.think()) disasters.back_up_and_restore();
}

void archives_script(PawlSession& me) {
  Disasters disasters(me);
  ArchiveHost host(me, [&] { return disasters.take_base(); });
  while (me.goes_on()) {
    host.advance();
    if (!host.moments().empty() && me.choices().chance("archive.is_restored", 50'000))
      disasters.restore_from(host);
  }
  if (!host.moments().empty()) disasters.restore_from(host);
}

void recovers_script(PawlSession& me) {
  Disasters disasters(me);
  for (me.think(); me.goes_on(); me.think()) disasters.lose_nodes_and_recover();
}

}  // namespace pawl::sim
