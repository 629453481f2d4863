#include "sim/pawl/site/machine.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "sim/pawl/site/site.h"

namespace pawl::sim {
namespace {

constexpr Duration kRestartsAfter = milliseconds(100);
constexpr Duration kInitPause = milliseconds(50);

/// No two folders and no two processes of a run have the same.
std::uint64_t number_of(const Boot<Site>& boot) { return mix(boot.life << 8U | boot.host.value) | 1U; }

node::Options options_of(const Boot<Site>& boot) {
  node::Options options;
  options.life = number_of(boot);
  options.raft.may_be_old = boot.image.known && boot.image.place != boot.host;
  options.is_copy = options.raft.may_be_old;
  options.raft.compaction_keep = static_cast<std::uint64_t>(boot.plan.knob("compaction_keep"));
  options.rows_bytes = 0;
  if (boot.image.known) options.stored_nodes = identity::nodes_in(boot.image.known->addresses);
  return options;
}

}  // namespace

Machine::Machine(const Boot<Site>& boot, Choices& choices)
    : plan_(&boot.plan),
      host_(boot.host),
      start_(draw_start(boot.plan, boot.host, boot.life, boot.image, choices)),
      outgoing_(boot.life),
      kept_(boot.image.known),
      options_(options_of(boot)),
      boots_(boot.image.groups.boot()) {
  if (start_.patience) looked_at_ = boot.now.monotonic + *start_.patience;
  if (!start_.line) return;
  const identity::CommandLine& line = *start_.line;
  auto known = kept_ ? identity::later_start(line, *kept_) : identity::first_start(line, number_of(boot));
  PAWL_SOMETIMES("site.start-is-refused", !known);
  if (!known) {
    refusal_ = known.error();
    return;
  }
  draw_version(boot, choices);
  const wire::Greeting own{.grpc_address = {},
                           .resp_address = {},
                           .birth = {},
                           .life = options_.life,
                           .levels = {.supported = version_}};
  others_.emplace(identity::Membership(*std::move(known), identity::Bootstrap::AfterInit), own, line.groups);
  // Links here call ten times as often as real ones.
  if (const auto time = others_->listening())
    listens_until_ = boot.now.monotonic + nanoseconds(time->ns / 10);
  if (const auto delay = draw_init_delay(host_, choices)) init_at_ = boot.now.monotonic + *delay;
}

/// An old version starts only on a directory that it can open, and the operator soon replaces it.
void Machine::draw_version(const Boot<Site>& boot, Choices& choices) {
  const auto percent = static_cast<std::uint64_t>(plan_->knob("old_version_percent"));
  if (percent == 0) return;
  const Duration delay = milliseconds(static_cast<std::int64_t>(choices.choose("operator.upgrade_ms", 1500)));
  const bool can_be_old = boot.life % 2 == 1 && (!kept_ || kept_->level == kOldestLevel);
  if (can_be_old && choices.chance("operator.old_version", percent * 10'000)) {
    version_ = kOldestLevel;
    looked_at_ = boot.now.monotonic + delay;
  } else {
    options_.large_cluster_replicas = node::kLargeClusterReplicas;
    finalize_at_ = boot.now.monotonic + delay;
  }
}

void Machine::time_listening(Instant now) {
  if (now < listens_until_) return;
  listens_until_ = kNever;
  others_->end_listening();
  has_followed_ = true;
}

/// As `pawl init` does, the operator repeats the order until no node waits for it. It is never forced.
void Machine::initialize(Instant now) {
  if (now < init_at_) return;
  init_at_ = others_->awaits_init() ? now + kInitPause : kNever;
  if (others_->initialize(false, fmt::format("admin-{}", host_.value))) has_followed_ = was_ordered_ = true;
}

void Machine::finalize_upgrade(Instant now) {
  const raft::Raft& first = node_->group(kFirstGroup).raft();
  if (now >= finalize_at_ && first.is_leader() && others_->begin_finalization(first.members())) {
    finalize_at_ = kNever;
    has_followed_ = true;
  }
  if (auto target = others_->continue_finalization(first)) {
    inputs_.emplace_back(node::ChangeMembers{*std::move(target)});
    has_followed_ = true;
  }
}

std::optional<Exit> Machine::exit() const {
  if ((!refusal_ && !is_stopped_) || awaited_write_ != 0) return std::nullopt;
  // He does as pawld advises.
  const bool is_of_no_use = refusal_ == identity::Refusal::Removed || is_left_behind();
  return Exit{.down = kRestartsAfter, .needs_new_folder = is_spare() || is_of_no_use};
}

bool Machine::is_left_behind() const {
  return options_.raft.may_be_old && start_.mistake.empty() && others_ &&
         others_->membership().is_left_behind();
}

Effects<Site> Machine::step(Now now, std::vector<Input<Site>>&& inputs, Choices& choices) {
  Effects<Site> effects;
  for (Input<Site>& input : inputs) {
    const auto* written = std::get_if<Written>(&input);
    if (written != nullptr && written->number >= awaited_write_) awaited_write_ = 0;
    unread_.push_back(std::move(input));
  }
  if (awaited_write_ != 0) return effects;
  const auto send = [&](std::vector<Addressed>&& packets) {
    for (Addressed& it : packets) effects.send.push_back({it.to, std::move(it.packet)});
  };
  send(std::exchange(unsent_, {}));
  for (Input<Site>& input : std::exchange(unread_, {})) take(std::move(input), now.monotonic, effects);
  if (now.monotonic >= looked_at_) {
    looked_at_ = kNever;
    const bool is_member = others_ && others_->membership().was_member();
    is_stopped_ =
        version_ == kOldestLevel || is_spare() || is_left_behind() || (!start_.mistake.empty() && !is_member);
  }
  effects.wake_at = looked_at_;
  if (!others_ || refusal_) return effects;

  incoming_.end_silent_ones(now.monotonic, *others_);
  time_listening(now.monotonic);
  initialize(now.monotonic);
  refusal_ = others_->refusal();
  if (!node_ && !refusal_ && others_->membership().has_begun()) begin(now, choices);
  node::NodeEffects did = node_ && !refusal_ ? step_node(now, choices) : node::NodeEffects{};
  if (const bool has_news = incoming_.take_news(); std::exchange(has_followed_, false) || has_news)
    outgoing_.follow(*others_, *plan_);
  write(std::move(did.write), effects);
  if (!refusal_) unsent_ = outgoing_.send(std::move(did.send), now.monotonic, *others_);
  if (awaited_write_ == 0) send(std::exchange(unsent_, {}));
  for (const node::ReadRows& it : did.read) effects.lookup.push_back({it.part, it});
  for (node::ClientReply& it : did.reply)
    effects.answer.emplace_back(RequestId{it.client.value}, std::move(it.outcome));
  if (!refusal_)
    effects.wake_at = std::min({looked_at_, listens_until_, init_at_, outgoing_.wake_at(), did.wake_at});
  return effects;
}

void Machine::take(Input<Site>&& input, Instant now, Effects<Site>& effects) {
  const auto received = [&](Received<Site>& it) {
    if (!others_) return;
    if (auto said = incoming_.take(it.from, std::move(it.message), now, *others_))
      inputs_.emplace_back(*std::move(said));
  };
  const auto requested = [&](Requested<Site>& it) {
    if (node_) {
      inputs_.emplace_back(
          node::FromClient{ClientRef{it.request.value}, std::move(it.content), node::WhenNotLeader::Forward});
    } else {
      effects.answer.emplace_back(
          it.request, std::unexpected(Error{ErrorCode::NotLeader, "this node is not part of a cluster"}));
    }
  };
  const auto written = [&](Written& it) {
    PersistSeq durable;
    for (; !writes_.empty() && writes_.front().first <= it.number; writes_.pop_front())
      durable = writes_.front().second;
    if (durable == PersistSeq{}) return;
    rows_.tell(durable, inputs_);
    inputs_.emplace_back(node::Persisted{durable});
  };
  const auto hung_up = [&](HungUp& it) {
    if (!others_) return;
    const NodeId gone = outgoing_.node_at(it.peer);
    if (node_ && gone != kNobody) inputs_.emplace_back(node::PeerGone{others_->member_at(gone)});
    incoming_.hang_up(it.peer, *others_);
  };
  std::visit(Overloaded{received, requested, written, hung_up,
                        [&](LookedUp<Site>& it) { inputs_.emplace_back(std::move(it.found)); },
                        [&](Room& it) { inputs_.emplace_back(node::DiskRoom{it.bytes}); },
                        [&](Leave&) { inputs_.emplace_back(node::Retire{}); }, [](GaveUp&) {}, [](Woken&) {}},
             input);
}

void Machine::begin(Now now, Choices& choices) {
  const identity::Membership& membership = others_->membership();
  options_.groups = membership.known().groups;
  options_.raft.self = membership.own_member();
  options_.raft.members = membership.founders();
  node_.emplace(options_, std::move(boots_), now, choices);
  others_->require_level(node_->highest_level());
}

node::NodeEffects Machine::step_node(Now now, Choices& choices) {
  finalize_upgrade(now.monotonic);
  if (inputs_.empty() && now.monotonic < node_wakes_at_) {
    node::NodeEffects nothing;
    nothing.wake_at = node_wakes_at_;
    return nothing;
  }
  if (inputs_.empty()) inputs_.emplace_back(node::TimerFired{});
  for (const NodeId guest : others_->newcomers()) inputs_.emplace_back(node::GuestHeard{guest});
  node::NodeEffects did = node_->step(now, std::exchange(inputs_, {}), choices);
  node_wakes_at_ = did.wake_at;
  const raft::Raft& raft = node_->group(kFirstGroup).raft();
  if (raft.members() != followed_.first || raft.proven_members().members != followed_.second) {
    followed_ = {raft.members(), raft.proven_members().members};
    others_->follow(raft.members(), raft.proven_members());
    has_followed_ = true;
  }
  return did;
}

void Machine::write(node::NodeWrite&& wanted, Effects<Site>& effects) {
  const identity::KnownCluster& known = others_->membership().known();
  const bool is_news = kept_ != known;
  if (!is_news && wanted.parts.empty()) return;
  ++last_write_;
  SiteWrite write{.place = !kept_ || wanted.is_current ? host_ : kNoHost};
  if (is_news) {
    write.known = kept_ = known;
    awaited_write_ = last_write_;
  }
  if (!wanted.parts.empty()) writes_.emplace_back(last_write_, wanted.seq);
  rows_.note(wanted);
  const bool is_urgent = is_news || wanted.must_sync;
  write.node = std::move(wanted);
  effects.write.emplace(last_write_, is_urgent, std::move(write));
}

}  // namespace pawl::sim
