#pragma once
// What a host is told about its node at the start.

#include <functional>
#include <string>

#include "core/base/address.h"
#include "real/base/failure.h"
#include "real/host/edge.h"

namespace pawl::real {

struct HostSettings {
  ClusterId cluster;
  NodeId self;
  /// At the start; they change.
  AddressBook members;
  ClientAddresses own_addresses;
  /// Of this process, as the node's options have it.
  std::uint64_t life = 0;
  std::string data_folder;
  /// Called once, when a folder that may have been an old copy holds all that its node has promised.
  std::function<void()> folder_is_current = nullptr;
  /// Its state after this entry was not that of the others. Returns why the node ends.
  std::function<Failure(LogIndex)> outvoted;
  /// The node runs with --insecure.
  /// With TLS, only this user may create a cluster.
  std::string init_user{};
  bool is_insecure = false;
  /// Whether as leader it takes in by itself a member that has lost its folder.
  bool readmits = true;
  /// For the states of members that are behind, beside clients (state_rate.h); 0: no limit.
  std::uint64_t state_bytes_per_second = 0;
};

}  // namespace pawl::real
