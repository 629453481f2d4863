#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/marks.h"
#include "core/machine/sequences/sequence.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/restore/checks.h"

namespace pawl::sim {
namespace {

class ContentsCheck {
 public:
  ContentsCheck(const Rebuilt& rebuilt, const Window& window, const RestoredNode& node)
      : rebuilt_(rebuilt), old_(rebuilt.old), window_(window), node_(node) {
    for (std::uint64_t serial = window.first.front(); serial <= window.last; ++serial)
      instants_.push_back(serial);
  }

  std::string run() {
    check_keys();
    check_sequences();
    check_locks();
    check_streams();
    return fault_;
  }

 private:
  using Matches = std::function<bool(std::uint64_t serial)>;

  void fail(std::string what) {
    if (fault_.empty()) fault_ = std::move(what);
  }

  /// The subject must be as it was at some place from `first` on; in a backup, where all the others were too.
  void expect(const char* kind, const std::string& subject, std::uint64_t first, const Matches& matches) {
    if (rebuilt_.is_from_backup) {
      std::erase_if(instants_, [&](std::uint64_t serial) { return !matches(serial); });
      if (instants_.empty())
        fail(fmt::format("a restored {} fits no instant of the backup: {:?}", kind, subject));
      return;
    }
    for (std::uint64_t serial = window_.last + 1; serial > first; --serial)
      if (matches(serial - 1)) return;
    fail(fmt::format("a recovered {} is not as in the surviving data: {:?}", kind, subject));
  }

  ClusterTime time_of(GroupId group) const { return rebuilt_.result.states[group.value].time; }
  GroupId group_count() const { return {window_.first.size()}; }

  /// The place of the key's newest write that must have survived.
  std::uint64_t first_for_ranged(const model::KeyName& name) const {
    if (std::ranges::min(window_.first) == window_.last) return window_.last;
    const auto log = old_.keys.logs().find(name);
    if (log == old_.keys.logs().end()) return 0;
    // After a lost move a key comes from the source's history, if that still has it.
    const std::uint64_t dropped = old_.horizon({name.first}).dropped_timestamp;
    std::uint64_t first = 0;
    for (const model::KeyWrite& write : log->second.writes)
      if (write.serial <= window_.first[write.group.value])
        first = write.entry.timestamp > dropped ? write.serial : 0;
    return first;
  }

  bool matches_key(const model::KeyName& name, const store::Version* found, std::uint64_t serial) const {
    const auto live = old_.keys.live({name.first, name.second}, {serial});
    if (live.empty()) return found == nullptr;
    const store::KeyValue& entry = live.front()->entry;
    const model::Expiry& expiry = live.front()->expiry;
    const GroupId group = old_.keys.group_of(name);
    // Groups have different cluster times, so a key that moves has no fixed end.
    const bool is_ranged = store::is_ranged(name.first);
    if (entry.session && rebuilt_.lacks_writes(group)) return found == nullptr;
    if (found == nullptr)
      return (is_ranged ? expiry.at.ns != 0 : expiry.is_due(time_of(group))) ||
             (entry.session &&
              node_.machine(group).locks().find({entry.session->lock, entry.session->token}) == nullptr);
    return found->value() == entry.value && found->revision() == entry.revision &&
           found->create_revision == entry.create_revision && found->count == entry.version &&
           (found->session() != nullptr) == entry.session.has_value() &&
           (is_ranged ? (found->expires().ns == 0) == (expiry.at.ns == 0) : found->expires() == expiry.at);
  }

  void check_keys() {
    std::map<model::KeyName, const store::Version*> keys;
    std::set<std::string> spaces;
    for (const auto& [name, log] : old_.keys.logs()) {
      keys[name] = nullptr;
      spaces.insert(name.first);
    }
    for (GroupId group; group < group_count(); group = group.next())
      for (const std::string& space : spaces)
        node_.machine(group).keys().space(space).for_each_live({}, [&](const store::VersionPtr& it) {
          if (std::exchange(keys[{space, std::string(it->key())}], it.get()) != nullptr)
            fail(fmt::format("a key is in two groups: {:?}", it->key()));
          return true;
        });
    for (const auto& [name, found] : keys)
      expect("key", name.first + " " + name.second,
             store::is_ranged(name.first) ? first_for_ranged(name)
                                          : window_.first[old_.keys.group_of(name).value],
             [&](std::uint64_t serial) { return matches_key(name, found, serial); });
  }

  bool matches_sequence(const std::string& name, const std::optional<machine::Sequence>& found,
                        std::uint64_t serial) const {
    const auto was = old_.objects[serial].sequence({"", name});
    const GroupId group = rebuilt_.group_of(name);
    if (!was) return !found;
    if (!found) return model::StateView{old_, serial, {}}.expiry({"", name}).is_due(time_of(group));
    if (found->incarnation != was->incarnation) return false;
    if (rebuilt_.lacks_writes(group) && was->parameters.follows_clock &&
        was->current > machine::microsecond_of(rebuilt_.options.now))
      return (found->current > was->current || found->current == INT64_MAX) &&
             found->parameters == was->parameters;
    if (!rebuilt_.lacks_writes(group) || was->parameters.cycle || was->parameters.follows_clock)
      return found->current == was->current && found->parameters == was->parameters;
    if (last_known_value(rebuilt_.result, name) != was->current) return false;
    const std::uint64_t left = machine::values_left(was->parameters, was->current);
    return machine::values_left(found->parameters, found->current) ==
           left - std::min(left, rebuilt_.options.skip.value_or(left));
  }

  void check_sequences() {
    std::map<std::string, std::optional<machine::Sequence>> sequences;
    for (const std::uint64_t serial : {std::ranges::min(window_.first), window_.last})
      for (const machine::Sequence& it : sequences_in(old_.objects[serial])) sequences[it.name];
    for (GroupId group; group < group_count(); group = group.next())
      for (const machine::Sequence& it : sequences_in(node_.machine(group))) sequences[it.name] = it;
    for (const auto& [name, found] : sequences)
      expect("sequence", name, window_.first[rebuilt_.group_of(name).value],
             [&](std::uint64_t serial) { return matches_sequence(name, found, serial); });
  }

  /// Until when the claim needs its lock: for one lease, and a holder for all the time that it has left.
  ClusterTime needed_until(const machine::Lock& claim, std::uint64_t serial) const {
    const model::Objects& objects = old_.objects[serial];
    const machine::Lock* session = claim.session ? objects.holder(*claim.session) : nullptr;
    const machine::Lock& timed = claim.lease == Duration{} && session != nullptr ? *session : claim;
    const ClusterTime one_lease = time_of(rebuilt_.group_of(claim.name)) + timed.lease;
    const bool holds = objects.holder({timed.name, timed.token}) != nullptr && timed.ends != machine::kNoEnd;
    PAWL_SOMETIMES("restore.holder-has-more-than-a-lease-left",
                   holds && timed.ends > one_lease + timed.lease + timed.lease);
    return holds ? std::max(one_lease, timed.ends) : one_lease;
  }

  /// Renewals do not wait for a backup's barrier, so a backup can hold one that follows its instant. The
  /// claim then needs at least the time that it had left before.
  bool is_reserved(const machine::Lock& claim, std::uint64_t serial, ClusterTime until) const {
    for (std::uint64_t at = serial; at <= (rebuilt_.is_from_backup ? window_.last : serial); ++at)
      for (const auto& [later, holds] : old_.objects[at].locks.claims())
        if (later.name == claim.name && later.token == claim.token && until >= needed_until(later, at))
          return true;
    return false;
  }

  /// `found`: the claims on the lock, in the order of their tokens.
  bool matches_lock(const std::string& name, const std::vector<const machine::Lock*>& found,
                    std::uint64_t serial) const {
    const GroupId group = rebuilt_.group_of(name);
    std::vector<machine::Lock> was;
    for (const machine::ListedClaim& it : old_.objects[serial].locks.claims())
      if (it.lock.name == name) was.push_back(it.lock);
    if (was.empty() || (rebuilt_.lacks_writes(group) && name.starts_with(kEtcdLeasePrefix)))
      return found.empty();
    const auto may_have_ended = [&](const machine::Lock& it) {
      const machine::Lock* session = it.session ? old_.objects[serial].holder(*it.session) : nullptr;
      return it.ends <= time_of(group) || (session != nullptr && session->ends <= time_of(group));
    };
    const auto is_kept = [&](const machine::Lock& it) {
      if (may_have_ended(it)) return true;
      if (!rebuilt_.lacks_writes(group))
        return std::ranges::count(found, it.token, &machine::Lock::token) == 1;
      return found.size() == 1 && is_reserved(it, serial, found.front()->ends);
    };
    const auto is_explained = [&](const machine::Lock* it) {
      return rebuilt_.lacks_writes(group) ? it->owner == "pawld-recover"
                                          : std::ranges::count(was, it->token, &machine::Lock::token) == 1;
    };
    return std::ranges::all_of(was, is_kept) && std::ranges::all_of(found, is_explained);
  }

  void check_locks() {
    std::map<std::string, std::vector<const machine::Lock*>> locks;
    for (std::uint64_t serial = std::ranges::min(window_.first); serial <= window_.last; ++serial)
      for (const machine::ListedClaim& it : old_.objects[serial].locks.claims()) locks[it.lock.name];
    for (const recovery::GroupState& state : rebuilt_.result.states)
      for (const machine::Row& row : state.rows)
        if (const auto* lock = std::get_if<machine::Lock>(&row)) locks[lock->name].push_back(lock);
    for (const auto& [name, found] : locks)
      expect("lock", name, window_.first[rebuilt_.group_of(name).value],
             [&](std::uint64_t serial) { return matches_lock(name, found, serial); });
  }

  /// The end offset and the consumer's. Retention may have moved the first offset.
  static std::optional<std::pair<std::uint64_t, std::uint64_t>> offsets_in(
      const machine::Outcome& described) {
    if (!described) return std::nullopt;
    const store::PartitionState& state =
        store::reply_as<store::DescribeStreamReply>(*described)->partitions.front();
    return std::pair(state.end_offset, state.committed);
  }

  void check_streams() {
    std::set<std::pair<std::string, std::uint32_t>> partitions;
    for (std::uint64_t serial = 0; serial <= window_.last; ++serial)
      for (const auto& [name, stream] : old_.objects[serial].streams.all())
        for (std::uint32_t number = 0; number < stream.partitions.size(); ++number)
          partitions.emplace(name, number);
    for (const auto& [stream, number] : partitions) {
      const std::string name = store::partition_name(stream, number);
      const GroupId group = rebuilt_.group_of(name);
      const store::Step describe{store::DescribeStreamRequest{stream, number, "c"}};
      const auto found = offsets_in(node_.machine(group).query(store::operation(describe)));
      expect("stream partition", name, window_.first[group.value], [&](std::uint64_t serial) {
        return offsets_in(old_.objects[serial].streams.read(describe)) == found;
      });
    }
  }

  const Rebuilt& rebuilt_;
  const model::ClusterState& old_;
  const Window& window_;
  const RestoredNode& node_;
  /// Of a backup: those that fit everything so far.
  std::vector<std::uint64_t> instants_;
  std::string fault_;
};

machine::Query all_sequences() { return machine::SequenceList{.prefix = {}, .limit = kListPageMax}; }

}  // namespace

std::string check_contents(const Rebuilt& rebuilt, const Window& window, const RestoredNode& node) {
  return ContentsCheck(rebuilt, window, node).run();
}

std::optional<std::int64_t> last_known_value(const recovery::Recovered& result, const std::string& name) {
  const std::string lines = "\n" + result.last_known;
  const std::size_t end = lines.find(" " + name + "\n");
  if (end == std::string::npos) return std::nullopt;
  return std::stoll(lines.substr(lines.rfind('\n', end)));
}

std::vector<machine::Sequence> sequences_in(const machine::StateMachine& machine) {
  return std::get<machine::Listed>(*machine.query(all_sequences())).sequences;
}

std::vector<machine::Sequence> sequences_in(const model::Objects& objects) {
  return objects.sequences.list(std::get<machine::SequenceList>(all_sequences())).sequences;
}

}  // namespace pawl::sim
