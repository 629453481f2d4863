#pragma once
// The channels and patterns that one connection has subscribed to.

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "real/edges/resp/budget.h"
#include "real/edges/resp/responder.h"
#include "real/redis/parser.h"

namespace pawl::real::resp {

class Subscriptions {
 public:
  Subscriptions(Responder& responder, const Budget& budget) : responder_(responder), budget_(budget) {}

  bool subscribe(const Command& command);
  bool unsubscribe(const Command& command);
  /// Publishes each text on +switch-master.
  void switch_master(std::span<const std::string> texts);
  void clear() {
    subscribed_.clear();
    name_bytes_ = 0;
    responder_.set_subscribed(false);
  }
  bool empty() const { return subscribed_.empty(); }
  std::size_t held_bytes() const { return name_bytes_; }

 private:
  void confirm(std::string_view verb, std::optional<std::string_view> channel);

  Responder& responder_;
  const Budget& budget_;
  /// Patterns (true) and channels, and whether they match +switch-master.
  std::map<std::pair<bool, std::string>, bool> subscribed_;
  std::size_t name_bytes_ = 0;
};

}  // namespace pawl::real::resp
