#include "real/auth/policy_feed.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

#include "core/machine/store/key_table.h"
#include "core/node/command.h"
#include "real/auth/edits.h"
#include "real/base/clock.h"

namespace pawl::real::auth {
namespace {

constexpr Duration kPolicyLease = seconds(4);
constexpr Duration kProbeInterval = seconds(1);
constexpr Duration kProbeTimeout = milliseconds(200);
constexpr Duration kRetryInterval = milliseconds(50);

bool has_caught_up(const Host& host) {
  const raft::Raft& raft = host.raft();
  const raft::Status status = raft.status();
  if (host.group(kFirstGroup).applied() < status.commit) return false;
  if (status.leader == kNobody || raft.is_hollow() || raft.term_at(status.commit) != status.term)
    return false;
  const auto* follower = std::get_if<raft::Follower>(raft.view().role);
  // A leader that has sent only parts of a snapshot has announced no commit index.
  return follower == nullptr ||
         (follower->leader_commit > LogIndex{} && status.commit >= follower->leader_commit);
}

bool enables_policy(const machine::Request& request) {
  const auto* transaction = std::get_if<machine::Transaction>(&request.operation);
  if (transaction == nullptr || transaction->steps.empty()) return false;
  const auto* set = store::request_as<store::SetKeyRequest>(transaction->steps.front());
  return set != nullptr && set->space == kPolicySpace && set->key == kEnabledRecord;
}

LogIndex last_unapplied_enable(const raft::Raft& raft) {
  LogIndex last;
  for (LogIndex index = raft.status().commit.next(); index <= raft.last_index(); index = index.next()) {
    const raft::Entry* entry = raft.entry_at(index);
    if (entry != nullptr && entry->command &&
        std::ranges::any_of(entry->command->requests.others(), enables_policy))
      last = index;
  }
  return last;
}

Records records_in(const store::Space& space) {
  Records records;
  space.for_each({}, [&](const store::VersionPtr& version) {
    if (store::if_live(version.get()) != nullptr) records.emplace(version->key(), version->view());
    return true;
  });
  return records;
}

void apply_edits(const machine::Request& request, Records& records) {
  const auto* transaction = std::get_if<machine::Transaction>(&request.operation);
  if (transaction == nullptr) return;
  for (const machine::Step& step : transaction->steps) {
    const auto* set = store::request_as<store::SetKeyRequest>(step);
    const auto* deletion = store::request_as<store::DeleteKeyRequest>(step);
    if (set != nullptr && set->space == kPolicySpace) records[set->key] = set->value.view();
    if (deletion != nullptr && deletion->space == kPolicySpace) records.erase(deletion->key);
  }
}

/// The users as of the entry that enables access control. Nodes that wait for `pawl init --force` apply no
/// entry, and would otherwise know no administrator. Revision 0 keeps this policy from being confirmed.
Policy policy_as_of(const Host& host, LogIndex enable) {
  if (enable == LogIndex{}) return {.is_enabled = true};
  Records records = records_in(host.group(kFirstGroup).machine().keys().space(kPolicySpace));
  for (LogIndex index = host.raft().status().commit.next(); index <= enable; index = index.next()) {
    const raft::Entry* entry = host.raft().entry_at(index);
    if (entry == nullptr || !entry->command) continue;
    for (const machine::Request& request : entry->command->requests.others()) apply_edits(request, records);
  }
  Policy policy = derive_policy(std::move(records), 0);
  policy.is_enabled = true;
  return policy;
}

}  // namespace

PolicyFeed::PolicyFeed(Host& host, Access& access, const identity::KnownCluster& known,
                       const std::string& data_directory, const Log& log)
    : host_(host),
      access_(access),
      known_(known),
      log_(log),
      policy_(std::make_shared<const Policy>(policy_as_of(host, last_unapplied_enable(host.raft())))),
      unapplied_enable_(last_unapplied_enable(host.raft())) {
  access_.audit().open(log);
  if (!data_directory.empty()) load_recovery_token(data_directory + "/recovery-token");
  reload();
  access_.publish(policy_, valid_until_);
  host.add(*this);
}

void PolicyFeed::load_recovery_token(const std::string& path) {
  constexpr std::size_t kTokenBytesMin = 32;
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) return;
  std::string token;
  std::ifstream(path) >> token;
  if (token.size() < kTokenBytesMin)
    return log_.error(
        "recovery token ignored: the file must be readable and hold at least 32 characters path={}", path);
  access_.set_recovery_token(token);
  log_.warn("recovery token grants admin rights: delete the file and restart after use path={}", path);
}

bool PolicyFeed::reload() {
  // Until then the initial policy stays, which is never current.
  if (host_.group(kFirstGroup).applied() < unapplied_enable_ && !has_caught_up(host_)) return false;
  unapplied_enable_ = {};
  const store::Space& space = host_.group(kFirstGroup).machine().keys().space(kPolicySpace);
  if (space.head().revision == policy_->revision) return false;
  policy_ = std::make_shared<const Policy>(derive_policy(records_in(space), space.head().revision));
  if (!policy_->records.empty())
    log_.info("access policy loaded enabled={} users={} revision={}", policy_->is_enabled,
              policy_->users.size(), policy_->revision);
  return true;
}

bool PolicyFeed::is_member() const { return host_.raft().members().is_member(host_.raft().options().self); }

bool PolicyFeed::trusts_disabled_policy() const {
  if (is_current_ || is_confirmed()) return true;
  // A follower may have caught up only with old messages that were queued for it, so it needs the probe.
  return host_.raft().is_leader() && has_caught_up(host_);
}

void PolicyFeed::before_step() {
  // The process may have been suspended since the last turn.
  if (is_current_ && !access_.is_current()) after_step(read_monotonic());
}

bool PolicyFeed::lacks_first_admin() const {
  return !known_.first_admin.empty() && !host_.group(kFirstGroup).machine().keys().has_space(kPolicySpace);
}

/// Every node proposes it, because the leader may be of a release that does not. The first proposal wins.
void PolicyFeed::propose_first_admin(Instant now) {
  if (now < next_proposal_ || !has_caught_up(host_)) return;
  next_proposal_ = now + kProbeTimeout;
  if (auto request = first_policy(known_.first_admin))
    host_.submit(*std::move(request), node::WhenNotLeader::Forward, now + kProbeInterval, nullptr,
                 [](const Answered&) {});
}

void PolicyFeed::after_step(Instant now) {
  const bool has_changed = reload();
  if (lacks_first_admin()) {
    valid_until_ = {};
    propose_first_admin(now);
  } else if (policy_->is_enabled) {
    if (valid_until_ == kNever) valid_until_ = has_caught_up(host_) ? now + kPolicyLease : now;
    if (is_confirmed()) valid_until_ = std::max(valid_until_, confirmation_->at + kPolicyLease);
  } else if (valid_until_ != kNever) {
    valid_until_ = trusts_disabled_policy() ? kNever : Instant{};
  } else if (!has_changed) {
    return;
  }
  if (valid_until_ != kNever) probe_if_due(now);
  const bool was_current = std::exchange(is_current_, now < valid_until_);
  if (has_changed || was_current != is_current_) {
    access_.publish(policy_, valid_until_);
  } else {
    access_.extend(valid_until_);
  }
  if (was_current && !is_current_)
    log_.warn("access policy is unconfirmed: refusing requests until group 0 is reachable");
  if (!is_current_) return limit_waits(now);
  leaderless_since_ = kNever;
  access_.release_held(kNever);
  wake_at_ =
      policy_->is_enabled ? std::min(valid_until_, std::max(next_probe_, now + kRetryInterval)) : kNever;
}

void PolicyFeed::probe_if_due(Instant now) {
  if (now < next_probe_ || host_.raft().leader() == kNobody) return;
  next_probe_ = now + kProbeTimeout;
  host_.ask_unmetered({this, static_cast<std::uint64_t>(now.ns)},
                      store::operation({store::GetSpaceRequest{.space = std::string(kPolicySpace)}}));
}

void PolicyFeed::answered(std::uint64_t token, machine::Outcome&& outcome, NodeId /*leader*/) {
  const Instant sent_at{static_cast<std::int64_t>(token)};
  if (confirmation_ && confirmation_->at > sent_at) return;
  const auto* space = outcome ? store::reply_as<store::SpaceReply>(*outcome) : nullptr;
  if (space != nullptr) confirmation_ = Confirmation{space->revision, sent_at};
  next_probe_ = space != nullptr ? sent_at + kProbeInterval : read_monotonic() + kRetryInterval;
}

/// Requests wait about as long as they would inside the node for a leader.
void PolicyFeed::limit_waits(Instant now) {
  const bool is_bootstrapping = host_.awaits_level();
  const bool has_leader = host_.raft().leader() != kNobody;
  leaderless_since_ = has_leader || !is_member() ? kNever : std::min(leaderless_since_, now);
  if (is_bootstrapping || has_leader) {
    access_.set_holding(Holding::All);
    if (!is_bootstrapping) access_.release_held(Instant{now.ns - host_.leader_wait().ns});
  } else if (is_member() && now < leaderless_since_ + host_.leader_wait()) {
    access_.set_holding(Holding::Forwarded);
  } else {
    access_.set_holding(Holding::None);
    access_.release_held(kNever);
  }
  wake_at_ = now + kRetryInterval;
}

}  // namespace pawl::real::auth
