#pragma once
// The types of message that the nodes of a run have sent so far, for faults that aim at them.

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/world/victims.h"

namespace pawl::sim {

class MessageCensus {
 public:
  /// A bit for each type, by its place in types(). Types beyond the 64th are ignored.
  using TypeSet = std::uint64_t;
  struct Type {
    std::string name;
    /// Steps that sent it.
    std::uint64_t steps = 0;
    bool is_between_nodes = false;
  };
  struct Step {
    TypeSet sent = 0;
    /// Those that the host has not sent in its last few steps, as when it has taken a new role.
    TypeSet fresh = 0;
  };

  Step count(HostId host, std::span<const SentMessage> messages);
  /// Adds the type if it is new.
  TypeSet set_of(std::string_view name);
  /// In the order of their first appearance.
  const std::vector<Type>& types() const { return types_; }

 private:
  std::vector<Type> types_;
  /// By host, what its last steps sent, the newest first.
  std::array<std::array<TypeSet, 8>, kHostsMax + 1> recent_{};
};

}  // namespace pawl::sim
