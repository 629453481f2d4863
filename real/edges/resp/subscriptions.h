#pragma once
// The channels and patterns that one connection has subscribed to: Sentinel's +switch-master, and keyspace
// notifications. Belongs to the loop's thread.

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "real/edges/resp/responder.h"
#include "real/redis/parser.h"

namespace pawl::real::resp {

class Asks;
class KeyspaceWatch;

class Subscriptions {
 public:
  Subscriptions(Responder& responder, Asks& asks) : responder_(responder), asks_(asks) {}

  /// False until the watches that it needs have started; call it again after a touch.
  bool subscribe(const Command& command);
  bool unsubscribe(const Command& command);
  /// Publishes each text on +switch-master.
  void switch_master(std::span<const std::string> texts);
  /// Publishes the events that have arrived, as far as the client reads. If a watch has ended, events would
  /// be missed, so it ends the connection.
  void deliver();
  void clear();
  bool empty() const { return subscribed_.empty(); }
  bool follows_keys() const { return !watches_.empty(); }
  std::size_t held_bytes() const { return name_bytes_; }

 private:
  /// Whether it is a pattern, and its text.
  using Name = std::pair<bool, std::string>;
  using WatchPtr = std::shared_ptr<KeyspaceWatch>;
  /// A subscription has at most one for each database. Subscriptions share a watch where they can, so that
  /// its events keep their order.
  using Watches = std::vector<WatchPtr>;

  Watches watches_for(const Name& name);
  /// Why the subscriptions that are being prepared must be refused, if they must.
  std::optional<std::string> refusal() const;
  void drop_unused_watches();
  void confirm(std::string_view verb, std::optional<std::string_view> channel);
  void notify(const WatchPtr& watch, std::string_view key, std::string_view event);
  void publish(const Name& name, std::string_view channel, std::string_view message);
  bool has_room() const;

  Responder& responder_;
  Asks& asks_;
  std::map<Name, Watches> subscribed_;
  /// Those of the command that waits for its watches.
  std::map<Name, Watches> prepared_;
  Watches watches_;
  std::size_t name_bytes_ = 0;
};

}  // namespace pawl::real::resp
