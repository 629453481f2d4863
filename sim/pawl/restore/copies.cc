// Each statement draws at most once, because compilers evaluate operands in different orders.

#include "sim/pawl/restore/copies.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/node/node.h"
#include "sim/pawl/folder.h"

namespace pawl::sim {
namespace {

/// Longer than an inquiry and some elections take.
constexpr Duration kCopiesSettle = seconds(8);

/// Nodes whose messages and writes take no time and are never lost.
class CopiedCluster {
 public:
  CopiedCluster(std::uint64_t nodes, std::uint64_t groups, Choices& choices) : choices_(choices) {
    node::Options options;
    options.groups = groups;
    for (NodeId id{1}; id.value <= nodes; id = id.next()) options.raft.members.voters.push_back(id);
    for (const NodeId id : options.raft.members.voters) {
      options.raft.self = id;
      hosts_.push_back({options, Folder(std::vector(groups, DiskImage(Beginning{})))});
    }
    for (CopiedHost& host : hosts_) start(host);
  }

  Folder copy_of(std::size_t host) const { return hosts_[host].folder; }
  void put_back(std::size_t index, Folder copy) {
    CopiedHost& host = hosts_[index];
    const bool is_own = copy.become_old(host.folder);
    PAWL_CHECK(is_own);
    host.folder = std::move(copy);
    start(host);
  }

  /// As `pawl init --force` does, at each node that waits for it.
  void confirm_copies() {
    for (CopiedHost& host : hosts_)
      if (host.node->awaits_operator()) host.inbox.emplace_back(node::ConfirmCopy{});
  }
  bool awaits_operator() const {
    return std::ranges::any_of(hosts_, [](const CopiedHost& it) { return it.node->awaits_operator(); });
  }
  /// Returns false if some directory still counts as a copy.
  bool await_current_directories() {
    return run_until(now_.monotonic + kCopiesSettle, [&] {
      return std::ranges::none_of(hosts_, [](const CopiedHost& it) { return it.folder.is_old(); });
    });
  }

  /// Returns none if no node serves.
  std::optional<std::int64_t> take_number() {
    for (const Instant deadline = now_.monotonic + kCopiesSettle; now_.monotonic < deadline;) {
      client_ = client_.next();
      number_.reset();
      const machine::Request request{std::nullopt,
                                     machine::SequenceReserve{"invoices", 1, machine::OnMissing::Create}};
      hosts_[client_.value % hosts_.size()].inbox.emplace_back(
          node::FromClient{client_, request, node::WhenNotLeader::Forward});
      if (run_until(now_.monotonic + milliseconds(500), [&] { return number_.has_value(); })) return number_;
    }
    return std::nullopt;
  }

 private:
  struct CopiedHost {
    node::Options options;
    Folder folder;
    std::optional<node::Node> node{};
    RowsUnderWay rows{};
    std::vector<node::Input> inbox{};
    Instant wake_at{};
  };

  void start(CopiedHost& host) {
    const NodeId self = host.options.raft.self;
    // The inquiry counts on from this number, so no two starts may have neighbouring ones.
    host.options.life = lives_ += 16;
    host.options.is_copy = host.options.raft.may_be_old = host.folder.is_old();
    host.rows = {};
    host.inbox.clear();
    host.wake_at = now_.monotonic;
    host.node.emplace(host.options, host.folder.boot(), now_, choices_);
    // What the earlier process has said ends with its connections.
    for (CopiedHost& other : hosts_) {
      if (&other == &host) continue;
      std::erase_if(other.inbox, [&](const node::Input& input) {
        const auto* said = std::get_if<node::FromPeer>(&input);
        return said != nullptr && said->from == self;
      });
      other.inbox.emplace_back(node::PeerGone{self});
    }
  }

  bool run_until(Instant limit, const auto& is_done) {
    while (!is_done() && now_.monotonic < limit) {
      Instant next = limit;
      for (const CopiedHost& host : hosts_)
        next = std::min(next, host.inbox.empty() ? host.wake_at : now_.monotonic);
      const Duration passed = std::max(microseconds(20), next - now_.monotonic);
      now_ = {now_.monotonic + passed, now_.wall + passed};
      for (CopiedHost& host : hosts_)
        if (!host.inbox.empty() || host.wake_at <= now_.monotonic) step(host);
    }
    return is_done();
  }

  void step(CopiedHost& host) {
    host.inbox.emplace_back(node::TimerFired{});
    node::NodeEffects effects = host.node->step(now_, std::exchange(host.inbox, {}), choices_);
    host.wake_at = effects.wake_at;
    for (const node::ClientReply& reply : effects.reply)
      if (reply.client == client_ && reply.outcome)
        number_ = std::get<machine::Reserved>(*reply.outcome).first;
    for (node::Envelope& envelope : effects.send)
      hosts_[envelope.to.value - 1].inbox.emplace_back(
          node::FromPeer{host.options.raft.self, std::move(envelope.messages)});
    if (!effects.write.parts.empty()) {
      const PersistSeq seq = effects.write.seq;
      host.rows.note(effects.write);
      host.folder.apply(std::move(effects.write));
      host.rows.tell(seq, host.inbox);
      host.inbox.emplace_back(node::Persisted{seq});
    }
    for (const node::ReadRows& wanted : effects.read) host.inbox.emplace_back(host.folder.find(wanted));
  }

  Choices& choices_;
  Now now_{Instant{1}, WallTime{} + seconds(1'700'000'000)};
  std::vector<CopiedHost> hosts_;
  std::uint64_t lives_ = 0;
  ClientRef client_;
  std::optional<std::int64_t> number_;
};

}  // namespace

std::string check_copies(Choices& choices) {
  const std::uint64_t nodes = 2 + choices.choose("copies.nodes", 4);
  const std::uint64_t groups = 1 + choices.choose("copies.groups", 2);
  CopiedCluster cluster(nodes, groups, choices);
  std::int64_t last = 0;
  const auto goes_on = [&]() -> std::string {
    const std::optional<std::int64_t> number = cluster.take_number();
    if (!number) return "a cluster does not serve after copies of its data directories were confirmed";
    if (*number <= last) return fmt::format("{} is issued again after copies were put back", *number);
    last = *number;
    return {};
  };

  std::vector<std::pair<std::size_t, Folder>> copies;
  for (std::size_t host = 0; host < nodes; ++host) {
    if (std::string fault = goes_on(); !fault.empty()) return fault;
    if (choices.chance("copies.is_put_back", 700'000)) copies.emplace_back(host, cluster.copy_of(host));
  }
  if (std::string fault = goes_on(); !fault.empty()) return fault;

  if (choices.chance("copies.one_after_another", 300'000)) {
    for (auto& [host, copy] : copies) {
      cluster.put_back(host, std::move(copy));
      if (std::string fault = goes_on(); !fault.empty()) return fault;
      if (!cluster.await_current_directories()) return "a copy that the others have confirmed stays a copy";
    }
    return {};
  }
  const bool are_moved = choices.chance("copies.are_moved", 400'000);
  for (auto& [host, copy] : copies)
    cluster.put_back(host, are_moved ? cluster.copy_of(host) : std::move(copy));
  if (2 * copies.size() <= nodes) return goes_on();
  if (const std::optional<std::int64_t> number = cluster.take_number())
    return fmt::format("a majority of copies issues {} without the operator's word", *number);
  if (!cluster.awaits_operator()) return "a majority of copies does not ask for the operator";
  if (!are_moved) return {};
  PAWL_SOMETIMES("restore.operator-confirms-moved-directories");
  cluster.confirm_copies();
  return goes_on();
}

}  // namespace pawl::sim
