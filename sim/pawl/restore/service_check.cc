// Each statement draws at most once, because compilers evaluate operands in different orders.

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "core/base/marks.h"
#include "core/machine/requests/asked.h"
#include "core/machine/sequences/sequence.h"
#include "core/machine/store/ephemeral.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"
#include "core/machine/validate.h"
#include "core/recovery/resume.h"
#include "core/recovery/suspension.h"
#include "sim/pawl/render.h"
#include "sim/pawl/restore/checks.h"
#include "sim/pawl/restore/regroup_check.h"
#include "sim/pawl/store/idempotency_records.h"
#include "sim/pawl/store/oracle.h"
#include "sim/pawl/store/replays.h"
#include "sim/pawl/store/roots.h"

namespace pawl::sim {
namespace {

/// How many of the clients' latest writes come again.
constexpr std::size_t kRepeatedWrites = 16;

using Wide = __int128_t;

bool is_beyond(Wide value, Wide other, const machine::SequenceParameters& parameters) {
  return parameters.increment > 0 ? value > other : value < other;
}

bool has_failed_with(const machine::Outcome& outcome, ErrorCode code) {
  return !outcome && outcome.error().code == code;
}

/// Calls `visit` with each step that ran, and its result.
void for_each_result(const machine::Request& request, const machine::Answer& answer, const auto& visit) {
  const auto* done = std::get_if<machine::Transacted>(&answer);
  if (done == nullptr) return visit(request.operation, answer);
  const auto steps = steps_of(std::get<machine::Transaction>(request.operation), done->branch);
  for (std::size_t at = 0; at < std::min(steps.size(), done->answers.size()); ++at)
    visit(steps[at], done->answers[at]);
}

class ServiceCheck {
 public:
  ServiceCheck(const Rebuilt& rebuilt, RestoredNode& node, PawlSession& me)
      : rebuilt_(rebuilt),
        old_(rebuilt.old.objects.back()),
        node_(node),
        me_(me),
        timestamp_(highest_timestamp(me)),
        is_suspended_(!rebuilt.result.stale.empty()) {
    for (GroupId group; group.value < node.group_count(); group = group.next()) {
      for (const machine::Sequence& it : sequences_in(node.machine(group))) known_sequences_.insert(it.name);
      for (const auto& [name, log] : rebuilt.old.keys.logs())
        if (node.machine(group).keys().has_space(name.first)) known_spaces_.insert(name.first);
    }
    for (GroupId group; group.value < rebuilt.result.states.size(); group = group.next()) {
      for (const machine::Row& row : rebuilt.result.states[group.value].rows)
        if (const auto* lock = std::get_if<machine::Lock>(&row);
            lock != nullptr && rebuilt.lacks_writes(group))
          fenced_leases_[lock->name] = lock->lease;
    }
    for (const CallRecord& call : std::views::reverse(me.chronicle().calls())) {
      const machine::Request* request = call.request();
      if (request != nullptr && call.is_ok() && latest_.size() < kRepeatedWrites && is_durable_write(call))
        latest_.push_back(&call);
    }
  }

  std::string run(const std::function<void()>& disturb) {
    finish_imports();
    check_scans();
    check_history();
    check_old_holders();
    check_grants();
    disturb();
    for (const CallRecord* call : latest_) check_retry(*call);
    for (const machine::Sequence& it : sequences_in(old_))
      if (!it.parameters.cycle) check_sequence(it);
    send_latest_writes();
    if (is_suspended_) {
      for (const char* it : recovery::kSuspensions) resume(it);
      is_suspended_ = false;
      send_latest_writes();
    }
    return fault_;
  }

 private:
  static bool is_durable_write(const CallRecord& call) {
    const machine::Request& request = *call.request();
    if (std::holds_alternative<machine::CommitOperation>(request.operation) || store::is_ephemeral(request))
      return false;
    bool writes = false;
    for_each_result(request, **call.outcome, [&](const auto& step, const auto& result) {
      const auto* operation = std::get_if<machine::StoreOperation>(&step);
      writes = writes || (operation != nullptr ? store::writes(*operation)
                                               : std::holds_alternative<machine::Reserved>(result));
    });
    return writes || !std::holds_alternative<machine::Transaction>(request.operation);
  }

  void fail(const char* what, const node::Ask& ask, const machine::Outcome& outcome) {
    if (fault_.empty()) fault_ = fmt::format("{}: {} got {}", what, to_text(ask), to_text(outcome));
  }

  bool chance(const char* label, std::uint64_t percent) {
    return me_.choices().chance(label, percent * 10'000);
  }

  /// Every response goes through check_counters().
  machine::Outcome send(const machine::Request& request) {
    machine::Outcome outcome = node_.ask(request);
    if (has_failed_with(outcome, ErrorCode::TimedOut))
      fail("the new cluster does not serve", request, outcome);
    if (!outcome) return outcome;
    for_each_result(request, *outcome, [&](const auto& step, const auto& result) {
      if (const char* what = check_counters(step, result)) fail(what, request, outcome);
    });
    return outcome;
  }
  machine::Outcome send(machine::Operation operation) {
    return send(machine::Request{std::nullopt, std::move(operation)});
  }

  void resume(const char* suspension) {
    const machine::Request request{
        std::nullopt, store::operation({store::DeleteKeyRequest{recovery::kSuspensionSpace, suspension}})};
    if (const machine::Outcome outcome = send(request); !outcome)
      fail("a suspension cannot be ended", request, outcome);
  }

  bool was_issued(const std::string& name, std::uint64_t number) const {
    return number <= old_.counters.of(name).issued;
  }

  /// Null if nothing is wrong.
  const char* check_counters(const auto& step, const auto& result) const {
    const auto* reserved = std::get_if<machine::Reserved>(&result);
    if (reserved != nullptr && reserved->incarnation != 0 &&
        was_issued(std::get<machine::SequenceReserve>(step).name, reserved->revision))
      return "a sequence's revision is repeated";
    if (is_suspended_ && store::reply_as<store::AppendStreamReply>(result) != nullptr)
      return "a stream reuses offsets before it is resumed";
    const auto* set = store::request_as<store::SetKeyRequest>(step);
    const auto* written = store::reply_as<store::WriteReply>(result);
    if (set == nullptr || written == nullptr || !written->applied || written->timestamp == 0) return nullptr;
    // A key whose time has passed is not written.
    if (set->expire_at_ms != 0) {
      const machine::Outcome read = node_.ask(machine::Query(store::operation(
          {store::GetKeyRequest{set->space, written->key.empty() ? set->key : written->key}})));
      const auto* found = read ? store::reply_as<store::GetKeyReply>(*read) : nullptr;
      if (found == nullptr || !found->entry) return nullptr;
    }
    if (is_suspended_ && set->sequential && set->min_number == 0)
      return "a sequential key reuses numbers before it is resumed";
    if (rebuilt_.result.counter_base && written->timestamp <= timestamp_) return "a timestamp is repeated";
    const bool may_start_over = !is_suspended_ && !known_spaces_.contains(set->space);
    if (!store::spans_groups(set->space) && !may_start_over &&
        written->revision <= rebuilt_.old.keys.revision(set->space))
      return "a space's revision is repeated";
    return nullptr;
  }

  /// A half-imported space stays closed until the operator ends its import.
  void finish_imports() {
    for (const std::string space : {"a", "b"}) {
      const commit::SpaceHead head =
          node_.machine(model::group_of_name(space, node_.group_count())).keys().space(space).head();
      if (head.import_step == 0) continue;
      const machine::Query scan = store::operation({store::ScanKeysRequest{space}});
      if (const machine::Outcome outcome = node_.ask(scan); !has_failed_with(outcome, ErrorCode::Unsupported))
        return fail("a half-imported space can be read", scan, outcome);
      const machine::Request finish{{},
                                    store::operation({store::ImportRequest{
                                        .space = space,
                                        .step = head.import_step,
                                        .finish_at = std::max(head.revision, head.import_highest)}})};
      if (const machine::Outcome outcome = node_.ask(finish); !outcome)
        return fail("an import cannot be finished", finish, outcome);
    }
  }

  /// Clients find each key, whichever group stores it. Those with a lifetime may end meanwhile.
  void check_scans() {
    for (const std::string& space : known_spaces_) {
      std::set<std::string> stored;
      for (GroupId group; group.value < node_.group_count(); group = group.next())
        node_.machine(group).keys().space(space).for_each_live({}, [&](const store::VersionPtr& it) {
          if (!it->has_lifetime()) stored.emplace(it->key());
          return true;
        });
      for (store::ScanKeysRequest scan{.space = space, .limit = 10'000};;) {
        const machine::Query query = store::operation({scan});
        const machine::Outcome outcome = node_.ask(query);
        if (!outcome) return fail("a scan fails", query, outcome);
        const auto& page = *store::reply_as<store::ScanKeysReply>(*outcome);
        for (const store::KeyValue& it : page.entries) stored.erase(it.key);
        scan.start = page.next;
        if (!page.next.empty()) continue;
        // A deletion that was restored in a group's queue may have run before the scan.
        const auto is_still_stored = [&](const std::string& key) {
          for (GroupId group; group.value < node_.group_count(); group = group.next())
            if (node_.machine(group).keys().find(space, key) != nullptr) return true;
          return false;
        };
        if (std::ranges::any_of(stored, is_still_stored)) fail("a scan misses a key", query, outcome);
        break;
      }
    }
  }

  /// A watcher of the old cluster must not continue as if it had missed nothing.
  void check_history() {
    for (const std::string& space : known_spaces_) {
      if (rebuilt_.result.stale.empty() || store::spans_groups(space)) continue;
      const machine::Query poll = store::operation(
          {store::ReadEventsRequest{.space = space, .revision = rebuilt_.old.keys.revision(space)}});
      if (const machine::Outcome outcome = node_.ask(poll); !has_failed_with(outcome, ErrorCode::Compacted))
        fail("a watch continues across lost writes", poll, outcome);
    }
  }

  void check_old_holders() {
    for (const auto& [lock, holds] : old_.locks.claims()) {
      if (!rebuilt_.lacks_writes(rebuilt_.group_of(lock.name))) continue;
      PAWL_SOMETIMES("restore.old-holder-renews");
      const machine::Request renew{
          std::nullopt, machine::LockRenew{lock.name, lock.token, std::max(lock.lease, kLeaseMin)}};
      if (const machine::Outcome outcome = send(renew); outcome)
        fail("an old holder is not fenced", renew, outcome);
    }
  }

  /// By lock: how long its holder may count on what the old cluster told it, if the new cluster starts as
  /// soon as the data has been taken.
  std::map<std::string, Duration> promised_leases() const {
    std::map<std::string, Duration> leases;
    for (const auto& [name, until] : me_.store_oracle().leases().promised_until(rebuilt_.complete_until)) {
      // A recovery may have lost the grant. The operator must then wait.
      const bool is_known = rebuilt_.is_from_backup || !rebuilt_.lacks_writes(rebuilt_.group_of(name));
      if (is_known && until > rebuilt_.taken_until) leases[name] = until - rebuilt_.taken_until;
    }
    return leases;
  }

  /// Each fenced lock is granted in the end, and none while an old holder may count on its lease.
  void check_grants() {
    std::map<std::string, Duration> waiting = promised_leases();
    PAWL_SOMETIMES("restore.old-holder-counts-on-its-lease", !waiting.empty());
    for (const auto& [name, lease] : fenced_leases_) waiting[name] = std::max(waiting[name], lease);
    Duration longest;
    for (const auto& [name, lease] : waiting) longest = std::max(longest, lease);
    // The operator has named the longest lease that any holder counts on, known to the data or not.
    longest = std::max(longest, rebuilt_.options.longest_lease);
    // They are revoked. Only the suspension protects their holders.
    std::erase_if(waiting, [](const auto& it) { return it.first.starts_with(kEtcdLeasePrefix); });
    const bool resumes = is_suspended_ && chance("restore.resumes_locks", 40);
    if (resumes) resume(recovery::kLockGrants);
    for (const auto& [root, counter] : old_.counters.all())
      if (const std::string name = root + "/lock"; machine::validate_name(name, {}))
        waiting.try_emplace(name);
    for (; !waiting.empty() && fault_.empty(); node_.wait(milliseconds(70)))
      std::erase_if(waiting, [&](const auto& it) {
        return try_lock(it.first, is_suspended_ && !resumes ? longest : it.second);
      });
  }

  bool try_lock(const std::string& name, Duration not_before) {
    const machine::Request acquire{std::nullopt, machine::LockAcquire{name, "", kLeaseMin}};
    const machine::Outcome outcome = send(acquire);
    if (!outcome) {
      // The suspension allows for drift.
      const Duration drift =
          machine::with_drift(rebuilt_.options.longest_lease) - rebuilt_.options.longest_lease;
      if (node_.uptime() > not_before + drift + seconds(10)) fail("a lock stays blocked", acquire, outcome);
      return false;
    }
    if (node_.uptime() < not_before) fail("a lock has two holders", acquire, outcome);
    if (was_issued(name, std::get<machine::Locked>(*outcome).lock.token))
      fail("a token is repeated", acquire, outcome);
    return true;
  }

  /// The responses that the restored data stores under the request's idempotency key.
  std::vector<machine::Outcome> stored_responses(const machine::Request& request) const {
    const machine::RequestKey key = machine::asked_by(request).key;
    // A request that goes through a coordinator is on record under another partition key.
    const machine::RequestKey routed = machine::request_key(machine::record_root(request), *request.key);
    std::vector<machine::Outcome> responses;
    for (const recovery::GroupState& state : rebuilt_.result.states)
      for (const machine::Row& row : state.rows)
        if (const auto* it = std::get_if<machine::RememberedRequest>(&row);
            it != nullptr && (it->key == key || it->key == routed))
          responses.emplace_back(it->answer);
    return responses;
  }

  /// If the acknowledged attempt is lost, a survivor's log can hold an earlier one that the old cluster
  /// discarded. Its response is then the stored one.
  bool is_recovered_response(const machine::Request& request, const machine::Outcome& outcome) const {
    return rebuilt_.has_uncommitted_entries && !rebuilt_.result.stale.empty() &&
           std::ranges::count(stored_responses(request), outcome) > 0;
  }

  /// A write that the old cluster acknowledged does not run again under its idempotency key.
  void check_retry(const CallRecord& call) {
    const machine::Request& request = *call.request();
    if (!request.key || store::receipt_of(request.operation) != nullptr) return;
    // Nothing keeps a free-form key from running again once its record is lost or has expired.
    const std::optional<WallTime> dated = model::time_inside(*request.key);
    if (!dated) return;
    // A restore expires the keys up to its own clock's reading, so a later key runs again if it was lost.
    if (*dated > rebuilt_.options.now && !rebuilt_.result.stale.empty() && stored_responses(request).empty())
      return;
    const bool is_regrouped = node_.group_count() != rebuilt_.result.states.size();
    if (is_regrouped && !suits_group_count(request, node_.group_count())) return;
    const machine::Outcome outcome = model::without_marks(node_.ask(request));
    PAWL_SOMETIMES("restore.lost-write-is-retried", has_failed_with(outcome, ErrorCode::KeyExpired));
    if (has_failed_with(outcome, ErrorCode::KeyExpired) || has_failed_with(outcome, ErrorCode::AlreadyDone))
      return;
    if (!model::matches(model::without_marks(*call.outcome), outcome) &&
        !is_recovered_response(request, outcome))
      fail(outcome ? "a retry runs a second time" : "the retry of a write that took effect is refused",
           request, outcome);
  }

  /// Whether the timestamp sequence was already ahead when the data was taken, and has issued few values
  /// since.
  bool counted_on_from_the_data(const machine::Sequence& was) const {
    constexpr std::int64_t kFew = 1'000'000;
    const std::int64_t now = machine::microsecond_of(rebuilt_.options.now);
    return std::ranges::all_of(std::views::iota(rebuilt_.first_serial, rebuilt_.old.serial() + 1),
                               [&](std::uint64_t serial) {
                                 const auto then = rebuilt_.old.objects[serial].sequence({"", was.name});
                                 return then && then->incarnation == was.incarnation && then->current > now &&
                                        was.current - then->current <= kFew;
                               });
  }

  void check_sequence(const machine::Sequence& was) {
    const machine::Request next{std::nullopt,
                                machine::SequenceReserve{was.name, 1, machine::OnMissing::Create}};
    const machine::Outcome outcome = send(next);
    const auto known = last_known_value(rebuilt_.result, was.name);
    if (!outcome) {
      if (has_failed_with(outcome, ErrorCode::Exhausted)) resume_sequence(was, known);
      return;
    }
    const auto& reserved = std::get<machine::Reserved>(*outcome);
    if (!known_sequences_.contains(was.name) && is_suspended_)
      fail("a sequence that the backup does not know starts over", next, outcome);
    const auto skip = rebuilt_.options.skip;
    const bool is_allowed =
        skip && known && Wide{*skip} < (Wide{was.current} - *known) / was.parameters.increment;
    // The data cannot show that the old clocks went ahead only later, or stayed ahead.
    const bool is_ahead_of_clock = was.parameters.follows_clock &&
                                   was.current > machine::microsecond_of(rebuilt_.options.now) &&
                                   !counted_on_from_the_data(was);
    PAWL_SOMETIMES("restore.skip-is-too-short", is_allowed);
    if (reserved.incarnation == was.incarnation && !is_beyond(reserved.first, was.current, was.parameters) &&
        !is_allowed && !is_ahead_of_clock)
      fail("a number is repeated", next, outcome);
  }

  /// As `pawl resume` does. The operator knows what the clients have seen.
  void resume_sequence(const machine::Sequence& was, std::optional<std::int64_t> known) {
    const machine::Outcome found = node_.ask(machine::Query(machine::SequenceGet{was.name}));
    if (has_failed_with(found, ErrorCode::NotFound)) {
      // The new sequence has the default parameters.
      if (was.parameters.increment < 0 || was.current < 0 || was.current == INT64_MAX) return;
      return expect_next(recovery::create_at(was.name, was.current + 1), was.name, was.current + 1);
    }
    if (!found || !known) return;
    // The backup can hold an earlier sequence of that name, with other parameters.
    const machine::Sequence& sequence = std::get<machine::Found>(*found).sequence;
    const machine::SequenceParameters& parameters = sequence.parameters;
    const store::Version* mark_key =
        node_.machine(kFirstGroup).keys().find(recovery::kSuspensionSpace, recovery::kKnownSequences);
    const std::uint64_t mark = mark_key == nullptr ? 0 : recovery::parse_mark(mark_key->view());
    if (const auto repeat = recovery::resume_at(sequence, mark, *known))
      fail("a sequence resumes at a known number", machine::Request{std::nullopt, *repeat}, found);
    if (recovery::is_suspended(sequence, mark) && rebuilt_.result.level >= kSequenceGuardLevel) {
      const machine::Request back{
          std::nullopt,
          machine::Transaction{{machine::SequenceStands{was.name, sequence.incarnation, sequence.revision}},
                               {machine::SequenceAlter{.name = was.name, .restart = *known}}}};
      if (const machine::Outcome outcome = node_.ask(back))
        return fail("a suspended sequence restarts at a known number", back, outcome);
    }
    const Wide skipped = std::max<Wide>((Wide{was.current} - *known) / parameters.increment, 0);
    const Wide wanted = *known + (skipped + 1) * parameters.increment;
    if (rebuilt_.options.skip || wanted > parameters.max.value_or(INT64_MAX) ||
        wanted < parameters.min.value_or(INT64_MIN))
      return;
    const auto next = static_cast<std::int64_t>(wanted);
    PAWL_SOMETIMES("restore.descending-sequence-is-resumed", parameters.increment < 0);
    if (chance("restore.resumes_with_skip", 50)) {
      const auto value = recovery::value_after_skip(sequence, static_cast<std::uint64_t>(skipped));
      return expect_next(recovery::restart_of(sequence, value.value_or(0)), was.name, next);
    }
    const auto planned = recovery::resume_at(sequence, mark, next);
    if (!planned)
      return fail("a sequence cannot be resumed", machine::Query(machine::SequenceGet{was.name}), found);
    expect_next(*planned, was.name, next);
  }

  void expect_next(const machine::Transaction& resumption, const std::string& name, std::int64_t value) {
    // The sequence may expire at any time.
    if (has_failed_with(send(resumption), ErrorCode::Conflict)) return;
    PAWL_SOMETIMES("restore.sequence-is-resumed");
    const machine::Request next{std::nullopt, machine::SequenceReserve{name}};
    const machine::Outcome outcome = send(next);
    if (outcome ? std::get<machine::Reserved>(*outcome).first != value
                : !has_failed_with(outcome, ErrorCode::NotFound))
      fail("a resumed sequence does not continue at the chosen number", next, outcome);
  }

  void send_latest_writes() {
    for (const CallRecord* call : latest_) std::ignore = send(call->request()->operation);
  }

  const Rebuilt& rebuilt_;
  const model::Objects& old_;
  RestoredNode& node_;
  PawlSession& me_;
  std::uint64_t timestamp_;
  /// New sequences and spaces, sequential keys and streams.
  bool is_suspended_;
  // At the new cluster's start.
  std::set<std::string> known_sequences_;
  std::set<std::string> known_spaces_;
  std::map<std::string, Duration> fenced_leases_;
  std::vector<const CallRecord*> latest_;
  std::string fault_;
};

}  // namespace

std::string check_service(const Rebuilt& rebuilt, RestoredNode& node, PawlSession& me,
                          const std::function<void()>& disturb) {
  return ServiceCheck(rebuilt, node, me).run(disturb);
}

std::uint64_t highest_timestamp(const PawlSession& me) {
  const SerialOrder& order = me.store_oracle().order();
  std::uint64_t highest = order.state().objects.back().timestamp;
  for (GroupId group; group.value < me.run().options.groups; group = group.next())
    highest = std::max(highest, order.replay(group).machine().keys().clock());
  return highest;
}

}  // namespace pawl::sim
