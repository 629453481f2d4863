#pragma once
// What can become of a host's data folder while its node does not run: lost, put back from an old copy,
// cloned, swapped. The rest of Hosts (sim/world/hosts.h).

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "sim/base/strikes.h"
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
bool Hosts<S>::clone_folder(HostId from, HostId to, Duration down) {
  if (requires { S::is_spare(parts_.plan, to); } && !is_spare(to)) return false;
  die(at(to), down);
  replace_folder(to, folder(from));
  PAWL_STRIKES("fault.folder-is-there-twice", is_up(from));
  return true;
}

template <System S>
bool Hosts<S>::swap_folders(HostId one, HostId other, Duration down) {
  for (const HostId host : {one, other}) {
    if (is_spare(host) || at(host).swapped_with != kNoHost) return false;
    // To get an empty one is to lose one's own.
    if constexpr (requires { folder(host).is_empty(); }) {
      if (folder(host).is_empty()) return false;
    }
  }
  die(at(one), down);
  die(at(other), down);
  exchange_folders(at(one), at(other));
  if constexpr (requires { S::exit_of(node(one)); } && !requires { requires S::kAcceptsAnyFolder; }) {
    at(one).swapped_with = other;
    at(other).swapped_with = one;
  }
  PAWL_STRIKES("fault.folders-have-changed-places");
  return true;
}

template <System S>
void Hosts<S>::exchange_folders(Host& one, Host& other) {
  Image first = one.disk.image();
  replace_folder(one.id, other.disk.image());
  replace_folder(other.id, std::move(first));
}

template <System S>
void Hosts<S>::end_process(Host& host, const Exit& exit) {
  if (!exit.is_forced)
    parts_.trace.tell(parts_.queue.now(), host.id, [] { return std::string("its process ends by itself"); });
  die(host, exit.down);
  if (host.swapped_with != kNoHost) {
    Host& other = at(std::exchange(host.swapped_with, kNoHost));
    other.swapped_with = kNoHost;
    kill(other.id, exit.down);
    exchange_folders(host, other);
  } else if (exit.needs_new_folder) {
    renew_folder(host);
  }
}

template <System S>
bool Hosts<S>::is_spare(HostId host) const {
  if constexpr (requires { S::is_spare(parts_.plan, host); }) return S::is_spare(parts_.plan, host);
  return false;
}

template <System S>
bool Hosts<S>::bears_a_loss() const {
  std::vector<const Image*> folders;
  folders.reserve(hosts_.size());
  for (const Host& each : hosts_) {
    if (each.swapped_with != kNoHost) return false;
    folders.push_back(&each.disk.image());
  }
  if constexpr (requires { S::bears_a_loss(folders); }) {
    if (S::bears_a_loss(folders)) return true;
  }
  if constexpr (requires { S::bears_a_loss(node(kNoHost), folders); })
    return leader() != kNoHost && S::bears_a_loss(node(leader()), folders);
  return false;
}

}  // namespace pawl::sim
