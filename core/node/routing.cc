// Which group an input is meant for. Nothing else in the core or in a host decides that.

#include <algorithm>
#include <utility>

#include "core/base/groups.h"
#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/roots.h"
#include "core/machine/slot.h"
#include "core/machine/store/operations.h"
#include "core/node/commit/coordinator.h"
#include "core/node/node.h"

namespace pawl::node {
namespace {

bool needs_one_group(const machine::Request& request) {
  const auto* transaction = std::get_if<machine::Transaction>(&request.operation);
  return transaction != nullptr && store::has_several_revisions(*transaction);
}

/// A lock ends with its session in one entry, so both need the same partition key.
bool may_span_roots(const machine::Request& request) {
  return std::visit([]<class T>(const T&) { return !machine::kChangesLocks<T>; }, request.operation);
}

}  // namespace

/// Where there is one group, which gets it as it is.
void Node::overhear(const Input& input, Work& work) {
  const Instant now = work.now.monotonic;
  if (const auto* arriving = std::get_if<BytesArriving>(&input)) take(*arriving, work);
  if (const auto* gone = std::get_if<PeerGone>(&input)) liveness_.lose(gone->peer);
  const auto* mail = std::get_if<FromPeer>(&input);
  if (mail == nullptr) return;
  for (const PeerMessage& message : mail->messages)
    if (const auto* pulse = std::get_if<Pulse>(&message)) hear(mail->from, now, *pulse);
}

void Node::route(Input& input, Work& work) {
  std::visit(Overloaded{[&](FromPeer& it) { route(it, work); }, [&](FromClient& it) { route(it, work); },
                        [&](Persisted& it) { take(it, work.now.monotonic); }, [&](DiskRoom& it) { take(it); },
                        [&](PeerGone& it) { take(it); }, [&](Retire& it) { take(it); }, [](TimerFired&) {},
                        [&](ConfirmCopy& it) { take(it); }, [&](BytesArriving& it) { take(it, work); },
                        [&](RowsPersisted& it) {
                          places_[it.group.value].inputs.emplace_back(it);
                          leave_for_later(it.group);
                        },
                        [&](RowsRead& it) { give(it.group, std::move(input)); },
                        [&](ValuesRead& it) { give(it.group, std::move(input)); },
                        [&](auto&) { give(kFirstGroup, std::move(input)); }},
             input);
}

void Node::route(FromPeer& input, Work& work) {
  GroupId group;
  FromPeer part{input.from, {}};
  const auto hand_on = [&] {
    if (!part.messages.empty()) give(group, std::exchange(part, FromPeer{input.from, {}}));
  };
  const auto is_about = [](const PeerMessage& it) { return std::holds_alternative<About>(it); };
  for (auto it = input.messages.begin(); it != input.messages.end(); ++it) {
    PeerMessage& message = *it;
    if (const auto* pulse = std::get_if<Pulse>(&message)) {
      hear(input.from, work.now.monotonic, *pulse);
    } else if (const auto* reading = std::get_if<ClockReading>(&message)) {
      clocks_.heard(input.from, work.now.monotonic, *reading);
    } else if (const auto* round = std::get_if<ReadRound>(&message)) {
      route(input.from, *round, work);
    } else if (const auto* about = std::get_if<About>(&message)) {
      hand_on();
      // Of one that there is not, group 0 says what is to be said.
      if (about->group.value >= places_.size()) return give(kFirstGroup, FromPeer{input.from, {*about}});
      group = about->group;
    } else {
      if (std::holds_alternative<ForwardedRequest>(message))
        count_request(group, input.from, work.now.monotonic);
      if (part.messages.empty())
        part.messages.reserve(
            static_cast<std::size_t>(std::find_if(it, input.messages.end(), is_about) - it));
      part.messages.push_back(std::move(message));
    }
  }
  hand_on();
}

/// A group takes a step only if it has to wait for something, or has waited.
void Node::route(NodeId from, const ReadRound& round, Work& work) {
  const Instant now = work.now.monotonic;
  const auto exists = [&](const auto& it) { return it.group.value < places_.size(); };
  const auto pass_on = [&](GroupId id, ReadRound part) {
    FromPeer input{from, {}};
    input.messages.emplace_back(std::move(part));
    give(id, std::move(input));
  };
  for (const TermCheck& it : round.term_requests)
    if (exists(it)) answer_term_check(raft_of(it.group), from, it, work.read_mail);
  for (const TermCheck& it : round.term_responses)
    if (exists(it) && group(it.group).awaits_confirmation()) pass_on(it.group, {.term_responses = {it}});
  for (const IndexResponse& it : round.index_responses)
    if (exists(it)) pass_on(it.group, {.index_responses = {it}});
  for (const IndexRequest& it : round.index_requests) {
    if (!exists(it)) continue;
    count_request(it.group, from, now);
    if (!places_[it.group.value].group.answer_index_request(now, from, it, work.read_mail))
      pass_on(it.group, {.index_requests = {it}});
  }
}

std::optional<GroupId> Node::group_for(const Ask& content) const {
  const auto* request = std::get_if<machine::Request>(&content);
  if (request != nullptr && !may_span_roots(*request) && !machine::common_root(*request)) return std::nullopt;
  if (request == nullptr && Coordinator::is_historical(content)) return std::nullopt;
  // The coordinator gives its own Prepares to the groups directly, so this is the barrier of a backup.
  if (request != nullptr && commit::request_as<commit::Prepare>(*request) != nullptr) return std::nullopt;
  return std::visit([&](const auto& it) { return commit::group_of(it, places_.size()); }, content);
}

void Node::pass_on_coordinator_output(Work& work) {
  Coordinator::Output output = coordinator_->take_output();
  for (auto& [group, request] : output.requests) give(group, std::move(request));
  for (ClientReply& reply : output.replies) work.effects.reply.push_back(std::move(reply));
}

void Node::route(FromClient& input, Work& work) {
  if (const auto target = group_for(input.content)) {
    const GroupId group = *target;
    if (input.when_not_leader == WhenNotLeader::Forward || places_[group.value].leads)
      count_request(group, options_.raft.self, work.now.monotonic);
    places_[group.value].inputs.emplace_back(std::in_place_type<FromClient>, std::move(input));
    return make_due(group);
  }
  auto* query = std::get_if<machine::Query>(&input.content);
  if (query != nullptr ? std::holds_alternative<machine::StoreOperation>(*query)
                       : may_span_roots(std::get<machine::Request>(input.content))) {
    if (query == nullptr && needs_one_group(std::get<machine::Request>(input.content))) {
      const Error error{ErrorCode::InvalidArgument, "next_revision requires all names in one group"};
      work.effects.reply.emplace_back(input.client, std::unexpected(error), kNobody);
      return;
    }
    coordinator_->begin(std::move(input), options_);
    return pass_on_coordinator_output(work);
  }
  if (query != nullptr) {
    // A question that comes twice is answered once.
    const auto [listing, is_new] =
        listings_.try_emplace(input.client, std::move(*query), places_.size(), options_.listing_width);
    if (is_new) ask_further_groups(input.client, listing->second);
    return;
  }
  // Also where they are of one group by chance: what works must not depend on that.
  PAWL_SOMETIMES("node.refuses-names-of-several-roots");
  work.effects.reply.emplace_back(input.client, std::unexpected(several_roots()), kNobody);
}

/// Group 0 stays with whoever has it.
void Node::count_request(GroupId id, NodeId through, Instant now) {
  Place& place = places_[id.value];
  if (id != kFirstGroup) place.workload.count(now, through, place.leads, options_);
}

/// No node leads all groups, so nobody is sent elsewhere.
void Node::ask_further_groups(ClientRef client, Listing& listing) {
  while (const auto group = listing.take_next())
    give(*group, FromClient{client, listing.query(), WhenNotLeader::Forward});
}

void Node::take_part_of_listing(ClientReply&& reply, Work& work) {
  Listing& listing = listings_.at(reply.client);
  listing.add(std::move(reply.outcome));
  auto outcome = listing.take_outcome();
  if (!outcome) return ask_further_groups(reply.client, listing);
  PAWL_SOMETIMES("node.lists-over-all-groups", outcome->has_value());
  work.effects.reply.emplace_back(reply.client, *std::move(outcome), kNobody);
  listings_.erase(reply.client);
}

void Node::take(Persisted input, Instant now) {
  disk_.persisted(now, input.seq);
  for (; !writers_.empty() && writers_.front().first <= input.seq; writers_.pop_front())
    give(writers_.front().second, Persisted{writers_.front().first});
}

/// A busy link is not a dead one. The peer hears no answer until its message is complete, so it gets a pulse
/// instead.
void Node::take(BytesArriving input, Work& work) {
  PAWL_SOMETIMES("node.arriving-bytes-count-as-contact");
  liveness_.hear_bytes(input.peer, work.now.monotonic);
  mail_to(input.peer, work.effects.send).emplace_back(busy_pulse());
}

/// Group 0 tells of it. The others learn it with their next step, which leaders need when the disk is full.
void Node::take(DiskRoom input) {
  room_bytes_ = input.bytes;
  make_due(kFirstGroup);
  if (!disk_.has_room(input.bytes)) return;
  for (GroupId id; id.value < places_.size(); id = id.next())
    if (places_[id.value].leads) leave_for_later(id);
}

void Node::take(PeerGone input) {
  // A host says so whenever it tries to connect.
  const bool is_news = liveness_.is_alive(input.peer);
  liveness_.lose(input.peer);
  for (GroupId id; id.value < places_.size(); id = id.next()) {
    if (id != kFirstGroup && raft_of(id).leader() != input.peer) continue;
    places_[id.value].inputs.emplace_back(input);
    leave_for_later(id);
  }
  if (is_news) miss(input.peer);
}

void Node::take(ConfirmCopy input) {
  for (GroupId id; id.value < places_.size(); id = id.next()) {
    places_[id.value].inputs.emplace_back(input);
    leave_for_later(id);
  }
}

bool Node::awaits_operator() const {
  return options_.is_copy &&
         std::ranges::any_of(places_, [](const Place& it) { return it.group.awaits_operator(); });
}

void Node::take(Retire input) {
  is_retiring_ = true;
  for (GroupId id; id.value < places_.size(); id = id.next()) {
    places_[id.value].inputs.emplace_back(input);
    leave_for_later(id);
  }
}

}  // namespace pawl::node
