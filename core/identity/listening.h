#pragma once
// A node that could take the place of a cluster with data first listens for that cluster's calls: an initial
// member before it bootstraps, and a restored node before it serves. Members call each other without pause,
// so a cluster that counts this node is heard within its reconnect interval.

#include "core/base/address.h"
#include "core/base/time.h"

namespace pawl::identity {

/// A member pauses for at most this long between two attempts to connect.
inline constexpr Duration kReconnectPauseMax = milliseconds(500);
/// An attempt lasts for at most this long. On loopback it ends at once.
inline constexpr Duration kConnectTimeMax = seconds(1);
/// For the caller's handshake, and for its scheduling.
inline constexpr Duration kListeningMargin = milliseconds(500);

inline Duration listening_time(const Address& own) {
  return kReconnectPauseMax + (is_loopback(own) ? Duration{} : kConnectTimeMax) + kListeningMargin;
}

}  // namespace pawl::identity
