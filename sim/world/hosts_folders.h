#pragma once
// What can become of a host's data folder while its node does not run: lost, put back from an old copy,
// cloned, swapped. The rest of Hosts (sim/world/hosts.h).

#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "sim/run/strikes.h"
#include "sim/world/hosts.h"

namespace pawl::sim {

template <System S>
void Hosts<S>::replace_folder(HostId id, Image image) {
  Host& host = at(id);
  PAWL_CHECK(!host.node);
  host.disk.replace(std::move(image));
}

template <System S>
void Hosts<S>::renew_folder(Host& host) {
  if constexpr (requires { S::empty_folder(parts_.plan, host.id, host.life); })
    host.disk.replace(S::empty_folder(parts_.plan, host.id, host.life));
}

template <System S>
bool Hosts<S>::lose_folder(HostId id, Duration down) {
  if constexpr (requires { S::empty_folder(parts_.plan, id, std::uint64_t{}); }) {
    Host& host = at(id);
    if (!host.node || !bears_a_loss()) return false;
    PAWL_STRIKES("fault.folder-of-the-leader-is-lost", host.standing.leads);
    PAWL_STRIKES("fault.folder-of-a-follower-is-lost", !host.standing.leads);
    die(host, down);
    renew_folder(host);
    return true;
  }
  return false;
}

template <System S>
bool Hosts<S>::put_back_folder(HostId id, Duration down) {
  if constexpr (requires(Image image) { image.become_old(image); }) {
    Host& host = at(id);
    if (!host.node || !host.copy || !bears_a_loss()) return false;
    if (!host.copy->become_old(host.disk.image())) {
      // That folder was lost meanwhile.
      copy_folder(id);
      return false;
    }
    PAWL_STRIKES("fault.old-folder-of-a-leader-is-put-back", host.standing.leads);
    PAWL_STRIKES("fault.old-folder-of-a-follower-is-put-back", !host.standing.leads);
    die(host, down);
    host.disk.replace(*std::exchange(host.copy, std::nullopt));
    return true;
  }
  return false;
}

template <System S>
void Hosts<S>::clone_folder(HostId from, HostId to, Duration down) {
  die(at(to), down);
  replace_folder(to, folder(from));
  PAWL_STRIKES("fault.folder-is-there-twice", is_up(from));
}

template <System S>
void Hosts<S>::swap_folders(HostId one, HostId other, Duration down) {
  die(at(one), down);
  die(at(other), down);
  Image first = folder(one);
  replace_folder(one, folder(other));
  replace_folder(other, std::move(first));
  PAWL_STRIKES("fault.folders-have-changed-places");
}

template <System S>
bool Hosts<S>::bears_a_loss() const {
  if constexpr (requires(std::span<const Image* const> all) { S::bears_a_loss(node(kNoHost), all); }) {
    if (leader() == kNoHost) return false;
    std::vector<const Image*> folders;
    for (const Host& each : hosts_) folders.push_back(&each.disk.image());
    return S::bears_a_loss(node(leader()), folders);
  }
  return false;
}

}  // namespace pawl::sim
