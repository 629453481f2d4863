#include "real/cli/archive_nodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "real/cli/member_calls.h"

namespace pawl::real::cli {
namespace {

constexpr Duration kArchiveCallTimeout = seconds(2);
constexpr std::chrono::seconds kArchiveReportInterval(1);
// These count report intervals.
constexpr std::uint64_t kIdleReportPeriod = 5;
constexpr std::uint64_t kMemberSearchPeriod = 30;

bool serves_a_cluster(const NodeAnswer& answer) {
  return answer.has_answered && !answer.status.cluster_name().empty() && answer.status.waiting().empty();
}

}  // namespace

std::expected<ArchivedCluster, std::string> find_cluster(const Flags& flags) {
  v1::StatusRequest request;
  request.set_with_groups(true);
  const std::vector<NodeAnswer> answers = ask_status(flags.endpoints, kArchiveCallTimeout, request);
  for (const NodeAnswer& it : answers) {
    const std::string& name = it.status.cluster_name();
    // The name becomes that of a directory.
    if (serves_a_cluster(it) && !it.status.groups().empty() &&
        name.find_first_not_of("0123456789abcdef") == std::string::npos)
      return ArchivedCluster{name, static_cast<std::uint64_t>(it.status.groups_size())};
  }
  const NodeAnswer& first = answers.front();
  return std::unexpected(fmt::format("no member of a cluster responded ({}: {})", first.endpoint,
                                     first.has_answered ? first.status.waiting() : first.trouble));
}

ArchiveNodes::ArchiveNodes(const Flags& flags, ArchivedCluster cluster)
    : cluster_(std::move(cluster)), discovery_(flags.endpoints) {
  progress_.set_cluster_name(cluster_.name);
  set_progress(std::vector<std::uint64_t>(cluster_.groups), 0);
  find_members();
  report();
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

std::vector<ArchiveNodes::Node> ArchiveNodes::nodes() const {
  const std::lock_guard lock(mutex_);
  return nodes_;
}

bool ArchiveNodes::is_replaced() const {
  const std::lock_guard lock(mutex_);
  return is_replaced_;
}

void ArchiveNodes::note_failure() {
  const std::lock_guard lock(mutex_);
  has_failure_ = true;
}

void ArchiveNodes::set_progress(const std::vector<std::uint64_t>& indexes, std::uint64_t complete_us) {
  const std::lock_guard lock(mutex_);
  has_progressed_ = has_progressed_ || !std::ranges::equal(indexes, progress_.archived_indexes()) ||
                    (progress_.complete_us() == 0 && complete_us != 0);
  progress_.mutable_archived_indexes()->Assign(indexes.begin(), indexes.end());
  progress_.set_complete_us(complete_us);
}

void ArchiveNodes::run(const std::stop_token& stop) {
  std::condition_variable_any sleep;
  for (std::uint64_t round = 1;; ++round) {
    std::unique_lock lock(mutex_);
    if (sleep.wait_for(lock, stop, kArchiveReportInterval, [&] { return stop.stop_requested(); })) return;
    const bool searches = std::exchange(has_failure_, false) || round % kMemberSearchPeriod == 0;
    const bool reports = std::exchange(has_progressed_, false) || round % kIdleReportPeriod == 0;
    lock.unlock();
    if (searches) find_members();
    if (reports) report();
  }
}

void ArchiveNodes::find_members() {
  const std::vector<NodeAnswer> answers =
      discovery_.collect(Discovery::Goal::AllMembers, kArchiveCallTimeout, {});
  const std::vector<Node> known = nodes();
  std::map<std::uint64_t, Node> found;
  std::size_t member_count = 0;
  for (const NodeAnswer& it : answers) {
    if (!serves_a_cluster(it) || it.status.cluster_name() != cluster_.name) continue;
    member_count = std::max(member_count, static_cast<std::size_t>(it.status.members_size()));
    const Route route = it.route_to(it.status.node_id());
    const auto same = std::ranges::find(known, route, &Node::route);
    found.try_emplace(route.member,
                      same != known.end() ? *same : Node{route, open_route(route, kArchiveCallTimeout)});
  }
  const std::lock_guard lock(mutex_);
  is_replaced_ = found.empty() && std::ranges::any_of(answers, serves_a_cluster);
  // A member that returns must soon learn again that it is to keep its log.
  has_failure_ = has_failure_ || found.empty() || found.size() < member_count;
  nodes_.clear();
  for (auto& [id, node] : found) nodes_.push_back(std::move(node));
}

void ArchiveNodes::report() {
  std::unique_lock lock(mutex_);
  const v1::RecordBackupRequest request = progress_;
  lock.unlock();
  for (const Node& node : nodes())
    if (v1::RecordBackupReply reply; !call_member(node.channel, node.route.member, kArchiveCallTimeout,
                                                  "/pawl.v1.Backups/Record", request, reply))
      note_failure();
}

}  // namespace pawl::real::cli
