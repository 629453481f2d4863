#include "real/edges/resp/asks.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/roots.h"
#include "core/machine/store/values_query.h"
#include "real/edges/resp/key_answer.h"
#include "real/edges/resp/responder.h"
#include "real/edges/resp/topology.h"
#include "real/host/activity.h"
#include "real/redis/key_replies.h"

namespace pawl::real::resp {
namespace {

/// A token is a slot's number, and what is answered.
enum class Of : std::uint8_t { Single, Group, NumbersOfMixed, LookOfMixed, Batch };
constexpr unsigned kOfBits = 3;
std::uint64_t token_of(Of of, std::uint64_t slot) { return slot << kOfBits | static_cast<std::uint64_t>(of); }

constexpr std::size_t kListingsMax = 8;

/// DidNotHappen, and less at a time may still be had.
bool may_succeed_alone(const Group& group, const Error& error) {
  const auto is_all = [&](const Share& share) { return share.by == group.total; };
  return error.code == ErrorCode::Exhausted && std::ranges::none_of(group.shares, is_all);
}

/// It goes through the log, and so keeps its place among changes.
machine::Request look_in_log(const std::string& name) {
  return {{}, machine::Transaction{{}, {value_read(name)}}};
}

std::string_view name_of(const node::Ask& ask) {
  return std::visit([](const auto& it) { return machine::first_name(it); }, ask);
}

/// Combined commands count for one of their clients, each in proportion to its commands. `seed` varies.
Origin origin_of(const Group& group, std::uint64_t seed) {
  constexpr std::uint64_t kGoldenRatio = 0x9e37'79b9'7f4a'7c15;
  std::uint64_t count = 0;
  for (const Share& share : group.shares) count += share.count;
  PAWL_CHECK(count > 0);
  auto share = group.shares.begin();
  for (std::uint64_t chosen = (seed * kGoldenRatio >> 32U) % count; chosen >= share->count; ++share)
    chosen -= share->count;
  return {.caller = share->responder->access().caller(),
          .count = count,
          .command = group.total == 0 ? "get" : "incr"};
}

}  // namespace

void Asks::ask(Single single, node::Ask content, node::WhenNotLeader when_not_leader) {
  // What was combined before this came before it.
  seal();
  const auto* query = std::get_if<machine::Query>(&content);
  single.lists = query != nullptr && machine::is_listing(*query);
  listing_count_ += single.lists ? 1 : 0;
  single.responder->has_asked(single.answer);
  ++single.request_count;
  if (const auth::Denial denial = single.responder->access().authorize(content)) {
    return node_.post([this, token = token_of(Of::Single, singles_.add(std::move(single))), error = *denial] {
      answered(token, std::unexpected(error), kNobody);
    });
  }
  if (when_not_leader == node::WhenNotLeader::Redirect) {
    single.slot = slot_to_tell(name_of(content));
    when_not_leader = way_of(name_of(content), when_not_leader);
  }
  const CallerPtr& caller = single.responder->access().caller();
  Origin origin{caller, single.runs_alone ? node::kNoPipeline : caller->pipeline, 1,
                single.responder->command()};
  node_.ask({this, token_of(Of::Single, singles_.add(std::move(single)))}, std::move(content),
            when_not_leader, std::move(origin));
}

std::optional<GroupId> Asks::batch_group(std::string_view name, std::size_t bytes,
                                         node::WhenNotLeader when_not_leader) const {
  if (when_not_leader != node::WhenNotLeader::Forward || bytes > GetBatches::kValueBytesMax)
    return std::nullopt;
  const GroupId group = commit::group_of_name(name, group_count());
  return node_.reads_at_once(group, name) ? std::optional(group) : std::nullopt;
}

void Asks::look_in_order(std::string_view name, node::WhenNotLeader when_not_leader,
                         const std::shared_ptr<Responder>& responder) {
  const CallerPtr& caller = responder->access().caller();
  const Share share{.responder = responder, .answer = responder->answers().expect(), .by = 0};
  ask_look({.name = std::string(name), .when_not_leader = when_not_leader, .shares = {share}},
           {caller, caller->pipeline, 1, "get"});
}

void Asks::look_among_changes(std::string_view name, node::WhenNotLeader when_not_leader,
                              const std::shared_ptr<Responder>& responder) {
  if (combiner_.add_look_behind(name, when_not_leader, responder)) return;
  combiner_.add(name, 0, when_not_leader, responder);
  responder->has_asked(responder->answers().last());
}

void Asks::look_for_leaders(Instant now) {
  const bool are_there = is_led(status());
  std::erase_if(awaiting_leaders_, [&](const auto& waiting) {
    const bool goes_on = are_there || now >= waiting.second;
    if (goes_on) waiting.first->touch();
    return goes_on;
  });
}

bool Asks::may_list(const std::shared_ptr<Responder>& responder) {
  if (listing_count_ < kListingsMax) return true;
  waiting_to_list_.push_back(responder);
  return false;
}

void Asks::seal() {
  for (Group& group : combiner_.take()) {
    machine::Request request =
        group.total == 0
            ? look_in_log(group.name)
            : machine::Request{{}, machine::SequenceReserve{group.name, group.total, on_missing()}};
    const node::WhenNotLeader when_not_leader = way_of(group.name, group.when_not_leader);
    Origin origin = origin_of(group, command_count());
    if (!group.has_looks) {
      node_.ask({this, token_of(Of::Group, groups_.add(std::move(group)))}, std::move(request),
                when_not_leader, std::move(origin));
      continue;
    }
    machine::Request look = look_in_log(group.name);
    const std::uint64_t slot = mixed_.add({.group = std::move(group)});
    node_.ask({this, token_of(Of::NumbersOfMixed, slot)}, std::move(request), when_not_leader,
              std::move(origin));
    node_.ask({this, token_of(Of::LookOfMixed, slot)}, std::move(look), when_not_leader, {});
  }
  for (Group& group : looks_.take()) {
    Origin origin = origin_of(group, command_count());
    ask_look(std::move(group), std::move(origin));
  }
  ask_batches(shared_gets_);
  ask_batches(pipelined_gets_);
}

void Asks::ask_look(Group group, Origin origin) {
  machine::Query query = value_read(group.name);
  const node::WhenNotLeader when_not_leader = way_of(group.name, group.when_not_leader);
  node_.ask({this, token_of(Of::Group, groups_.add(std::move(group)))}, std::move(query), when_not_leader,
            std::move(origin));
}

void Asks::ask_batches(GetBatches& gets) {
  for (GetBatch& batch : gets.take()) {
    auto [query, origin] = batch.request(command_count());
    origin.command = "get";
    const auto requests = static_cast<std::uint32_t>(batch.readers.size());
    node_.ask(
        {.asker = this, .token = token_of(Of::Batch, batches_.add(std::move(batch))), .requests = requests},
        std::move(query), node::WhenNotLeader::Forward, std::move(origin));
  }
}

void Asks::answer(GetBatch batch, const machine::Outcome& outcome) {
  // The values have grown since their sizes were estimated.
  if (!outcome && outcome.error().code == ErrorCode::Exhausted) return ask_one_by_one(batch);
  // The values of an earlier batch are being read again, and will be newer than these.
  if (batch.is_pipelined && batch.readers.front().responder->is_repeating_gets())
    return ask_one_by_one(batch);
  const auto* reply = outcome ? store::reply_as<store::ValuesQueryReply>(*outcome) : nullptr;
  for (std::size_t at = 0; at < batch.readers.size(); ++at) {
    const auto& [responder, number] = batch.readers[at];
    const Protocol protocol = responder->protocol();
    if (reply == nullptr)
      responder->settle(number, 1, [&](std::string& out) { add_get_outcome(out, outcome, protocol); });
    else if (reply->found[at] == 0)
      responder->settle(number, 1, [&](std::string& out) { add_nil(out, protocol); });
    else
      responder->settle_with_value(number, reply->values[at]);
  }
  GetBatches& gets = batch.is_pipelined ? pipelined_gets_ : shared_gets_;
  gets.recycle(std::move(batch));
}

void Asks::ask_one_by_one(const GetBatch& batch) {
  std::string_view keys = batch.keys;
  for (const auto& [responder, number] : batch.readers) {
    Single single{responder, number, kWhole, {}, std::make_shared<GetAnswer>()};
    responder->set_repeating_gets(true);
    node_.ask({this, token_of(Of::Single, singles_.add(std::move(single)))},
              machine::Query(value_read(store::unpack_key(keys))), node::WhenNotLeader::Forward,
              {.pipeline = responder->access().caller()->pipeline});
  }
}

void Asks::answered(std::uint64_t token, machine::Outcome&& outcome, NodeId leader) {
  const auto of = static_cast<Of>(token & ((1U << kOfBits) - 1));
  const std::uint64_t slot = token >> kOfBits;
  if (outcome) sizes_.observe(*outcome);
  if (of == Of::Single) return answer(singles_.take(slot), outcome, leader);
  if (of == Of::Group) return answer(groups_.take(slot), outcome, leader, nullptr);
  if (of == Of::Batch) return answer(batches_.take(slot), outcome);
  Mixed& half = mixed_.at(slot);
  (of == Of::NumbersOfMixed ? half.numbers : half.look) = std::move(outcome);
  if (leader != kNobody) half.leader = leader;
  if (!half.numbers || !half.look) return;
  const Mixed whole = mixed_.take(slot);
  answer(whole.group, *whole.numbers, whole.leader, &*whole.look);
}

/// `look`: of a group with numbers and looks, how the sequence stood behind it.
void Asks::answer(const Group& group, const machine::Outcome& outcome, NodeId leader,
                  const machine::Outcome* look) {
  if (group.total == 0) return tell(group, outcome, leader);
  if (outcome) {
    const auto* range = std::get_if<machine::Reserved>(&*outcome);
    PAWL_CHECK(range != nullptr && range->count == group.total);
    return deal_out(group, *range);
  }
  const bool is_tried_again = may_succeed_alone(group, outcome.error());
  const bool is_unchanged = certainty(outcome.error().code) == Certainty::DidNotHappen;
  for (const Share& share : group.shares) {
    // What its connection has asked since would be overtaken.
    if (is_tried_again && !share.responder->has_asked_behind(share.answer)) {
      ask_one_by_one(group, share);
    } else if (share.by == 0 && is_unchanged && look->has_value()) {
      share.responder->settle(share.answer, 1, [&](std::string& out) {
        std::string text;
        add_get_outcome(text, *look, share.responder->protocol());
        out += within_limit(text, share.responder->buffered_bytes());
      });
    } else {
      refuse(group, share, outcome.error(), leader);
    }
  }
}

void Asks::deal_out(const Group& group, const machine::Reserved& range) {
  for (const Share& share : group.shares) {
    share.responder->settle(share.answer, share.count, [&](std::string& out) {
      for (std::size_t i = 0; i < share.count; ++i) {
        const std::int64_t steps = share.offset + static_cast<std::int64_t>(i + 1) * share.by - 1;
        // Unsigned: a range may be wider than int64, though each of its values fits.
        const auto value = static_cast<std::int64_t>(static_cast<std::uint64_t>(range.first) +
                                                     static_cast<std::uint64_t>(range.increment) *
                                                         static_cast<std::uint64_t>(steps));
        share.by == 0 ? add_bulk(out, std::to_string(value)) : add_integer(out, value);
      }
    });
  }
}

/// The window keeps a connection far below this limit, unless values grew after their sizes were estimated.
std::string_view Asks::within_limit(std::string_view response, std::size_t buffered_bytes) const {
  constexpr std::size_t kShortBytes = 4096;
  if (response.size() <= kShortBytes || buffered_bytes <= budget_.each_max() + TransferWindow::kAllMax)
    return response;
  return "-ALREADYDONE the command ran, but its response exceeds this connection's buffer: use a shorter "
         "pipeline\r\n";
}

void Asks::tell(const Group& group, const machine::Outcome& outcome, NodeId leader) {
  if (!outcome && outcome.error().code == ErrorCode::NotLeader) {
    for (const Share& share : group.shares) refuse(group, share, outcome.error(), leader);
    return;
  }
  std::string text;
  std::optional<Protocol> written_for;
  for (const Share& share : group.shares) {
    const Protocol protocol = share.responder->protocol();
    if (std::exchange(written_for, protocol) != protocol) {
      text.clear();
      add_get_outcome(text, outcome, protocol);
    }
    share.responder->settle(share.answer, share.count, [&](std::string& out) {
      const std::size_t buffered = share.responder->buffered_bytes();
      for (std::size_t i = 0; i < share.count; ++i) out += within_limit(text, buffered + i * text.size());
    });
  }
}

void Asks::ask_one_by_one(const Group& group, const Share& share) {
  share.responder->split(share.answer, share.count, Join::Each);
  for (std::size_t part = 0; part < share.count; ++part) {
    machine::Request request{{}, machine::SequenceReserve{group.name, share.by, on_missing()}};
    Single single{share.responder, share.answer, part, Shape::LastNumber};
    single.slot = slot_to_tell(group.name);
    if (share.by == 0) {
      request = look_in_log(group.name);
      single.then = std::make_shared<GetAnswer>();
    } else {
      single.then = std::make_shared<KeyAnswer>(replies::last_reserved, "");
    }
    node_.ask({this, token_of(Of::Single, singles_.add(single))}, std::move(request),
              way_of(group.name, group.when_not_leader), {});
  }
}

void Asks::refuse(const Group& group, const Share& share, const Error& error, NodeId leader) {
  const auto slot = slot_to_tell(group.name);
  share.responder->settle(share.answer, share.count, [&](std::string& out) {
    for (std::size_t i = 0; i < share.count; ++i) add_refusal(out, error, leader, *share.responder, slot);
  });
}

void Asks::answer(const Single& single, const machine::Outcome& outcome, NodeId leader) {
  if (single.lists) {
    --listing_count_;
    for (const auto& responder : std::exchange(waiting_to_list_, {})) responder->touch();
  }
  if (outcome) single.responder->lock_places().update(single.line, *outcome);
  if (single.responder->is_closed()) return;
  const bool is_elsewhere = !outcome && outcome.error().code == ErrorCode::NotLeader &&
                            !(single.then && single.then->finds_the_leader());
  std::string made;
  if (!is_elsewhere && single.then && !single.then->answer(outcome, single, *this, made)) return;
  if (single.began_at != kNever && single.request_count > 1) log_if_slow(single, outcome);
  const auto write = [&](std::string& out) {
    if (is_elsewhere) {
      add_refusal(out, outcome.error(), leader, *single.responder, single.slot);
    } else if (single.then) {
      out += within_limit(made, single.responder->buffered_bytes());
    } else {
      add_outcome(out, single.shape, outcome, single.responder->protocol());
    }
  };
  if (single.part == kWhole) {
    single.responder->settle(single.answer, 1, write);
  } else {
    std::string text;
    write(text);
    single.responder->settle_part(single.answer, single.part, std::move(text));
  }
}

void Asks::log_if_slow(const Single& single, const machine::Outcome& last) {
  const Duration time = read_monotonic() - single.began_at;
  if (!node_.activity().is_slow(time)) return;
  Responder& responder = *single.responder;
  node_.activity().add_slow_request({.answered_at = read_wall(),
                                     .label = {.caller = responder.access().caller(),
                                               .operation = responder.command(),
                                               .space = responder.database().space(),
                                               .name = {},
                                               .command = responder.command()},
                                     .outcome = last ? "ok" : name(last.error().code),
                                     .times = {.queued = {}, .computing = {}, .disk = {}, .waiting = time}});
}

/// Redis knows tags but no slashes. A client that were sent elsewhere for a slot because of a name that lies
/// in another group would never have its map right.
std::optional<std::uint16_t> Asks::slot_to_tell(std::string_view name) const {
  const std::uint16_t slot = slot_of(name);
  if (group_count() == 1) return slot;
  const bool is_the_same = !name.empty() && slot == machine::slot_of_root(machine::root_of(name));
  return is_the_same ? std::optional(slot) : std::nullopt;
}

/// During an election there is nowhere to send a client. What is to be brought to the leader waits for the
/// next one, and the client's next command is told where that is.
node::WhenNotLeader Asks::way_of(std::string_view name, node::WhenNotLeader wanted) const {
  if (wanted == node::WhenNotLeader::Forward) return wanted;
  const auto slot = slot_to_tell(name);
  const bool can_tell = slot && node_.leader_of(group_of_slot(*slot, group_count())) != kNobody;
  return can_tell ? wanted : node::WhenNotLeader::Forward;
}

void Asks::add_refusal(std::string& out, const Error& error, NodeId leader, const Responder& responder,
                       std::optional<std::uint16_t> slot) const {
  if (error.code != ErrorCode::NotLeader || !responder.wants_redirect()) return add_key_error(out, error);
  std::string address = node_.address_of(leader);
  // Clients in cluster mode ask again by themselves after this one.
  if (address.empty() || !slot)
    return add_error(out, "CLUSTERDOWN this node does not know the leader yet, try again");
  // Redis's clients look for the port behind the last colon, and take the rest as it is.
  std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
  add_error(out, fmt::format("MOVED {} {}", *slot, address));
}

}  // namespace pawl::real::resp
