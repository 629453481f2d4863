#include "real/edges/resp/asks.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "core/base/check.h"
#include "real/edges/resp/session.h"
#include "real/edges/resp/topology.h"

namespace pawl::real::resp {
namespace {

// A token is a slot's number and what kind of slot it is.
constexpr std::uint64_t kGroupBit = 1U;

constexpr std::size_t kListingsMax = 8;

/// DidNotHappen, and less at a time may still be had.
bool may_succeed_alone(const Error& error) { return error.code == ErrorCode::Exhausted; }

/// The sequence that it is about; empty for a listing or a transaction.
std::string_view name_of(const node::Ask& ask) {
  if (const auto* request = std::get_if<machine::Request>(&ask))
    return machine::sequence_name(request->operation);
  const auto* look = std::get_if<machine::SequenceGet>(&std::get<machine::Query>(ask));
  return look == nullptr ? std::string_view{} : look->name;
}

}  // namespace

void Asks::ask(Single single, node::Ask content, node::WhenNotLeader when_not_leader) {
  // What was combined before this came before it.
  seal();
  const auto* query = std::get_if<machine::Query>(&content);
  single.lists = query != nullptr && machine::is_listing(*query);
  listing_count_ += single.lists ? 1 : 0;
  if (single.session->wants_redirect()) single.slot = slot_of(name_of(content));
  host_.ask({this, singles_.add(std::move(single)) << 1U}, std::move(content), when_not_leader);
}

bool Asks::may_list(const std::shared_ptr<Session>& session) {
  if (listing_count_ < kListingsMax) return true;
  waiting_to_list_.push_back(session);
  return false;
}

void Asks::seal() {
  for (Group& group : combiner_.take()) {
    machine::Request request{{}, machine::SequenceReserve{group.name, group.total, on_missing_}};
    const node::WhenNotLeader when_not_leader = group.when_not_leader;
    host_.ask({this, groups_.add(std::move(group)) << 1U | kGroupBit}, std::move(request), when_not_leader);
  }
  for (Group& group : looks_.take()) {
    machine::Query query = machine::SequenceGet{group.name};
    const node::WhenNotLeader when_not_leader = group.when_not_leader;
    host_.ask({this, groups_.add(std::move(group)) << 1U | kGroupBit}, std::move(query), when_not_leader);
  }
}

void Asks::answered(std::uint64_t token, machine::Outcome&& outcome, NodeId leader) {
  if ((token & kGroupBit) != 0) {
    answer(groups_.take(token >> 1U), outcome, leader);
  } else {
    answer(singles_.take(token >> 1U), outcome, leader);
  }
}

void Asks::answer(Group group, const machine::Outcome& outcome, NodeId leader) {
  if (group.total == 0) {
    tell(group, outcome, leader);
  } else if (outcome) {
    const auto* range = std::get_if<machine::Reserved>(&*outcome);
    PAWL_CHECK(range != nullptr && range->count == group.total);
    deal_out(group, *range);
  } else if (may_succeed_alone(outcome.error()) &&
             (group.shares.size() > 1 || group.shares.front().count > 1)) {
    ask_one_by_one(group);
  } else {
    refuse(group, outcome.error(), leader);
  }
}

void Asks::deal_out(const Group& group, const machine::Reserved& range) {
  for (const Share& share : group.shares) {
    share.session->settle(share.answer, share.count, [&](std::string& out) {
      for (std::size_t i = 0; i < share.count; ++i) {
        const std::int64_t steps = share.offset + static_cast<std::int64_t>(i + 1) * share.by - 1;
        add_integer(out, range.first + range.increment * steps);
      }
    });
  }
}

void Asks::tell(const Group& group, const machine::Outcome& outcome, NodeId leader) {
  if (!outcome && outcome.error().code == ErrorCode::NotLeader) return refuse(group, outcome.error(), leader);
  std::string text;
  std::optional<Protocol> written_for;
  for (const Share& share : group.shares) {
    const Protocol protocol = share.session->protocol();
    if (std::exchange(written_for, protocol) != protocol) {
      text.clear();
      add_outcome(text, Shape::CurrentOrNil, outcome, protocol);
    }
    share.session->settle(share.answer, share.count, [&](std::string& out) {
      for (std::size_t i = 0; i < share.count; ++i) out += text;
    });
  }
}

void Asks::ask_one_by_one(const Group& group) {
  for (const Share& share : group.shares) {
    share.session->split(share.answer, share.count, Join::Each);
    for (std::size_t part = 0; part < share.count; ++part) {
      machine::Request request{{}, machine::SequenceReserve{group.name, share.by, on_missing_}};
      Single single{share.session, share.answer, part, Shape::LastNumber};
      single.slot = slot_of(group.name);
      host_.ask({this, singles_.add(single) << 1U}, std::move(request), group.when_not_leader);
    }
  }
}

void Asks::refuse(const Group& group, const Error& error, NodeId leader) {
  const std::uint16_t slot = slot_of(group.name);
  for (const Share& share : group.shares) {
    share.session->settle(share.answer, share.count, [&](std::string& out) {
      for (std::size_t i = 0; i < share.count; ++i) add_refusal(out, error, leader, *share.session, slot);
    });
  }
}

void Asks::answer(const Single& single, const machine::Outcome& outcome, NodeId leader) {
  if (single.lists) {
    --listing_count_;
    for (const auto& session : std::exchange(waiting_to_list_, {})) session->touch();
  }
  if (outcome) single.session->stands(single.line, *outcome);
  if (single.session->is_closed()) return;
  const bool is_elsewhere = !outcome && outcome.error().code == ErrorCode::NotLeader;
  std::string made;
  if (!is_elsewhere && single.then && !single.then->answer(outcome, single, *this, made)) return;
  const auto write = [&](std::string& out) {
    if (is_elsewhere) {
      add_refusal(out, outcome.error(), leader, *single.session, single.slot);
    } else if (single.then) {
      out += made;
    } else {
      add_outcome(out, single.shape, outcome, single.session->protocol());
    }
  };
  if (single.part == kWhole) {
    single.session->settle(single.answer, 1, write);
  } else {
    std::string text;
    write(text);
    single.session->settle_part(single.answer, single.part, std::move(text));
  }
}

void Asks::add_refusal(std::string& out, const Error& error, NodeId leader, const Session& session,
                       std::uint16_t slot) const {
  if (error.code != ErrorCode::NotLeader || !session.wants_redirect()) return add_error(out, error);
  std::string address = host_.client_addresses(leader).resp;
  // Clients in cluster mode ask again by themselves after this one.
  if (address.empty()) return add_error(out, "CLUSTERDOWN this node does not know yet who leads, ask again");
  // Redis's clients look for the port behind the last colon, and take the rest as it is.
  std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
  add_error(out, fmt::format("MOVED {} {}", slot, address));
}

}  // namespace pawl::real::resp
