#pragma once
// What the connections of the Redis edge have asked of the node and wait for. Belongs to the loop's thread.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "real/base/clock.h"
#include "real/edges/resp/budget.h"
#include "real/edges/resp/clients.h"
#include "real/edges/resp/combiner.h"
#include "real/edges/resp/continuation.h"
#include "real/edges/resp/get_batches.h"
#include "real/edges/resp/left_lines.h"
#include "real/edges/resp/listing.h"
#include "real/edges/resp/node_side.h"
#include "real/edges/resp/transfer_window.h"
#include "real/redis/parser.h"
#include "real/redis/shape.h"

namespace pawl::real::resp {

/// Who gets the answer to a single ask, and how it looks.
struct Single {
  std::shared_ptr<Responder> responder;
  AnswerNumber answer = 0;
  /// Which part of a split answer; kWhole if it is not split.
  std::size_t part = 0;
  Shape shape = Shape::LastNumber;
  /// What is made of the outcome instead.
  std::shared_ptr<Continuation> then = nullptr;
  bool lists = false;
  /// Of the name, for clients that are told where to go; none: they are not.
  std::optional<std::uint16_t> slot{};
  /// A lock that is waited for by nobody but this connection, or given back.
  std::string line{};
  /// Nothing else of its connection is pending until it is answered, so it needs no place in the log.
  bool runs_alone = false;
  /// Set for a command that may take many requests. It is slow if all of them together are.
  Instant began_at = kNever;
  std::uint32_t request_count = 0;
};
inline constexpr std::size_t kWhole = SIZE_MAX;

class Asks final : public Asker {
 public:
  /// `redirects`: what clients get that do not say otherwise. `on_missing`: what INCR does with a name that
  /// is not there. `creates_keys`: what it creates is a key.
  Asks(NodeSide& node, Clients& clients, Budget budget, bool redirects, machine::OnMissing on_missing,
       bool creates_keys = false)
      : node_(node),
        clients_(clients),
        redirects_(redirects),
        on_missing_(on_missing),
        creates_keys_(creates_keys),
        budget_(std::move(budget)) {}

  /// To be answered behind all that was asked before it.
  void ask(Single single, node::Ask content, node::WhenNotLeader when_not_leader);
  void increment(std::string_view name, std::int64_t by, node::WhenNotLeader when_not_leader,
                 const std::shared_ptr<Responder>& responder) {
    combiner_.add(name, by, when_not_leader, responder);
  }
  /// The group whose batch can take a GET of a value of about `bytes`; none if it needs a request of its own.
  std::optional<GroupId> batch_group(std::string_view name, std::size_t bytes,
                                     node::WhenNotLeader when_not_leader) const;
  /// The node does not order these with any other read.
  GetBatches& shared_gets() { return shared_gets_; }
  GetBatches& pipelined_gets() { return pipelined_gets_; }
  /// A GET that is combined with those of the same name from other connections, and ordered with nothing.
  void look(std::string_view name, node::WhenNotLeader when_not_leader,
            const std::shared_ptr<Responder>& responder) {
    looks_.add(name, 0, when_not_leader, responder);
  }
  /// A GET that the node keeps in order with the other reads of its connection.
  void look_in_order(std::string_view name, node::WhenNotLeader when_not_leader,
                     const std::shared_ptr<Responder>& responder);
  /// The same through the log: behind all changes that were asked before it, and before all later ones.
  void look_among_changes(std::string_view name, node::WhenNotLeader when_not_leader,
                          const std::shared_ptr<Responder>& responder);
  /// Gives the node what was combined until now.
  void seal();

  /// Places in line whose connections are gone.
  LeftLines& left_lines() { return left_lines_; }
  const LeftLines& left_lines() const { return left_lines_; }

  /// Whether another listing may be asked for now; if not, the responder is touched when it may. A page is
  /// long, so that few at a time bound what all clients together can make the node hold.
  bool may_list(const std::shared_ptr<Responder>& responder);

  /// The responder is touched by look_for_leaders() when every group has a leader, or at `until`.
  void await_leaders(std::shared_ptr<Responder> responder, Instant until) {
    awaiting_leaders_.emplace_back(std::move(responder), until);
  }
  bool are_leaders_awaited() const { return !awaiting_leaders_.empty(); }
  void look_for_leaders(Instant now);

  NodeSide& node() { return node_; }
  NodeStatus status() const { return node_.status(); }
  std::uint64_t group_count() const { return node_.group_count(); }
  bool redirects() const { return redirects_; }
  machine::OnMissing on_missing() const {
    return on_missing_ == machine::OnMissing::Create ? machine::OnMissing::CreateOrAddToKey : on_missing_;
  }
  bool incr_creates_key() const {
    return creates_keys_ && on_missing() == machine::OnMissing::CreateOrAddToKey;
  }
  TransferWindow& window() { return window_; }
  SizeEstimator& sizes() { return sizes_; }
  /// Whether somebody leads, or will soon.
  bool can_serve() const { return node_.can_serve(); }
  Clients& clients() { return clients_; }
  Budget& budget() { return budget_; }
  const Budget& budget() const { return budget_; }
  Instant began() const { return began_; }
  Cursors& cursors() { return cursors_; }
  void count_commands(std::uint64_t count) { command_count_ += count; }
  std::uint64_t command_count() const { return command_count_; }
  /// For one command at a time, whoever reads it.
  Command& command() { return command_; }
  /// For one that is looked at before its turn.
  Command& later_command() { return later_command_; }

  void answered(std::uint64_t token, machine::Outcome&& outcome, NodeId leader) override;

 private:
  /// Things under way, by a number that tells which.
  template <class Thing>
  class Slots {
   public:
    std::uint64_t add(Thing thing) {
      if (free_.empty()) {
        things_.push_back(std::move(thing));
        return things_.size() - 1;
      }
      const std::uint64_t slot = free_.back();
      free_.pop_back();
      things_[slot] = std::move(thing);
      return slot;
    }
    Thing& at(std::uint64_t slot) { return things_[slot]; }
    Thing take(std::uint64_t slot) {
      free_.push_back(slot);
      return std::exchange(things_[slot], Thing{});
    }

   private:
    std::vector<Thing> things_;
    std::vector<std::uint64_t> free_;
  };

  /// Numbers with looks among them. Where the numbers are refused, a look behind them says what the others
  /// see.
  struct Mixed {
    Group group;
    std::optional<machine::Outcome> numbers{};
    std::optional<machine::Outcome> look{};
    NodeId leader{};
  };

  void ask_look(Group group, Origin origin);
  void ask_batches(GetBatches& gets);
  void answer(const Group& group, const machine::Outcome& outcome, NodeId leader,
              const machine::Outcome* look);
  void answer(GetBatch batch, const machine::Outcome& outcome);
  void ask_one_by_one(const GetBatch& batch);
  std::string_view within_limit(std::string_view response, std::size_t buffered_bytes) const;
  void tell(const Group& group, const machine::Outcome& outcome, NodeId leader);
  void deal_out(const Group& group, const machine::Reserved& range);
  void ask_one_by_one(const Group& group, const Share& share);
  void refuse(const Group& group, const Share& share, const Error& error, NodeId leader);
  void answer(const Single& single, const machine::Outcome& outcome, NodeId leader);
  void log_if_slow(const Single& single, const machine::Outcome& last);
  void add_refusal(std::string& out, const Error& error, NodeId leader, const Responder& responder,
                   std::optional<std::uint16_t> slot) const;
  std::optional<std::uint16_t> slot_to_tell(std::string_view name) const;
  node::WhenNotLeader way_of(std::string_view name, node::WhenNotLeader wanted) const;

  NodeSide& node_;
  Clients& clients_;
  bool redirects_;
  machine::OnMissing on_missing_;
  bool creates_keys_;
  Budget budget_;
  Instant began_ = read_monotonic();
  Cursors cursors_;
  Command command_;
  Command later_command_;
  std::uint64_t command_count_ = 0;
  std::size_t listing_count_ = 0;
  std::deque<std::shared_ptr<Responder>> waiting_to_list_;
  std::vector<std::pair<std::shared_ptr<Responder>, Instant>> awaiting_leaders_;
  LeftLines left_lines_{node_};
  TransferWindow window_;
  SizeEstimator sizes_{node_};
  Combiner combiner_;
  Combiner looks_;
  GetBatches shared_gets_{GetBatches::Readers::AnyConnections};
  GetBatches pipelined_gets_{GetBatches::Readers::OneConnection};
  Slots<GetBatch> batches_;
  Slots<Group> groups_;
  Slots<Mixed> mixed_;
  Slots<Single> singles_;
};

}  // namespace pawl::real::resp
