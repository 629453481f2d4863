// Runs the production WatchHub against one node after another, and checks each batch: its events are exactly
// the model's changes between the previous cursor and its own. On ephemeral keys, whose reads the oracle
// checks, each event must follow the key's previous one, or a loss.

#include <algorithm>
#include <array>

#include "core/base/marks.h"
#include "core/client/watch_hub.h"
#include "sim/pawl/audit/watch_audit.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/oracle.h"
#include "sim/pawl/store/workloads.h"

namespace pawl::sim {
namespace {

constexpr client::WatchId kSharedStream{UINT64_MAX};

class WatchClient {
 public:
  explicit WatchClient(PawlSession& me)
      : me_(me),
        draw_(me),
        state_(me.store_oracle().order().state()),
        groups_(me.run().options.groups),
        cluster_{.groups = groups_, .cluster = std::uint64_t{1} << 40U},
        hub_(new_hub({})) {}

  void run() {
    connect();
    while (me_.goes_on()) {
      if (watches_.size() < 3) add(new_watch());
      if (watches_.size() < 6 && !watches_.empty() && draw_.chance("watch.twin", 15)) add(twin());
      if (draw_.chance("watch.large_revision", 8)) watch_a_large_revision();
      exchange();
      if (!watches_.empty() && draw_.chance("watch.cancels", 3))
        hub_.remove(watches_.extract(watches_.begin()).key());
      if (draw_.chance("watch.asks_for_progress", 10)) hub_.request_progress(last_id_);
      me_.think();
      if (draw_.chance("watch.reconnects", 4)) connect();
      if (draw_.chance("watch.resume_together", 3)) resume_together();
    }
  }

  void replay(const std::string& space) {
    connect();
    const std::uint64_t first = std::max<std::uint64_t>(state_.horizon({space}).first_event, 1);
    Watch watch{request_for<client::WatchSpec>({space}), {}, {}};
    watch.spec.from_revision = first;
    for (GroupId group; group.value < groups_; group = group.next()) watch.groups.push_back(group);
    watch.positions.assign(groups_, {first});
    add(std::move(watch));
    for (const SimTime deadline = me_.now() + seconds(60);
         !watches_.empty() && !has_caught_up(watches_.begin()->second);) {
      if (me_.now() > deadline) return me_.blame("a watch on a whole space does not catch up");
      const client::WatchId before = last_id_;
      exchange();
      // The node may have left the cluster.
      if (last_id_ != before) connect();
      me_.sleep(milliseconds(5));
    }
  }

 private:
  struct Watch {
    /// With the latest cursor.
    client::WatchSpec spec;
    std::vector<GroupId> groups;
    /// Where the next batch must begin in each group; revision 0 before a watch from now is confirmed.
    std::vector<store::Position> positions;
    bool is_slow = false;
    /// Of each key's latest event.
    std::map<std::string, std::uint64_t> revisions{};
    /// Ephemeral keys only: a key that `revisions` lacks does not exist.
    bool knows_all_keys = false;
    bool cursor_names_cluster = false;
  };

  Instant now() const { return {me_.now().ns + 1}; }

  AuditedWatchHub new_hub(const client::WatchOptions& options) const {
    const auto report = [&me = me_](const std::string& fault) {
      me.store_oracle().report(oracle::kWatches, fault);
    };
    return {cluster_, options, now(), report};
  }

  Watch new_ephemeral_watch() {
    client::WatchSpec spec{.with_previous = true, .ephemeral = true};
    if (draw_.chance("watch.named", 25))
      spec.space = draw_.space();
    else if (draw_.chance("watch.tagged", 70))
      spec.prefix = "{" + draw_.root() + "}";
    if (draw_.chance("watch.from_revision", 50)) spec.from_revision = 1;
    return {spec, client::watched_groups(spec, groups_), {}, draw_.chance("watch.slow", 30)};
  }

  Watch new_watch() {
    if (me_.plan().script == Script::EphemeralWatcher) return new_ephemeral_watch();
    model::KeySet keys = draw_.chance("watch.key", 25) ? draw_.key() : draw_.range();
    keys.key.resize(std::min(keys.key.size(), store::kKeySizeMax));
    Watch watch{request_for<client::WatchSpec>(keys), {}, {}, draw_.chance("watch.slow", 30)};
    watch.spec.with_previous = draw_.chance("store.previous", 50);
    if (draw_.chance("watch.from_revision", 50)) watch.spec.from_revision = draw_.revision(keys.space);
    // As on the etcd port, whose space is a named one.
    watch.spec.may_read_stale =
        !model::has_timestamp_revisions(keys.space) && draw_.chance("watch.stale", 40);
    watch.spec.whole_revisions =
        !model::has_timestamp_revisions(keys.space) && draw_.chance("watch.whole_revisions", 60);
    if (draw_.chance("watch.shares_a_stream", 50)) watch.spec.shared_stream = kSharedStream;
    for (GroupId group; group.value < groups_; group = group.next())
      if (state_.keys.only_group(keys).value_or(group) == group) watch.groups.push_back(group);
    watch.positions.assign(watch.groups.size(), {watch.spec.from_revision});
    return watch;
  }

  /// It selects the same keys from the same position, so the two can share their events.
  Watch twin() {
    Watch watch = watches_.rbegin()->second;
    watch.is_slow = draw_.chance("watch.slow", 30);
    if (!watch.spec.ephemeral) watch.spec.with_previous = draw_.chance("store.previous", 50);
    return watch;
  }

  /// Others seldom write several keys of a named space at once, which can take several pages of events.
  void watch_a_large_revision() {
    if (me_.plan().script == Script::EphemeralWatcher) return;
    const model::KeySet keys{.space = draw_.space()};
    machine::Transaction writes;
    for (const char* key : {"k", "k1", "k2", "l", "m"})
      writes.steps.emplace_back(
          store::operation({store::SetKeyRequest{.space = keys.space, .key = key, .value = Bytes("v")}}));
    me_.pipe(host_, machine::Request{{}, std::move(writes)}, node::WhenNotLeader::Forward);
    if (watches_.size() >= 6) return;
    Watch watch{request_for<client::WatchSpec>(keys), {*state_.keys.only_group(keys)}, {}};
    watch.spec.whole_revisions = true;
    watch.spec.from_revision = state_.keys.revision(keys.space) + 1;
    watch.positions = {{watch.spec.from_revision}};
    if (draw_.chance("watch.shares_a_stream", 50)) watch.spec.shared_stream = kSharedStream;
    add(std::move(watch));
  }

  /// They follow single keys from the start of the history, so many of its pages have nothing for them.
  void resume_together() {
    if (me_.plan().script == Script::EphemeralWatcher) return;
    const model::KeySet keys{.space = draw_.space()};
    const std::uint64_t first = std::max<std::uint64_t>(state_.horizon(keys).first_event, 1);
    connect();
    const client::WatchId last_other = last_id_;
    constexpr std::array kKeys{"k", "k1", "k2", "l", "m"};
    for (std::uint64_t left = 2 + draw_.below("watch.together", 12); left > 0; --left) {
      const client::WatchSpec spec{
          .space = keys.space, .key = kKeys[left % kKeys.size()], .from_revision = first};
      add({spec, {*state_.keys.only_group(keys)}, {{first}}});
    }
    for (int round = 0; round < 30 && me_.goes_on(); ++round) {
      exchange();
      me_.sleep(milliseconds(5));
    }
    while (!watches_.empty() && watches_.rbegin()->first > last_other)
      hub_.remove(watches_.extract(std::prev(watches_.end())).key());
  }

  void add(Watch watch) {
    PAWL_SOMETIMES("client.resumes-a-watch", !watch.spec.cursor.empty());
    last_id_ = last_id_.next();
    hub_.add(last_id_, watch.spec, now());
    watches_.emplace(last_id_, std::move(watch));
  }

  void connect() {
    host_ = {1 + draw_.below("watch.node", me_.run().hosts)};
    client::WatchOptions options{.progress_interval = milliseconds(300), .unavailable_timeout = seconds(1)};
    if (draw_.chance("watch.small_buffer", 50)) options.buffer_bytes = 600;
    if (draw_.chance("watch.small_tail", 50)) options.tail_bytes = 600;
    if (draw_.chance("watch.small_total", 30)) options.total_bytes = 600;
    if (draw_.chance("watch.few_lanes", 15)) options.lanes_max = groups_ + 1;
    if (draw_.chance("watch.impatient", 30)) options.unread_timeout = milliseconds(400);
    hub_.shut_down(now());
    hub_ = new_hub(options);
    polls_.clear();
    for (auto& [id, watch] : std::exchange(watches_, {})) {
      if (!watch.spec.cursor.empty()) try_damaged_cursor(watch.spec);
      if (watch.cursor_names_cluster) try_foreign_cursor(watch.spec);
      if (watch.cursor_names_cluster && draw_.chance("watch.old_cursor", 30)) use_old_cursor(watch);
      if (!draw_.chance("watch.closes", 20)) add(std::move(watch));
    }
  }

  /// Clients may have stored cursors from before release 0.4.0, which do not name the cluster.
  void use_old_cursor(Watch& watch) const {
    const auto positions = cluster_.read(watch.spec, watch.spec.cursor);
    if (!positions) return;
    watch.spec.cursor = client::encode_cursor(client::cursor_scope(watch.spec, groups_), *positions);
    watch.cursor_names_cluster = false;
  }

  /// A cursor that was changed, cut or taken from a watch on other keys must be refused.
  void try_damaged_cursor(client::WatchSpec spec) {
    const std::size_t at = draw_.below("watch.damage_at", spec.cursor.size());
    switch (draw_.below("watch.damage", 5)) {
      case 1: spec.cursor.resize(std::max<std::size_t>(at, 1)); break;
      case 2: spec.cursor.insert(at, "1"); break;
      case 3: spec.cursor[at] = '!'; break;
      case 4: spec.space = spec.space == "a" ? "b" : "a"; break;
      default: spec.cursor[at] = spec.cursor[at] == '1' ? '2' : '1';
    }
    PAWL_SOMETIMES("client.sends-a-damaged-cursor");
    if (!is_refused({groups_, cluster_.cluster}, std::move(spec), ErrorCode::InvalidArgument))
      me_.blame("a watch accepted a damaged cursor");
  }

  /// Another cluster has another history, whether or not it has as many groups.
  void try_foreign_cursor(const client::WatchSpec& spec) {
    PAWL_SOMETIMES("client.sends-a-cursor-to-another-cluster");
    const client::CursorFormat other{groups_ + draw_.below("watch.other_groups", 2), ~cluster_.cluster};
    if (!is_refused(other, spec, ErrorCode::Compacted))
      me_.blame("a watch accepted another cluster's cursor");
  }

  bool is_refused(const client::CursorFormat& cluster, client::WatchSpec spec, ErrorCode code) const {
    client::WatchHub hub(cluster);
    // A damaged watch may be one on another space.
    spec.whole_revisions = false;
    hub.add(last_id_, std::move(spec), now());
    const client::WatchOutput output = hub.take(now());
    return output.ends.size() == 1 && output.ends.front().error.code == code;
  }

  void exchange() {
    std::erase_if(polls_, [&](const auto& poll) {
      const std::optional<machine::Outcome>& outcome = me_.outcome_of(poll.first);
      if (outcome) hub_.polled(poll.second, *outcome, now());
      return outcome.has_value();
    });
    for (const auto& [id, watch] : watches_)
      if (!watch.is_slow || draw_.chance("watch.reads", 15)) hub_.acknowledge(id);
    const client::WatchOutput output = hub_.take(now());
    for (const client::WatchPoll& poll : output.polls) {
      PAWL_SOMETIMES("client.watch-follows-a-replica-without-a-quorum", poll.may_be_stale);
      me_.pipe(host_, poll.query,
               poll.may_be_stale ? node::WhenNotLeader::ReadStale : node::WhenNotLeader::Forward);
      polls_.emplace(me_.newest_call(), poll.id);
    }
    // The hub's audit has reported what is for no watch of this client.
    for (const client::WatchBatch& batch : output.batches)
      if (watches_.contains(batch.watcher)) check(watches_.at(batch.watcher), batch);
    for (const client::WatchEnd& end : output.ends) {
      if (!watches_.contains(end.watcher)) continue;
      Watch watch = std::move(watches_.extract(end.watcher).mapped());
      if (end.error.code == ErrorCode::Compacted)
        check_compacted(watch);
      else if (end.error.code == ErrorCode::InvalidArgument)
        me_.blame("a valid watch was refused: " + end.error.detail);
      else
        add(std::move(watch));
    }
  }

  static model::KeySet keys_in(const Watch& watch, std::size_t lane) {
    model::KeySet keys = model::keys_of(watch.spec);
    keys.group = watch.groups[lane];
    return keys;
  }

  GroupId origin_of(const Watch& watch, const store::Event& event) const {
    const auto found =
        state_.keys.newest({watch.spec.space, event.entry->key}, {.revision = event.entry->revision});
    return found.empty() ? watch.groups.front() : found.front()->group;
  }

  bool has_caught_up(const Watch& watch) const {
    return std::ranges::all_of(state_.keys.newest({watch.spec.space}), [&](const model::KeyWrite* it) {
      return watch.positions[it->group.value].revision > it->entry.revision;
    });
  }

  void check_ephemeral(Watch& watch, const client::WatchBatch& batch) {
    watch.spec.cursor = batch.cursor;
    for (const client::EventPtr& shared : batch.events()) {
      const store::Event& event = shared->event;
      if (event.lost) {
        PAWL_SOMETIMES("client.watch-reports-lost-keys", !watch.revisions.empty());
        watch.revisions.clear();
        watch.knows_all_keys = watch.groups.size() == 1;
        continue;
      }
      const auto [known, is_first] = watch.revisions.try_emplace(event.entry->key, 0);
      const std::uint64_t before = std::exchange(known->second, event.deleted ? 0 : event.entry->revision);
      if ((!is_first || watch.knows_all_keys) && before != (event.previous ? event.previous->revision : 0))
        me_.blame("a watch on ephemeral keys missed or repeated a change or a loss");
    }
  }

  void check(Watch& watch, const client::WatchBatch& batch) {
    watch.cursor_names_cluster = true;
    if (watch.spec.ephemeral) return check_ephemeral(watch, batch);
    const auto ends = cluster_.read(watch.spec, batch.cursor);
    if (!ends) return me_.blame("a watch returned an invalid cursor");
    PAWL_SOMETIMES("client.watch-delivers-events", !batch.lists.empty());
    if (watch.spec.whole_revisions && ends->front().ordinal != 0)
      me_.blame("a watch delivered only a part of a revision");
    watch.spec.cursor = batch.cursor;
    std::map<GroupId, std::vector<store::Event>> events;
    for (const client::EventPtr& shared : batch.events()) {
      const store::Event& event = shared->event;
      events[origin_of(watch, event)].push_back(event);
      if (std::exchange(watch.revisions[event.entry->key], event.entry->revision) > event.entry->revision)
        me_.blame("a watch delivered the events of a key out of order");
    }
    for (std::size_t lane = 0; lane < watch.groups.size(); ++lane) {
      const store::Position to{(*ends)[lane].revision, (*ends)[lane].ordinal};
      const store::Position from = std::exchange(watch.positions[lane], to);
      const std::string fault = check_events(
          state_, {keys_in(watch, lane), from.revision == 0 ? to : from, to, watch.spec.with_previous},
          events[watch.groups[lane]]);
      if (!fault.empty()) me_.blame("a watch delivered a wrong batch: " + fault);
      if (batch.complete_revision >= to.revision) me_.blame("a watch reported progress beyond its cursor");
    }
    if (events.size() > watch.groups.size()) me_.blame("a watch delivered events of other keys");
  }

  void check_compacted(const Watch& watch) {
    PAWL_SOMETIMES("client.watch-is-compacted");
    if (watch.spec.ephemeral) return;
    for (std::size_t lane = 0; lane < watch.groups.size(); ++lane)
      if (watch.positions[lane].revision < state_.horizon(keys_in(watch, lane)).first_event) return;
    me_.blame("a watch ended as compacted although its events are available");
  }

  PawlSession& me_;
  StoreGenerator draw_;
  const model::ClusterState& state_;
  std::uint64_t groups_;
  client::CursorFormat cluster_;
  AuditedWatchHub hub_;
  HostId host_;
  client::WatchId last_id_;
  std::map<client::WatchId, Watch> watches_;
  /// By call number.
  std::map<std::int64_t, client::PollId> polls_;
};

}  // namespace

void replay_space(PawlSession& me, const std::string& space) { WatchClient(me).replay(space); }

void watcher_script(PawlSession& me) { WatchClient(me).run(); }

}  // namespace pawl::sim
