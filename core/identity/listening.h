#pragma once
// A node that could take the place of a cluster with data first listens for that cluster's calls: an initial
// member before it bootstraps, and a restored node before it serves. Members call each other without pause,
// so a cluster that counts this node is heard within its reconnect interval.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/base/address.h"
#include "core/base/time.h"
#include "core/wire/frame.h"

namespace pawl::identity {

/// A member pauses for at most this long between two attempts to connect.
inline constexpr Duration kReconnectPauseMax = milliseconds(500);
/// An attempt lasts for at most this long. On loopback it ends at once.
inline constexpr Duration kConnectTimeMax = seconds(1);

/// The host calls Acquaintances::end_listening() once a period has lasted that long. A new one replaces it.
struct ListeningPeriod {
  std::uint64_t number = 0;
  Duration length;
  bool operator==(const ListeningPeriod&) const = default;
};

/// A member of a cluster that counts this node, which has an empty data directory, as a member too.
struct FormerPeer {
  std::string cluster;
  std::string address;
};

class Listening {
 public:
  void begin(const Address& own);
  /// The caller may be slow or may restart, so a longer period begins.
  void note_call(const wire::Greeting& greeting, const std::optional<Address>& place);
  void end();

  /// None if the node does not listen.
  const std::optional<ListeningPeriod>& period() const { return period_; }
  const std::map<NodeId, FormerPeer>& former_peers() const { return former_peers_; }

 private:
  std::optional<ListeningPeriod> period_;
  std::map<NodeId, FormerPeer> former_peers_;
};

}  // namespace pawl::identity
