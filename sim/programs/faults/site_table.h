#pragma once
// The sites that one run has passed, and which calls count as the same site.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/site_call.h"
#include "sim/programs/requests/request_kinds.h"
#include "sim/run/site.h"

namespace pawl::sim::external {

/// The text of a fault shows so many bytes of a request.
inline constexpr std::size_t kRequestShownSize = 160;

/// The command that makes a call.
struct SiteOwner {
  /// The first host of its block, so that replicas share their sites.
  std::string host;
  /// After each action a server's sites are new, because its program or its files may have changed.
  std::size_t actions_done = 0;
  bool is_action = false;
};

/// A request is about to be sent, or its reply is about to arrive.
struct RequestVisit {
  std::shared_ptr<const Exchange> exchange;
  bool is_reply = false;
  /// The host that gets the request, and the first of its block.
  const std::string& peer;
  const std::string& peer_block;
  /// As in FaultSite.
  bool is_spared = false;
  /// The latest requests of the sender's host.
  const std::vector<std::shared_ptr<const Exchange>>& recent;
};

class SiteTable {
 public:
  struct Entry {
    FaultSite site;
    std::uint64_t fault_count = 0;
  };

  /// Each new site gets its functions, which takes time.
  void name_functions() { names_functions_ = true; }
  /// Counts a visit. A call without a name is the end of the command.
  Entry& visit(const SiteOwner& owner, const SiteCall& call);
  Entry& visit(const SiteOwner& owner, const RequestVisit& request);
  /// The ID of the site of this request's reply, and its visits so far.
  std::pair<std::uint32_t, std::uint64_t> reply_site_of(const SiteOwner& owner,
                                                        const RequestVisit& request) const;
  /// In the order of their first visits.
  const std::deque<Entry>& entries() const { return entries_; }

 private:
  /// The ID of the site with this path at a place. A place with too many paths changes the new ones.
  std::uint32_t id_of(std::uint64_t place, std::string& path);

  std::deque<Entry> entries_;
  std::map<std::uint32_t, std::size_t> places_;
  /// For all that identifies a site except its path, the number of sites that differ only in that.
  std::map<std::uint64_t, std::size_t> path_counts_;
  KindNames kind_names_;
  bool names_functions_ = false;
};

/// Such as "rename of a to b by mv".
std::string call_text(const SiteCall& call, const std::string& path);
/// Such as "sync < save < main"; may be empty.
std::string functions_text(const SiteCall& call);

}  // namespace pawl::sim::external
